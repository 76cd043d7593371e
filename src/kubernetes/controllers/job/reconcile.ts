/**
 * A pure function that plans one step of a Job: the pods to create and delete, the status to write, and the finalizers to remove after that
 * write (pkg/controller/job/job_controller.go). tally.ts counts the pods, and outcome.ts decides when the Job ends.
 *
 * A Job first gets the condition FailureTarget or SuccessCriteriaMet. It gets Failed or Complete once all its pods are terminal and
 * counted.
 */

import { maxOf, minOf } from '../../../base/lists.js'
import { type Gates, isGateOn } from '../../api/gates/history.js'
import { formatTime, parseTime } from '../../api/meta/time.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { Job, JobCondition, JobStatus } from '../../api/types/batch-v1.js'
import type { Pod } from '../../api/types/core-v1.js'
import { burstOf, burstPodsMax } from '../framework/dependents.js'
import { isPodActive, isPodTerminating } from '../framework/pods.js'
import { sortForDeletion } from '../framework/replicas.js'
import { IndexSet } from './intervals.js'
import { assertCounting, assertScaling } from './invariants.js'
import { deadlineMs, failedIndexesOf, findCondition, jobCondition, outcomeOf } from './outcome.js'
import type { FailureRecord, JobPlan, ObservedJob } from './plan.js'
import {
  completionsOf,
  failureCountOf,
  finishedAt,
  ignoredFailureCountAnnotation,
  indexOf,
  isCountable,
  isIndexed,
  isPodFailed,
  isTracked,
  matchFailurePolicy,
  type PodRequest,
  replacesOnlyFailed,
} from './pods.js'
import { type Tally, tallyPods } from './tally.js'

/** The most UIDs in uncountedTerminatedPods, which bounds the size of the status (MaxUncountedPods). */
const uncountedUidsMax = 500
const backoffMsMin = 10_000
const backoffMsMax = 600_000

export function planJob(observed: ObservedJob): JobPlan {
  const { now } = observed
  const job = withStartTime(observed.job, now, observed.gates)
  const tally = tallyPods(job, observed.pods)
  // The pods that are stopped because the outcome is decided do not fail their indexes.
  const isDecided = findCondition(job, 'FailureTarget') ?? findCondition(job, 'SuccessCriteriaMet')
  const failedIndexes = failedIndexesOf(job, isDecided ? { ...tally, newFailed: [] } : tally)
  const isDeleting = job.metadata.deletionTimestamp !== undefined
  const outcome = outcomeOf(job, tally, failedIndexes, now)
  const record = nextRecord(observed.record, tally, now)
  const scale = isDeleting
    ? noChange
    : outcome
      ? { ...noChange, remove: tally.active }
      : scaleJob(job, tally, failedIndexes, observed, record)
  const counting = countPods(job, tally, observed.pods, outcome, failedIndexes, isDeleting)
  const { conditions, events } = conditionsOf(job, outcome, counting.settled, now)
  const complete = conditions.find(({ type, status }) => type === 'Complete' && status === 'True')
  // The API rejects a completionTime before the startTime, which could happen if the clock was set back.
  const completedAt = Math.max(now, parseTime(job.status?.startTime ?? observed.job.status?.startTime) ?? now)
  const status: JobStatus = {
    ...job.status,
    // A Job that finishes as it is being suspended keeps its start time.
    ...(outcome ? { startTime: job.status?.startTime ?? observed.job.status?.startTime } : {}),
    active: tally.active.length,
    ready: tally.ready,
    terminating: tally.terminating.length,
    ...counting.status,
    ...(failedIndexes ? { failedIndexes: String(failedIndexes) } : {}),
    conditions,
    ...(complete ? { completionTime: job.status?.completionTime ?? formatTime(completedAt) } : {}),
  }
  assertScaling(job, tally, scale, outcome !== undefined)
  assertCounting(job, tally, status, counting.release)
  const waits = [scale.waitMs, outcome ? undefined : deadlineMs(job, now)].filter((ms) => ms !== undefined)
  return {
    create: scale.create,
    remove: scale.remove,
    removedPodsFail: outcome?.type === 'FailureTarget',
    status,
    release: counting.release,
    record,
    events,
    ...(waits.length > 0 ? { requeueAfterMs: Math.max(1, minOf(waits)) } : {}),
  }
}

/** Returns the Job with startTime updated: cleared on suspension, and set on start and on resume. */
function withStartTime(job: Job, now: number, gates: Gates = {}): Job {
  const status: JobStatus = { ...job.status }
  const suspended = findCondition(job, 'Suspended') !== undefined
  if (job.spec?.suspend && !suspended && isGateOn('MutableSchedulingDirectivesForSuspendedJobs', gates)) delete status.startTime
  else if (!job.spec?.suspend && (status.startTime === undefined || suspended)) status.startTime = formatTime(now)
  return { ...job, status }
}

function conditionsOf(
  job: Job,
  outcome: JobCondition | undefined,
  settled: boolean,
  now: number,
): { conditions: JobCondition[]; events: JobPlan['events'] } {
  const conditions = [...(job.status?.conditions ?? [])]
  const events: JobPlan['events'][number][] = []
  const put = (condition: JobCondition) => {
    const at = conditions.findIndex(({ type }) => type === condition.type)
    if (at < 0) conditions.push(condition)
    else conditions[at] = condition
  }
  if (!outcome) {
    const known = conditions.find(({ type }) => type === 'Suspended')
    if (job.spec?.suspend && known?.status !== 'True') {
      put(jobCondition('Suspended', 'True', 'JobSuspended', 'Job suspended', now))
      events.push({ type: 'Normal', reason: 'Suspended', message: 'Job suspended' })
    } else if (!job.spec?.suspend && known?.status === 'True') {
      put(jobCondition('Suspended', 'False', 'JobResumed', 'Job resumed', now))
      events.push({ type: 'Normal', reason: 'Resumed', message: 'Job resumed' })
    }
    return { conditions, events }
  }
  const { reason = '', message = '' } = outcome
  if (!conditions.some(({ type, status }) => type === outcome.type && status === 'True')) put(outcome)
  if (settled && outcome.type === 'FailureTarget') {
    put(jobCondition('Failed', 'True', reason, message, now))
    events.push({ type: 'Warning', reason, message })
  } else if (settled) {
    put(jobCondition('Complete', 'True', reason, message, now))
    events.push({ type: 'Normal', reason: 'Completed', message: 'Job completed' })
  }
  return { conditions, events }
}

interface Counting {
  readonly status: Pick<JobStatus, 'succeeded' | 'failed' | 'completedIndexes' | 'uncountedTerminatedPods'>
  readonly release: Pod[]
  /** Every pod is terminal and counted. */
  readonly settled: boolean
}

/** Performs steps 1 and 3 of the counting protocol in tally.ts, and selects the pods for step 2. */
function countPods(
  job: Job,
  tally: Tally,
  pods: readonly Pod[],
  outcome: JobCondition | undefined,
  failedIndexes: IndexSet | undefined,
  isDeleting: boolean,
): Counting {
  const indexed = isIndexed(job)
  const uidsSucceeded = [...tally.uncountedSucceeded]
  const uidsFailed = [...tally.uncountedFailed]
  const recorded = new Set([...uidsSucceeded, ...uidsFailed])
  const delayed = failedIndexes && !outcome && !isDeleting ? heldForReplacement(job, tally, failedIndexes) : new Set<Pod>()
  const newIndexes: number[] = []
  const succeeded = new Set(tally.newSucceeded)
  const release: Pod[] = []
  for (const pod of pods.filter(isTracked)) {
    const uid = pod.metadata.uid ?? ''
    if (recorded.has(uid)) release.push(pod)
    else if (delayed.has(pod) || uidsSucceeded.length + uidsFailed.length >= uncountedUidsMax) continue
    else if (succeeded.has(pod)) {
      const index = indexOf(pod, completionsOf(job))
      if (!indexed) uidsSucceeded.push(uid)
      else if (index !== undefined) newIndexes.push(index)
      release.push(pod)
    } else if (!isCountable(pod, job)) {
      if (isDeleting || !isPodActive(pod)) release.push(pod)
    } else if (isPodFailed(pod, job) || (outcome?.type === 'FailureTarget' && isPodTerminating(pod))) {
      if (!tally.ignored.has(pod)) uidsFailed.push(uid)
      release.push(pod)
    } else if (isDeleting || (outcome && isPodTerminating(pod))) release.push(pod)
  }
  const completedNow = IndexSet.parse(job.status?.completedIndexes, completionsOf(job) ?? 0).with(newIndexes)
  const uncounted = {
    ...(uidsSucceeded.length > 0 ? { succeeded: uidsSucceeded } : {}),
    ...(uidsFailed.length > 0 ? { failed: uidsFailed } : {}),
  }
  return {
    status: {
      succeeded: indexed ? completedNow.size : tally.countedSucceeded,
      failed: tally.countedFailed,
      ...(indexed ? { completedIndexes: String(completedNow) || undefined } : {}),
      uncountedTerminatedPods: uncounted,
    },
    release,
    settled: outcome !== undefined && !pods.some(isTracked) && pods.every(isPodTerminal),
  }
}

/**
 * With backoffLimitPerIndex, an index's failure count is stored on its pods. The last failed pod of an index therefore keeps its finalizer
 * until a replacement carries the count.
 */
function heldForReplacement(job: Job, tally: Tally, failedIndexes: IndexSet): Set<Pod> {
  const completions = completionsOf(job)
  const running = new Set(tally.active.map((pod) => indexOf(pod, completions)))
  const last = lastFailures(job, tally)
  const held = new Set<Pod>()
  for (const [index, pod] of last) if (!failedIndexes.has(index) && !tally.completedIndexes.has(index) && !running.has(index)) held.add(pod)
  return held
}

/** Returns the failed pod with the highest failure count for each index. */
function lastFailures(job: Job, { newFailed }: Tally): Map<number, Pod> {
  const last = new Map<number, Pod>()
  const failureCount = (pod: Pod) => failureCountOf(pod) + failureCountOf(pod, ignoredFailureCountAnnotation)
  for (const pod of newFailed) {
    const index = indexOf(pod, completionsOf(job))
    if (index === undefined) continue
    const known = last.get(index)
    if (!known || failureCount(known) < failureCount(pod)) last.set(index, pod)
  }
  return last
}

interface Scale {
  readonly create: readonly PodRequest[]
  readonly remove: readonly Pod[]
  readonly waitMs?: number
}
const noChange: Scale = { create: [], remove: [] }

function scaleJob(job: Job, tally: Tally, failedIndexes: IndexSet | undefined, { now }: ObservedJob, record: FailureRecord): Scale {
  const { active } = tally
  if (job.spec?.suspend) return { ...noChange, remove: active }
  const parallelism = job.spec?.parallelism ?? 1
  const completions = completionsOf(job)
  let want = parallelism
  if (completions !== undefined) want = Math.max(0, Math.min(parallelism, completions - tally.succeeded - (failedIndexes?.size ?? 0)))
  else if (tally.succeeded > 0) want = active.length
  const stray = new Set(isIndexed(job) ? strayPods(sortForDeletion(active).reverse(), tally, failedIndexes, completions ?? 0) : [])
  const surplus = active.length - stray.size - want
  const excess = surplus > 0 ? sortForDeletion(active.filter((pod) => !stray.has(pod))).slice(0, surplus) : []
  const remove = [...stray, ...excess].slice(0, burstPodsMax)
  if (remove.length > 0) return { create: [], remove }
  const missing = burstOf(want - active.length - (replacesOnlyFailed(job) ? tally.terminating.length : 0), job.spec)
  if (missing <= 0) return noChange
  if (failedIndexes) return createPerIndex(job, tally, failedIndexes, missing, now)
  const waitMs = record.failures > 0 ? record.lastAt + backoffMs(record.failures) - now : 0
  if (waitMs > 0) return { ...noChange, waitMs }
  if (!isIndexed(job)) return { create: Array.from({ length: missing }, () => ({})), remove: [] }
  const create: PodRequest[] = []
  for (const index of pendingIndexes(job, tally, IndexSet.empty)) {
    if (create.length === missing) break
    create.push({ index })
  }
  return { create, remove: [] }
}

function backoffMs(failures: number): number {
  return Math.min(backoffMsMax, backoffMsMin * 2 ** (failures - 1))
}

/** Returns the pods of an Indexed Job whose index is invalid, finished, or already used by an earlier pod in `active`. */
function strayPods(active: readonly Pod[], tally: Tally, failedIndexes: IndexSet | undefined, completions: number): Pod[] {
  const seen = new Set<number>()
  return active.filter((pod) => {
    const index = indexOf(pod, completions)
    if (index === undefined || tally.completedIndexes.has(index) || failedIndexes?.has(index) || seen.has(index)) return true
    seen.add(index)
    return false
  })
}

function* pendingIndexes(job: Job, tally: Tally, failed: IndexSet): Generator<number> {
  const completions = completionsOf(job) ?? 0
  const taken = new Set(tally.active.map((pod) => indexOf(pod, completions)))
  if (replacesOnlyFailed(job)) for (const pod of tally.terminating) taken.add(indexOf(pod, completions))
  for (let index = 0; index < completions;) {
    const unfinished = failed.nextAbsent(tally.completedIndexes.nextAbsent(index))
    if (unfinished === index && !taken.has(index)) yield index
    index = Math.max(unfinished, index + 1)
  }
}

/** Plans pods for pending indexes, with a separate backoff for each index. */
function createPerIndex(job: Job, tally: Tally, failed: IndexSet, missing: number, now: number): Scale {
  const last = lastFailures(job, tally)
  const create: PodRequest[] = []
  const waits: number[] = []
  for (const index of pendingIndexes(job, tally, failed)) {
    if (create.length === missing) break
    const pod = last.get(index)
    if (!pod) {
      create.push({ index, failures: 0 })
      continue
    }
    const ignored = matchFailurePolicy(job, pod)?.action === 'Ignore' ? 1 : 0
    const failures = failureCountOf(pod) + 1 - ignored
    const ignoredFailures = failureCountOf(pod, ignoredFailureCountAnnotation) + ignored
    const wait = finishedAt(pod, now) + backoffMs(failures + ignoredFailures) - now
    if (wait > 0) waits.push(wait)
    else create.push({ index, failures, ignoredFailures })
  }
  return { create, remove: [], ...(waits.length > 0 ? { waitMs: minOf(waits) } : {}) }
}

function nextRecord(record: FailureRecord | undefined, tally: Tally, now: number): FailureRecord {
  const lastSuccess = Math.max(0, maxOf(tally.newSucceeded.map((pod) => finishedAt(pod, now))))
  const failures = tally.newFailed.map((pod) => finishedAt(pod, now)).filter((at) => at > lastSuccess)
  const before = lastSuccess > (record?.lastAt ?? 0) ? 0 : (record?.failures ?? 0)
  return { failures: before + failures.length, lastAt: Math.max(record?.lastAt ?? 0, maxOf(failures)) }
}
