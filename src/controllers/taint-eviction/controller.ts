/** The taint eviction controller deletes pods that do not tolerate their node's NoExecute taints, or whose toleration has expired. */

import type { ObjectVersion } from '../../api/causes/explanation.js'
import type { Node, Taint } from '../../api/types/core-v1.js'
import { versionOf, withCause } from '../../client/causes.js'
import { keyOf, nodes as nodesResource, pods as podsResource } from '../../client/resources.js'
import { type Controller, enqueueSelf } from '../framework/controller.js'
import { createTimedEviction } from '../framework/timed-eviction.js'
import { trimPod } from '../framework/trim-pod.js'
import { taintEvictionDefinition } from './definition.js'
import { evictionTime } from './reconcile.js'

const disruption = { reason: 'DeletionByTaintManager', message: 'Taint manager: deleting due to NoExecute taint' }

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
        trimPod(pod, 'PodScheduled')
        if (pod.spec) pod.spec.tolerations = tolerations
      },
    })
    const evict = createTimedEviction(pods, {
      eventReason: 'TaintManagerEviction',
      messages: (key) => ({ marked: `Marking for deletion Pod ${key}`, cancelled: `Cancelling deletion of Pod ${key}` }),
      disruption,
    })
    /** When each node was first seen with each of its taints, in milliseconds since the epoch. */
    const firstSeen = new Map<string, ReadonlyMap<string, number>>()
    /** The version of each node at which its taints last changed. */
    const taintedAt = new Map<string, ObjectVersion>()
    const taintsChanged = ({ metadata, spec }: Node) => {
      taintedAt.set(metadata.name, versionOf(nodesResource, { metadata }))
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
      delete: ({ metadata }) => {
        firstSeen.delete(metadata.name)
        taintedAt.delete(metadata.name)
      },
    })

    return async (key, kit) => {
      const pod = pods.cache.get(key)
      const node = pod?.spec?.nodeName ? nodes.cache.get(pod.spec.nodeName) : undefined
      const seen = (taint: Taint) => firstSeen.get(node?.metadata.name ?? '')?.get(idOf(taint)) ?? 0
      const at = pod && node && !pod.metadata.deletionTimestamp ? evictionTime(pod, node.spec?.taints ?? [], seen) : undefined
      const cause = { basis: taintedAt.get(node?.metadata.name ?? ''), reason: 'it did not tolerate a NoExecute taint any longer' }
      return evict({ ...kit, client: withCause(kit.client, cause) }, key, at)
    }
  },
}

/** Identifies a taint by key and effect, as sameTaint does. */
const idOf = ({ key, effect }: Taint): string => `${key}:${effect}`
