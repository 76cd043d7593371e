/**
 * The TTL controller (pkg/controller/ttl) annotates each node with how many seconds its kubelet may cache Secrets and ConfigMaps. The TTL
 * grows with the number of nodes.
 */

import { nodeTtlAnnotation, zeroTtlNodesMax } from '../../api/meta/controller-defaults.js'
import { nodes as nodesResource } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import { type Controller, enqueueSelf } from '../framework/controller.js'
import { ttlDefinition } from './definition.js'

/** The ranges overlap, so that the TTL does not flap when the node count is near a boundary. */
const steps = [
  { from: 0, to: zeroTtlNodesMax, seconds: 0 },
  { from: 90, to: 500, seconds: 15 },
  { from: 450, to: 1000, seconds: 30 },
  { from: 900, to: 2000, seconds: 60 },
  { from: 1800, to: Number.POSITIVE_INFINITY, seconds: 300 },
] as const

/** Returns the index in `steps` for this node count, given the previous index. */
export function ttlStep(nodes: number, before: number): number {
  let step = before
  while (nodes > (steps[step]?.to ?? Number.POSITIVE_INFINITY)) step++
  while (nodes < (steps[step]?.from ?? 0)) step--
  return step
}

export const ttlController: Controller = {
  name: ttlDefinition.name,
  start(kit) {
    const nodes = kit.watch(nodesResource, {
      trim(node) {
        delete node.spec
        delete node.status
      },
    })
    let step = 0
    nodes.addHandler(enqueueSelf(kit.queue))
    return async (name, kit) => {
      const node = nodes.cache.get(name)
      const after = ttlStep(nodes.cache.size, step)
      if (after !== step) {
        step = after
        for (const { metadata } of nodes.cache.list()) kit.queue.add(metadata.name)
      }
      const seconds = String(steps[step]?.seconds ?? 0)
      if (!node || node.metadata.annotations?.[nodeTtlAnnotation] === seconds) return undefined
      const { uid } = node.metadata
      const patch = { metadata: { uid, annotations: { [nodeTtlAnnotation]: seconds } } }
      await kit.client.patch(nodesResource, name, 'strategic', patch).catch((error) => {
        if (!isNotFound(error)) throw error
      })
      return undefined
    }
  },
}
