/** Distinguishes custom resources from built-in ones by API group, because a custom kind can be named like a built-in one, such as Job. */
import { order as builtInDiscovery } from '../../kubernetes/api/generated/disabled.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'

const groupOf = (apiVersion: string): string => apiVersion.replace(/\/?[^/]*$/, '')
const builtInGroups = new Set(builtInDiscovery.split(' ').map(groupOf))

export const isCustom = ({ apiVersion }: KubeObject): boolean => !builtInGroups.has(groupOf(apiVersion))
