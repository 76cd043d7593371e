/**
 * The pod garbage collector (pkg/controller/podgc) deletes pods that no kubelet will delete: pods of deleted nodes, terminating pods that
 * are unscheduled or on an out-of-service node, and the oldest terminated pods beyond a threshold.
 */

import { asCheck } from '../../../base/clock.js'
import { ApiError } from '../../api/meta/status.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { Node } from '../../api/types/core-v1.js'
import { because, currentTrigger, withCause } from '../../client/causes.js'
import { keyOf, nodes as nodesResource, pods as podsResource } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import type { TriggerSource } from '../../why/explanation.js'
import type { Controller, ControllerKit } from '../framework/controller.js'
import { deleteDependent } from '../framework/dependents.js'
import { markDisruptionTarget } from '../framework/disruption.js'
import { trimPod } from '../framework/trim-pod.js'
import { podGarbageCollectorDefinition } from './definition.js'
import { podsToCollect } from './reconcile.js'

/** The interval between sweeps of all pods. */
const periodMs = 20_000
/** How long a node must be missing. It may be recreated while its pods keep running. */
const quarantineMs = 40_000
/** --terminated-pod-gc-threshold */
const endedMaxDefault = 12_500

const nodeGone = { reason: 'DeletionByPodGC', message: 'PodGC: node no longer exists' }
/** The only key in the queue. */
const sweep = 'sweep'

export const podGarbageCollectorController: Controller = {
  name: podGarbageCollectorDefinition.name,
  component: 'pod-garbage-collector',
  workers: 1,
  start(kit) {
    const nodes = kit.watch(nodesResource)
    const pods = kit.watch(podsResource, { trim: trimPod })
    /** The nodes that pods are bound to but that do not exist, with the monotonic time at which that was first seen. */
    const missing = new Map<string, number>()
    /** The deletion of each such node, if it was observed. */
    const deletions = new Map<string, TriggerSource | undefined>()
    nodes.addHandler({ delete: ({ metadata }) => deletions.set(metadata.name, currentTrigger(sweep)?.trigger.source) })
    /** The deletion that activates this controller precedes its first list. */
    const deletionOf = (name: string): TriggerSource =>
      deletions.get(name) ?? {
        group: '',
        kind: 'Node',
        namespace: '',
        name,
        resourceVersion: nodes.progress().resourceVersion,
        change: 'deleted',
        list: 'relist',
      }
    const { podsEndedMax: endedMax = endedMaxDefault } = kit.settings
    const nextSweep = asCheck('collecting pods', () => {
      const all = pods.cache.list()
      if (all.some(({ spec }) => spec?.nodeName && !nodes.cache.get(spec.nodeName))) return true
      return podsToCollect({ pods: all, nodeOf: nodes.cache.get, lostNodes: new Set(), endedMax }).length > 0
    })
    kit.queue.add(sweep)
    return async (_key, kit) => {
      const all = pods.cache.list()
      trackMissingNodes(missing, new Set(all.flatMap(({ spec }) => spec?.nodeName ?? [])), nodes.cache.get, kit.context.clock.monotonic())
      for (const name of deletions.keys()) if (!missing.has(name)) deletions.delete(name)
      const lostNodes = await findLostNodes(kit, missing)
      for (const { pod, lost } of podsToCollect({ pods: all, nodeOf: nodes.cache.get, lostNodes, endedMax })) {
        const source = lost ? deletionOf(pod.spec?.nodeName ?? '') : undefined
        const caused = source ? { ...kit, client: withCause(kit.client, { trigger: { type: 'timer', source } }) } : kit
        try {
          // No kubelet is left to report that the pod stopped.
          if (!isPodTerminal(pod)) await markDisruptionTarget(caused, pod, lost ? nodeGone : undefined, 'Failed')
          const reason = lost
            ? 'its node was gone'
            : pod.metadata.deletionTimestamp
              ? 'no kubelet would remove it'
              : 'too many pods had terminated'
          await deleteDependent(because(caused, reason), sweep, pods, pod, { gracePeriodSeconds: 0 })
        } catch (error) {
          if (!(error instanceof ApiError)) throw error
          // A webhook that protects one pod must not block the collection of the others.
          kit.context.log.warn('failed to delete pod', { pod: keyOf(pod), error: error.message })
        }
      }
      return { requeueAfterMs: periodMs, purpose: missing.size === 0 ? nextSweep : undefined }
    }
  },
}

function trackMissingNodes(
  missing: Map<string, number>,
  named: ReadonlySet<string>,
  nodeOf: (name: string) => Node | undefined,
  now: number,
): void {
  for (const name of missing.keys()) if (!named.has(name) || nodeOf(name)) missing.delete(name)
  for (const name of named) if (!nodeOf(name) && !missing.has(name)) missing.set(name, now)
}

/** Returns the nodes whose quarantine has ended. The cache may be stale, so each is confirmed with the API server. */
async function findLostNodes({ client, context }: ControllerKit, missing: ReadonlyMap<string, number>): Promise<Set<string>> {
  const lost = new Set<string>()
  for (const [name, since] of missing) {
    if (context.clock.monotonic() - since < quarantineMs) continue
    const exists = await client.get(nodesResource, name).then(
      () => true,
      (error) => {
        if (isNotFound(error)) return false
        throw error
      },
    )
    if (!exists) lost.add(name)
  }
  return lost
}
