/** Every add-on, in the order in which they are listed. */
import { cloudAddon } from './cloud/definition.js'
import type { AddonDefinition } from './framework/definition.js'
import { ingressAddon } from './ingress/definition.js'
import { logsAddon } from './logs/definition.js'
import { metricsAddon } from './metrics/definition.js'
import { systemAddon } from './system/definition.js'
export const addonCatalog: readonly AddonDefinition[] = [metricsAddon, logsAddon, cloudAddon, ingressAddon, systemAddon]
