/**
 * Pure functions that decide whether a Job has succeeded or failed, and why (pkg/controller/job/job_controller.go syncJob,
 * success_policy.go).
 */

import { formatTime, parseTime } from '../../api/meta/time.js'
import type { Job, JobCondition } from '../../api/types/batch-v1.js'
import type { Pod } from '../../api/types/core-v1.js'
import { IndexSet } from './intervals.js'
import { completionsOf, failureCountOf, indexOf, isIndexed, matchFailurePolicy } from './pods.js'
import type { Tally } from './tally.js'

export function jobCondition(type: string, status: string, reason: string, message: string, now: number): JobCondition {
  return { type, status, reason, message, lastProbeTime: formatTime(now), lastTransitionTime: formatTime(now) }
}

export function findCondition(job: Job, type: string): JobCondition | undefined {
  return job.status?.conditions?.find((condition) => condition.type === type && condition.status === 'True')
}

/** Reports whether the Job has a terminal condition, Complete or Failed. */
export function isFinished(job: Job): boolean {
  return findCondition(job, 'Complete') !== undefined || findCondition(job, 'Failed') !== undefined
}

/**
 * Returns the failed indexes, or undefined unless the Job has backoffLimitPerIndex. An index fails when a pod fails after using up the
 * limit, or when a pod matches a FailIndex rule.
 */
export function failedIndexesOf(job: Job, tally: Tally): IndexSet | undefined {
  const limit = job.spec?.backoffLimitPerIndex
  if (limit === undefined || !isIndexed(job)) return undefined
  const completions = completionsOf(job) ?? 0
  const failed: number[] = []
  for (const pod of tally.newFailed) {
    const index = indexOf(pod, completions)
    if (index === undefined || tally.completedIndexes.has(index)) continue
    const match = matchFailurePolicy(job, pod)
    if (match?.action === 'FailIndex' || (match?.action !== 'Ignore' && failureCountOf(pod) >= limit)) failed.push(index)
  }
  return IndexSet.parse(job.status?.failedIndexes, completions).with(failed)
}

/** Returns the Job's FailureTarget or SuccessCriteriaMet condition, if it should have one. An existing condition is final. */
export function outcomeOf(job: Job, tally: Tally, failedIndexes: IndexSet | undefined, now: number): JobCondition | undefined {
  const existing = findCondition(job, 'FailureTarget') ?? findCondition(job, 'SuccessCriteriaMet')
  if (existing) return existing
  const failure = failureOf(job, tally, now) ?? failureOfIndexes(job, tally, failedIndexes)
  if (failure) return jobCondition('FailureTarget', 'True', failure[0], failure[1], now)
  const success = successOf(job, tally)
  return success && jobCondition('SuccessCriteriaMet', 'True', success[0], success[1], now)
}

type Cause = readonly [reason: string, message: string]

function failureOf(job: Job, tally: Tally, now: number): Cause | undefined {
  for (const pod of tally.newFailed) {
    const match = matchFailurePolicy(job, pod)
    if (match?.action === 'FailJob') return ['PodFailurePolicy', match.message]
  }
  const limit = job.spec?.backoffLimit ?? 6
  if (tally.failed > limit || restartsExceed(job, [...tally.active, ...tally.terminating], limit))
    return ['BackoffLimitExceeded', 'Job has reached the specified backoff limit']
  const left = deadlineMs(job, now)
  if (left !== undefined && left <= 0) return ['DeadlineExceeded', 'Job was active longer than specified deadline']
  return undefined
}

/** With restartPolicy OnFailure the kubelet restarts containers, and the restarts count towards the backoff limit. */
function restartsExceed({ spec }: Job, active: readonly Pod[], limit: number): boolean {
  if (spec?.template.spec?.restartPolicy !== 'OnFailure') return false
  let restarts = 0
  for (const { status } of active)
    if (status?.phase === 'Running' || status?.phase === 'Pending')
      for (const { restartCount } of [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])])
        restarts += restartCount
  return limit === 0 ? restarts > 0 : restarts >= limit
}

/** Returns the milliseconds until activeDeadlineSeconds expires, or undefined if no deadline is running. */
export function deadlineMs({ spec, status }: Job, now: number): number | undefined {
  const started = parseTime(status?.startTime)
  if (spec?.activeDeadlineSeconds === undefined || started === undefined || spec.suspend) return undefined
  return started + Number(spec.activeDeadlineSeconds) * 1000 - now
}

function failureOfIndexes({ spec }: Job, tally: Tally, failed: IndexSet | undefined): Cause | undefined {
  if (!failed) return undefined
  if (spec?.maxFailedIndexes !== undefined && failed.size > spec.maxFailedIndexes)
    return ['MaxFailedIndexesExceeded', 'Job has exceeded the specified maximal number of failed indexes']
  if (failed.size > 0 && failed.size + tally.completedIndexes.size >= (spec?.completions ?? 0))
    return ['FailedIndexes', 'Job has failed indexes']
  return undefined
}

function successOf(job: Job, tally: Tally): Cause | undefined {
  const matched = matchSuccessPolicy(job, tally.completedIndexes)
  if (matched !== undefined) return ['SuccessPolicy', `Matched rules at index ${matched}`]
  const completions = completionsOf(job)
  // Without completions one success is enough, but active pods are allowed to finish.
  const complete =
    completions === undefined
      ? tally.succeeded > 0 && tally.active.length === 0
      : tally.succeeded >= completions && tally.active.length === 0
  return complete ? ['CompletionsReached', 'Reached expected number of succeeded pods'] : undefined
}

/** Returns the position of the first successPolicy rule that `completed` satisfies. */
function matchSuccessPolicy(job: Job, completed: IndexSet): number | undefined {
  if (!isIndexed(job) || completed.size === 0) return undefined
  const completions = completionsOf(job) ?? 0
  const at = (job.spec?.successPolicy?.rules ?? []).findIndex(({ succeededIndexes, succeededCount }) => {
    if (succeededIndexes === undefined) return succeededCount !== undefined && completed.size >= succeededCount
    const wanted = IndexSet.parse(succeededIndexes, completions)
    const met = wanted.countShared(completed)
    return wanted.size > 0 && met >= Math.min(wanted.size, succeededCount ?? wanted.size)
  })
  return at < 0 ? undefined : at
}
