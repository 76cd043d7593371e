/**
 * Counts each of a Job's pods exactly once, even across crashes (KEP-2307). A finished pod is counted in three separate writes:
 *
 * 1. Its UID is added to status.uncountedTerminatedPods.
 * 2. Its tracking finalizer is removed.
 * 3. One status write removes the UID and increments the counter.
 *
 * A pod without the finalizer is in exactly one of the counter and uncountedTerminatedPods. A pod with the finalizer is never in the
 * counter. The totals are therefore the same before and after each write, and a restarted controller can resume at any step. Successes of
 * an Indexed Job need no UIDs, because status.completedIndexes is a set.
 */

import type { Job } from '../../api/types/batch-v1.js'
import type { Pod } from '../../api/types/core-v1.js'
import { isPodActive, isPodReady, isPodTerminating } from '../framework/pods.js'
import { IndexSet } from './intervals.js'
import { completionsOf, indexOf, isCountable, isIndexed, isPodFailed, isTracked, matchFailurePolicy } from './pods.js'

export interface Tally {
  readonly active: readonly Pod[]
  readonly ready: number
  readonly terminating: readonly Pod[]
  /** Finished pods that still have the finalizer and are not yet recorded in the status. */
  readonly newSucceeded: readonly Pod[]
  readonly newFailed: readonly Pod[]
  /** The pods in newFailed that the pod failure policy ignores. */
  readonly ignored: ReadonlySet<Pod>
  /** The counters after step 3 is applied to every UID whose pod has lost its finalizer. */
  readonly countedSucceeded: number
  readonly countedFailed: number
  /** The UIDs that stay in uncountedTerminatedPods because their pods still have the finalizer. */
  readonly uncountedSucceeded: readonly string[]
  readonly uncountedFailed: readonly string[]
  /** The totals over all three stages, to which policies and limits apply. */
  readonly succeeded: number
  readonly failed: number
  /** Empty unless the Job is Indexed. */
  readonly completedIndexes: IndexSet
}

export function tallyPods(job: Job, pods: readonly Pod[]): Tally {
  const { status = {} } = job
  const tracked = pods.filter(isTracked)
  const trackedUids = new Set(tracked.map(({ metadata }) => metadata.uid ?? ''))
  const { succeeded: uidsSucceeded = [], failed: uidsFailed = [] } = status.uncountedTerminatedPods ?? {}
  const recorded = new Set([...uidsSucceeded, ...uidsFailed])
  const fresh = tracked.filter((pod) => !recorded.has(pod.metadata.uid ?? '') && isCountable(pod, job))
  const newSucceeded = fresh.filter((pod) => pod.status?.phase === 'Succeeded')
  const newFailed = fresh.filter((pod) => isPodFailed(pod, job))
  const ignored = new Set(newFailed.filter((pod) => matchFailurePolicy(job, pod)?.action === 'Ignore'))

  const completions = completionsOf(job) ?? 0
  const indexed = isIndexed(job)
  const newIndexes = newSucceeded.flatMap((pod) => indexOf(pod, completions) ?? [])
  const completedIndexes = indexed ? IndexSet.parse(status.completedIndexes, completions).with(newIndexes) : IndexSet.empty
  const uncountedSucceeded = uidsSucceeded.filter((uid) => trackedUids.has(uid))
  const uncountedFailed = uidsFailed.filter((uid) => trackedUids.has(uid))
  const countedSucceeded = indexed ? completedIndexes.size : (status.succeeded ?? 0) + uidsSucceeded.length - uncountedSucceeded.length
  const countedFailed = (status.failed ?? 0) + uidsFailed.length - uncountedFailed.length
  const active = pods.filter(isPodActive)
  return {
    active,
    ready: active.filter(isPodReady).length,
    terminating: pods.filter(isPodTerminating),
    newSucceeded,
    newFailed,
    ignored,
    countedSucceeded,
    countedFailed,
    uncountedSucceeded,
    uncountedFailed,
    succeeded: indexed ? completedIndexes.size : countedSucceeded + uncountedSucceeded.length + newSucceeded.length,
    failed: countedFailed + uncountedFailed.length + newFailed.length - ignored.size,
    completedIndexes,
  }
}
