/** Chooses the devices of a pod's containers, and has their plugins allocate them. The errors have upstream's messages. */

import { messageOf } from '../../../../base/errors.js'
import { Quantity } from '../../../api/meta/quantity.js'
import type { Container, Pod } from '../../../api/types/core-v1.js'
import type { Allocation } from './host.js'
import type { DevicePlugin, DevicePlugins } from './plugins.js'

export interface DeviceRequest {
  readonly podUid: string
  readonly container: string
  readonly resource: string
  readonly count: number
  /** Whether the container is a regular init container. It ends before the next container starts, which may then reuse its devices. */
  readonly isTemporary: boolean
}

/** Returns the pod's requests for extended resources, in container start order. Those that a ResourceClaim provides are left out. */
export function requestsOf({ metadata, spec, status }: Pod): DeviceRequest[] {
  const claimed = status?.extendedResourceClaimStatus?.requestMappings ?? []
  const requests = ({ name, resources }: Container, isTemporary: boolean): DeviceRequest[] =>
    Object.entries(resources?.limits ?? {}).flatMap(([resource, amount]) => {
      const isClaimed = claimed.some(({ containerName, resourceName }) => containerName === name && resourceName === resource)
      const count = resource.includes('/') && !isClaimed ? Quantity.parse(amount).toNumber() : 0
      return count > 0 ? [{ podUid: metadata.uid ?? '', container: name, resource, count, isTemporary }] : []
    })
  return [
    ...(spec?.initContainers ?? []).flatMap((container) => requests(container, container.restartPolicy !== 'Always')),
    ...(spec?.containers ?? []).flatMap((container) => requests(container, false)),
  ]
}

/**
 * Returns the new allocations for one pod's requests. A request that already has an allocation in `existing` keeps it. Throws if such an
 * allocation has an unhealthy device, or if too few healthy devices are free.
 */
export async function allocate(
  plugins: DevicePlugins,
  requests: readonly DeviceRequest[],
  existing: readonly Allocation[],
): Promise<Allocation[]> {
  const added: Allocation[] = []
  const reusable = new Map<string, readonly string[]>()
  for (const { count, isTemporary, ...owner } of requests) {
    const { podUid, container, resource } = owner
    const plugin = plugins.get(resource)?.plugin
    const healthy = plugins.healthyIds(resource)
    if (!plugin || healthy.length === 0) throw new Error(`no healthy devices present; cannot allocate unhealthy devices ${resource}`)
    const taken = [...existing, ...added].filter((one) => one.resource === resource)
    const earlier = taken.find((one) => one.podUid === podUid && one.container === container)
    if (earlier && without(earlier.ids, healthy).length > 0)
      throw new Error(`previously allocated devices are no longer healthy; cannot allocate unhealthy devices ${resource}`)
    const spare = reusable.get(resource) ?? []
    const inUse = taken.flatMap(({ ids }) => ids)
    const ids = earlier?.ids ?? (await choose(plugin, resource, count, spare, without(healthy, inUse)))
    reusable.set(resource, [...without(spare, ids), ...(isTemporary ? ids : [])])
    if (earlier) continue
    const [edits] = (await plugin.call('Allocate', { containers: [{ ids }] })).containers
    if (!edits) throw new Error(`no containers return in allocation response for ${resource}`)
    added.push({ ...owner, ids, edits, needsPreStart: plugin.needsPreStart })
  }
  return added
}

/** Chooses `size` devices: first those of the pod's finished init containers, then the plugin's preferred free ones, then any free ones. */
async function choose(
  plugin: DevicePlugin,
  resource: string,
  size: number,
  reusable: readonly string[],
  free: string[],
): Promise<string[]> {
  const needed = size - reusable.length
  if (needed <= 0) return reusable.slice(0, size)
  if (free.length < needed)
    throw new Error(`requested number of devices unavailable for ${resource}. Requested: ${needed}, Available: ${free.length}`)
  const preferred = plugin.hasPreferences ? await preferredIds(plugin, [...reusable, ...free], reusable, size) : []
  return [...new Set([...reusable, ...preferred.filter((id) => free.includes(id)), ...free])].slice(0, size)
}

async function preferredIds(plugin: DevicePlugin, available: string[], mustInclude: readonly string[], size: number): Promise<string[]> {
  try {
    return (await plugin.call('GetPreferredAllocation', { containers: [{ available, mustInclude, size }] })).containers[0]?.ids ?? []
  } catch (error) {
    throw new Error(`device plugin GetPreferredAllocation rpc failed with err: ${messageOf(error)}`)
  }
}

function without(ids: readonly string[], others: readonly string[]): string[] {
  const excluded = new Set(others)
  return ids.filter((id) => !excluded.has(id))
}
