/** The taint eviction controller deletes pods that do not tolerate their node's NoExecute taints, or whose toleration has expired. */

import type { Node, Taint } from '../../api/types/core-v1.js'
import { dueTo, versionOf } from '../../client/causes.js'
import { keyOf, nodes as nodesResource, pods as podsResource } from '../../client/resources.js'
import { taintField } from '../../why/members.js'
import { type Controller, enqueueSelf } from '../framework/controller.js'
import { createTimedEviction } from '../framework/timed-eviction.js'
import { trimPod } from '../framework/trim-pod.js'
import { taintEvictionDefinition } from './definition.js'
import { disruption, type Eviction, evictingTaint, evictionTime, planEviction } from './reconcile.js'

export const taintEvictionController: Controller = {
  name: taintEvictionDefinition.name,
  start(kit) {
    const nodes = kit.watch(nodesResource, {
      trim: (node) => {
        delete node.status
      },
    })
    const pods = kit.watch(podsResource, {
      indexes: { node: ({ spec }) => (spec?.nodeName ? [spec.nodeName] : []) },
      trim(pod) {
        const tolerations = pod.spec?.tolerations
        trimPod(pod, 'PodScheduled', 'DisruptionTarget')
        if (pod.spec) pod.spec.tolerations = tolerations
      },
    })
    const evict = createTimedEviction(pods, {
      eventReason: 'TaintManagerEviction',
      messages: (key) => ({ marked: `Marking for deletion Pod ${key}`, cancelled: `Cancelling deletion of Pod ${key}` }),
      disruption,
      reportsDeleted: true,
    })
    /** When each node was first seen with each of its taints, in milliseconds since the epoch. */
    const firstSeen = new Map<string, ReadonlyMap<string, number>>()
    const taintsChanged = ({ metadata, spec }: Node) => {
      const before = firstSeen.get(metadata.name)
      firstSeen.set(metadata.name, new Map(spec?.taints?.map((taint) => [idOf(taint), before?.get(idOf(taint)) ?? kit.now()])))
      for (const pod of pods.cache.byIndex('node', metadata.name)) kit.queue.add(keyOf(pod))
    }
    pods.addHandler(enqueueSelf(kit.queue))
    nodes.addHandler({
      add: taintsChanged,
      update: (old, node) => {
        if (JSON.stringify(old.spec?.taints) !== JSON.stringify(node.spec?.taints)) taintsChanged(node)
      },
      delete: ({ metadata }) => firstSeen.delete(metadata.name),
    })

    const evictions = new Map<string, Eviction>()

    return async (key, kit) => {
      const pod = pods.cache.get(key)
      const node = pod?.spec?.nodeName ? nodes.cache.get(pod.spec.nodeName) : undefined
      const taints = node?.spec?.taints ?? []
      const seen = (taint: Taint) => firstSeen.get(node?.metadata.name ?? '')?.get(idOf(taint)) ?? 0
      const due = pod && evictionTime(pod, taints, seen)
      if (!pod || !node || due === undefined) {
        evictions.delete(key)
        return evict(kit, key, undefined)
      }
      const earlier = evictions.get(key)
      const eviction = planEviction(pod, taints, due, earlier)
      evictions.set(key, eviction)
      // An eviction at once replaces a pending one, which is reported as cancelled.
      if (eviction.isDone || eviction.at !== earlier?.at) await evict(kit, key, undefined)
      if (eviction.isDone) return undefined
      const taint = evictingTaint(pod, taints, seen)
      const reason = 'it did not tolerate a NoExecute taint any longer'
      const wait = await evict(taint ? dueTo(kit, versionOf(nodesResource, node), [taintField(taint)], reason) : kit, key, eviction.at)
      if (!wait) evictions.set(key, { ...eviction, isDone: true })
      return wait
    }
  },
}

/** Identifies a taint by key and effect, as sameTaint does. */
const idOf = ({ key, effect }: Taint): string => `${key}:${effect}`
