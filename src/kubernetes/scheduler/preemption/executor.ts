/**
 * Evicts preemption victims in the background (KEP-4832; framework/preemption/executor.go). The preemptor is gated until the eviction ends,
 * and is activated if no further event would requeue it.
 */

import { rethrowInvariant } from '../../../base/assert.js'
import { messageOf } from '../../../base/errors.js'
import { formatTime } from '../../api/meta/time.js'
import type { PodInfo } from '../../api/scheduling/pod-info.js'
import { versionOf, withCause } from '../../client/causes.js'
import { type ApiObject, pods } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import type { Handle } from '../framework/plugin.js'

/** The reason in a victim's DisruptionTarget condition. */
export const disruptionReason = 'PreemptionByScheduler'

/** The pod or PodGroup that preempts. */
interface Preemptor {
  readonly type: 'pod' | 'podgroup'
  readonly object: ApiObject
  readonly uid: string
  /** namespace/name. */
  readonly key: string
  readonly priority: number
  readonly pods: readonly PodInfo[]
}

export interface PreemptionExecutor {
  /** Reports whether the preemptor with this UID must wait, because it still has victims to evict. If so, it is activated afterwards. */
  holdsBack(uid: string): boolean
  /** `nodeName` is the node that events mention, which is 'cluster' for a PodGroup. */
  start(preemptor: Preemptor, victims: readonly PodInfo[], nodeName: string): void
}

export function createPreemptionExecutor(handle: Handle): PreemptionExecutor {
  /** The running preemptions by preemptor UID. The value is the last victim, once its eviction has started. */
  const preempting = new Map<string, PodInfo | undefined>()
  const victimCount = handle.metrics.histogram(
    'scheduler_preemption_victims',
    'Number of selected preemption victims',
    [1, 2, 4, 8, 16, 32, 64],
  )
  /** The preemptors that an event would have requeued while they were gated. That event is not repeated. */
  const heldBack = new Set<string>()
  function isPreempting(uid: string): boolean {
    if (!preempting.has(uid)) return false
    const last = preempting.get(uid)
    if (!last) return true
    const now = handle.pod(last.key)
    return now !== undefined && now.uid === last.uid && !now.terminating
  }
  return {
    holdsBack(uid) {
      if (isPreempting(uid)) heldBack.add(uid)
      else heldBack.delete(uid)
      return heldBack.has(uid)
    },
    start(preemptor, victims, nodeName) {
      const { uid, key, priority } = preemptor
      victimCount.observe(victims.length)
      const remaining = victims.filter((victim) => !victim.terminating)
      const last = remaining.at(-1)
      if (!last) return
      preempting.set(uid, undefined)
      handle.background(`preempt for ${key}`, async () => {
        let wake = false
        try {
          for (const other of handle.nominated(nodeName)) if (other.priority < priority) handle.clearNomination(other)
          await Promise.all(remaining.slice(0, -1).map((victim) => evict(handle, preemptor, victim, nodeName)))
          preempting.set(uid, last)
          await evict(handle, preemptor, last, nodeName)
          wake = handle.pod(last.key)?.uid !== last.uid
        } catch (error) {
          rethrowInvariant(error)
          wake = true
          if (!handle.signal.aborted)
            handle.log.warn('preemption failed', { [preemptor.type]: key, node: nodeName, error: messageOf(error) })
        } finally {
          preempting.delete(uid)
        }
        if (heldBack.delete(uid) || wake) for (const pod of preemptor.pods) handle.activate(pod.key)
      })
    },
  }
}

/** Marks a victim as disrupted and deletes it, ignoring NotFound. A victim that is waiting at Permit is rejected instead. */
async function evict(handle: Handle, preemptor: Preemptor, victim: PodInfo, nodeName: string): Promise<void> {
  const waiting = handle.waitingPod(victim.uid)
  if (waiting) waiting.reject('DefaultPreemption', 'preempted')
  else
    try {
      const { name, namespace, uid } = victim
      const { signal } = handle
      const [first] = preemptor.pods
      const reason = `preempted on ${nodeName} by ${preemptor.type} ${preemptor.key}, of priority ${preemptor.priority}`
      const client = withCause(handle.client, { read: first && versionOf(pods, first.pod), reason })
      await client.patch(
        pods,
        name,
        'strategic',
        { metadata: { uid }, status: { conditions: [disruption(handle, preemptor, victim)] } },
        { namespace, subresource: 'status', signal },
      )
      await client.delete(pods, name, { namespace, preconditions: { uid }, signal })
    } catch (error) {
      if (isNotFound(error)) return
      throw error
    }
  const note = `Preempted by ${preemptor.type} ${preemptor.uid} on node ${nodeName}`
  handle.events.event(victim.pod, { type: 'Normal', reason: 'Preempted', action: 'Preempting', note, related: preemptor.object })
}

function disruption({ clock, schedulerName }: Handle, { type }: Preemptor, { pod }: PodInfo) {
  return {
    type: 'DisruptionTarget',
    status: 'True',
    reason: disruptionReason,
    message: `${schedulerName}: preempting to accommodate a higher priority ${type}`,
    lastTransitionTime: formatTime(clock.now()),
    ...(pod.metadata.generation === undefined ? {} : { observedGeneration: pod.metadata.generation }),
  }
}
