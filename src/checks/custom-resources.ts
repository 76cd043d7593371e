/** Tells custom resources from built-in ones. A custom kind can have a built-in kind's name, such as Job or Lease. */
import { order as builtInDiscovery } from '../api/generated/disabled.js'
import type { KubeObject } from '../api/meta/object.js'

const groupOf = (apiVersion: string): string => apiVersion.replace(/\/?[^/]*$/, '')
const builtInGroups = new Set(builtInDiscovery.split(' ').map(groupOf))

export const isCustom = ({ apiVersion }: KubeObject): boolean => !builtInGroups.has(groupOf(apiVersion))
