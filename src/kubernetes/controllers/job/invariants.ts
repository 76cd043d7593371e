/** Asserts what every step of a Job promises, whatever a user has written into its status or its pods. */
import { assert } from '../../../base/assert.js'
import { areDistinct } from '../../../base/lists.js'
import type { Job, JobStatus } from '../../api/types/batch-v1.js'
import { isPodActive } from '../framework/pods.js'
import { IndexSet } from './intervals.js'
import { isFinished } from './outcome.js'
import type { JobPlan } from './plan.js'
import { completionsOf, indexOf, isCountable, isIndexed, isPodFailed } from './pods.js'
import type { Tally } from './tally.js'

export function assertScaling(job: Job, tally: Tally, { create, remove }: Pick<JobPlan, 'create' | 'remove'>, isDecided: boolean): void {
  assert(areDistinct(remove) && remove.every(isPodActive), 'only active pods are deleted, each once')
  if (create.length === 0) return
  const { suspend, parallelism = 1, completions = Number.POSITIVE_INFINITY } = job.spec ?? {}
  const running = tally.active.length + create.length
  assert(!isDecided && !suspend && !job.metadata.deletionTimestamp && remove.length === 0, 'only a Job that goes on creates pods')
  assert(running <= parallelism && tally.succeeded + running <= completions, 'a Job stays within its parallelism and completions')
  const taken = new Set(tally.active.map((pod) => indexOf(pod, completions)))
  for (const { index } of create) {
    assert((index !== undefined) === isIndexed(job), 'exactly the pods of an Indexed Job have an index')
    if (index === undefined) continue
    assert(
      index < completions && !taken.has(index) && !tally.completedIndexes.has(index),
      'an index runs once at a time, until it succeeds',
    )
    taken.add(index)
  }
}

const totalOf = (status: JobStatus | undefined, kind: 'succeeded' | 'failed'): number =>
  (status?.[kind] ?? 0) + (status?.uncountedTerminatedPods?.[kind]?.length ?? 0)

/** The counting protocol of tally.ts. */
export function assertCounting(job: Job, tally: Tally, status: JobStatus, release: JobPlan['release']): void {
  const { succeeded = [], failed = [] } = status.uncountedTerminatedPods ?? {}
  const recorded = new Set([...succeeded, ...failed])
  const completed = IndexSet.parse(status.completedIndexes, completionsOf(job) ?? 0)
  assert(totalOf(status, 'failed') >= totalOf(job.status, 'failed'), 'no failure is forgotten')
  if (!isIndexed(job)) {
    const total = totalOf(status, 'succeeded')
    assert(total >= totalOf(job.status, 'succeeded') && total <= tally.succeeded, 'a success is counted once')
  }
  for (const pod of release) {
    if (recorded.has(pod.metadata.uid ?? '')) continue
    assert(job.metadata.deletionTimestamp !== undefined || !isPodActive(pod), 'an active pod stays tracked')
    if (!isCountable(pod, job)) continue
    if (pod.status?.phase === 'Succeeded')
      assert(isIndexed(job) && completed.has(indexOf(pod) ?? -1), 'a success is recorded before its release')
    assert(!isPodFailed(pod, job) || tally.ignored.has(pod), 'a failure is recorded before its release')
  }
  if (isFinished({ ...job, status }) && !isFinished(job))
    assert(tally.active.length + tally.terminating.length + recorded.size === 0, 'a Job ends when its pods have ended and are counted')
}
