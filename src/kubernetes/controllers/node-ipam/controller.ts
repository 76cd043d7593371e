/** The node IPAM controller (pkg/controller/nodeipam): gives each Node without a spec.podCIDR a free part of the cluster's range. */

import { formatIp, parseCidr } from '../../api/validation/ip.js'
import { nodes as nodesResource } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import { type Controller, enqueueSelf } from '../framework/controller.js'
import { nodeIpamDefinition } from './definition.js'

/** From the first address up to, but not including, the end. Empty unless the range is IPv4. */
function spanOf(text: string): { readonly start: number; readonly end: number } {
  const cidr = parseCidr(text)
  if (cidr?.base.family !== 4) return { start: 0, end: 0 }
  const start = cidr.base.bytes.reduce((sum, byte) => sum * 256 + byte, 0)
  return { start, end: start + 2 ** (32 - cidr.prefixBits) }
}

/** The highest free range, because the cluster numbers its own nodes from the bottom. */
function freeRange(clusterCidr: string, maskSize: number, taken: readonly string[]): string | undefined {
  const cluster = spanOf(clusterCidr)
  const size = 2 ** (32 - maskSize)
  let start = cluster.end - size
  for (const span of taken.map(spanOf).sort((a, b) => b.end - a.end))
    if (span.start < start + size && span.end > start) start = (Math.floor(span.start / size) - 1) * size
  if (start < cluster.start) return undefined
  return `${formatIp({ family: 4, bytes: [24, 16, 8, 0].map((shift) => (start >>> shift) & 255) })}/${maskSize}`
}

export const nodeIpamController: Controller = {
  name: nodeIpamDefinition.name,
  component: 'cidrAllocator',
  start(kit) {
    const { clusterCidr = '10.244.0.0/16', maskSize = 24, reserved = [] } = kit.settings.nodeIpam ?? {}
    const nodes = kit.watch(nodesResource, { trim: (node) => void delete node.status })
    /** By node name: ranges that may have been written, but are not in the cache yet. */
    const pending = new Map<string, string>()
    const taken = () => nodes.cache.list().flatMap(({ spec }) => spec?.podCIDRs ?? spec?.podCIDR ?? [])
    nodes.addHandler(enqueueSelf(kit.queue))
    nodes.addHandler({
      delete({ metadata: { name } }) {
        pending.delete(name)
        for (const { metadata, spec } of nodes.cache.list()) if (!spec?.podCIDR) kit.queue.add(metadata.name)
      },
    })
    return async (name, kit) => {
      const node = nodes.cache.get(name)
      if (!node || node.spec?.podCIDR) {
        pending.delete(name)
        return undefined
      }
      const podCIDR = pending.get(name) ?? freeRange(clusterCidr, maskSize, [...reserved, ...pending.values(), ...taken()])
      if (!podCIDR) {
        kit.events.event(node, 'Normal', 'CIDRNotAvailable', `Node ${name} status is now: CIDRNotAvailable`)
        return undefined
      }
      pending.set(name, podCIDR)
      const patch = { metadata: { uid: node.metadata.uid }, spec: { podCIDR, podCIDRs: [podCIDR] } }
      await kit.client.patch(nodesResource, name, 'merge', patch).catch((error) => {
        if (!isNotFound(error)) throw error
      })
      return undefined
    }
  },
}
