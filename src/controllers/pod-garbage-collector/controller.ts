/**
 * The garbage collector of pods (pkg/controller/podgc): deletes what no kubelet will: pods of nodes that are gone or out
 * of service, those that ended before they had a node, and the oldest ended ones once there are too many.
 */

import { ApiError } from '../../api/meta/status.js'
import type { Node } from '../../api/types/core-v1.js'
import { keyOf, nodes as nodesResource, pods as podsResource } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import type { Controller, ControllerKit } from '../framework/controller.js'
import { deleteDependent } from '../framework/dependents.js'
import { announceDisruption } from '../framework/disruption.js'
import { isPodTerminal } from '../framework/pods.js'
import { trimPod } from '../framework/trim-pod.js'
import { podsToCollect } from './reconcile.js'

/** Milliseconds between two looks at all pods. */
const periodMs = 20_000
/** Milliseconds that a node must be missing: it may be made again, with its pods running all the while. */
const quarantineMs = 40_000
/** --terminated-pod-gc-threshold */
const endedMaxDefault = 12_500

const nodeGone = { reason: 'DeletionByPodGC', message: 'PodGC: node no longer exists' }
/** The one thing there is to do. */
const sweep = 'sweep'

export const podGarbageCollectorController: Controller = {
  name: 'pod-garbage-collector-controller',
  component: 'pod-garbage-collector',
  workers: 1,
  start(kit) {
    const nodes = kit.watch(nodesResource)
    const pods = kit.watch(podsResource, { trim: trimPod })
    /** Nodes that pods name and nobody has, and since when, by the monotonic clock. */
    const missing = new Map<string, number>()
    kit.queue.add(sweep)
    return async () => {
      const all = pods.cache.list()
      noteMissing(missing, new Set(all.flatMap(({ spec }) => spec?.nodeName ?? [])), nodes.cache.get, kit.context.clock.monotonic())
      const lostNodes = await lostOf(kit, missing)
      const { podsEndedMax: endedMax = endedMaxDefault } = kit.settings
      for (const { pod, lost } of podsToCollect({ pods: all, nodeOf: nodes.cache.get, lostNodes, endedMax })) {
        try {
          // No kubelet is left to report that the pod stopped.
          if (!isPodTerminal(pod)) await announceDisruption(kit, pod, lost ? nodeGone : undefined, 'Failed')
          await deleteDependent(kit, sweep, pods, pod, { gracePeriodSeconds: 0 })
        } catch (error) {
          if (!(error instanceof ApiError)) throw error
          // A webhook that protects one pod must not block the collection of the others.
          kit.context.log.warn('failed to delete pod', { pod: keyOf(pod), error: error.message })
        }
      }
      return { againAfterMs: periodMs }
    }
  },
}

function noteMissing(
  missing: Map<string, number>,
  named: ReadonlySet<string>,
  nodeOf: (name: string) => Node | undefined,
  now: number,
): void {
  for (const name of missing.keys()) if (!named.has(name) || nodeOf(name)) missing.delete(name)
  for (const name of named) if (!nodeOf(name) && !missing.has(name)) missing.set(name, now)
}

/** The nodes that have been missing for long enough; the server is asked, since a cache may be behind. */
async function lostOf({ client, context }: ControllerKit, missing: ReadonlyMap<string, number>): Promise<Set<string>> {
  const lost = new Set<string>()
  for (const [name, since] of missing) {
    if (context.clock.monotonic() - since < quarantineMs) continue
    const isThere = await client.get(nodesResource, name).then(
      () => true,
      (error) => {
        if (isNotFound(error)) return false
        throw error
      },
    )
    if (!isThere) lost.add(name)
  }
  return lost
}
