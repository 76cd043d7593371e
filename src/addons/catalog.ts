/** Every add-on, in the order in which they are listed. */
import type { AddonDefinition } from './framework/definition.js'

export const addonCatalog: readonly AddonDefinition[] = []
