/** A Job's counts, indexes and outcome follow from the history of its pods, and a CronJob starts the Job that it has missed. */
import { conditionIs, findCondition } from '../../../../../kubernetes/api/meta/conditions.js'
import { controllerOf } from '../../../../../kubernetes/api/meta/owner-references.js'
import { isPodTerminal } from '../../../../../kubernetes/api/pods/phase.js'
import type { CronJob, Job } from '../../../../../kubernetes/api/types/batch-v1.js'
import type { Pod } from '../../../../../kubernetes/api/types/core-v1.js'
import { isActive, isReady } from '../pods.js'
import { type History, type Life, lagMsMax } from './history.js'
import { indexOf, jobFinalizer } from './pods.js'
import { controlledBy, differences, isFinished, isTerminating, mayBeRefused, type Rules, unless } from './rule.js'
import { statusesOf } from './scripts.js'

const yearMs = 365 * 86_400_000
/** The first back-off of 10 s counts from a container's exit. The pod fails later, after its sidecars and their hooks. */
const backOffMsMin = 5_000

const hasSucceeded = ({ status }: Pod): boolean => status?.phase === 'Succeeded'
const hasFailed = ({ status }: Pod): boolean => status?.phase === 'Failed'
const isTracked = ({ metadata }: Pod): boolean => metadata.finalizers?.includes(jobFinalizer) ?? false
const indexesOf = (lives: readonly Life<Pod>[]): number[] => [...new Set(lives.map(({ first }) => Number(indexOf(first))))]

/** Such a pod must be counted. One that the controller has released in order to delete it need not be, even if it had just ended. */
const hasEndedByItself = ({ versions, goneMs }: Life<Pod>): boolean =>
  !Number.isFinite(goneMs) && !versions.some(isTerminating) && versions.some((pod) => isPodTerminal(pod) && isTracked(pod))

/** Reads a list such as `0-2,5`. */
function indexesIn(text = ''): number[] {
  return (text.match(/\d+(-\d+)?/g) ?? []).flatMap((part) => {
    const [first = 0, last = first] = part.split('-').map(Number)
    return Array.from({ length: last - first + 1 }, (_, i) => first + i)
  })
}

/** Three or more consecutive indexes are written as a range. */
function textOf(indexes: readonly number[]): string {
  const isInner = (index: number): boolean => indexes.includes(index - 1) && indexes.includes(index + 1)
  const parts = indexes.toSorted((a, b) => a - b).map((index) => (isInner(index) ? '-' : index))
  return parts.join().replace(/(,-)+,/g, '-')
}

/** The action of the first rule of the podFailurePolicy that matches the pod. */
function actionFor({ spec }: Job, pod: Pod): string | undefined {
  const codes = statusesOf(pod).flatMap(({ state }) => state?.terminated?.exitCode || [])
  const rule = spec?.podFailurePolicy?.rules.find(({ onExitCodes, onPodConditions = [] }) =>
    onExitCodes
      ? codes.some((code) => onExitCodes.values.includes(code) === (onExitCodes.operator === 'In'))
      : onPodConditions.some(({ type }) => conditionIs(pod.status?.conditions, type, 'True')),
  )
  return hasFailed(pod) ? rule?.action : undefined
}

function meetsSuccessPolicy({ spec, status }: Job): boolean {
  const completed = indexesIn(status?.completedIndexes)
  return (spec?.successPolicy?.rules ?? []).some(({ succeededIndexes, succeededCount }) => {
    const wanted = succeededIndexes === undefined ? completed : indexesIn(succeededIndexes)
    return wanted.filter((index) => completed.includes(index)).length >= (succeededCount ?? wanted.length)
  })
}

/** A pod that has lost its owner and was adopted again can be counted twice, as upstream. */
function podsOf(job: Job, cluster: History): Life<Pod>[] | undefined {
  const pods = cluster.createdBy<Pod>(job, 'Pod')
  return pods.every((life) => life.keeps((pod) => controllerOf(pod)?.uid)) ? pods : undefined
}

/** Checks a write of a Job: it counts nothing that has not happened. */
export function* wrongCounts(job: Job, cluster: History): Iterable<string> {
  const { succeeded = 0, failed = 0, completedIndexes = '', failedIndexes = '' } = job.status ?? {}
  const pods = podsOf(job, cluster)
  yield* differences({
    completedIndexes: [completedIndexes, textOf(indexesIn(completedIndexes))],
    failedIndexes: [failedIndexes, textOf(indexesIn(failedIndexes))],
  })
  if (!pods) return
  const successes = pods.filter(({ last }) => hasSucceeded(last))
  const waitsForEnd = cluster.lifeOf(job).versions.every(({ spec }) => spec?.podReplacementPolicy === 'Failed')
  const mayFailEarly = !waitsForEnd || conditionIs(job.status?.conditions, 'FailureTarget', 'True')
  const mayHaveFailed = (pod: Pod): boolean =>
    isTracked(pod) && (hasFailed(pod) || (mayFailEarly && isTerminating(pod) && !hasSucceeded(pod)))
  const failures = pods.filter(({ versions }) => versions.some(mayHaveFailed))
  const hasUsedUp = (index: number): boolean => {
    const own = failures.filter(({ first }) => Number(indexOf(first)) === index)
    return own.length > (job.spec?.backoffLimitPerIndex ?? 0) || own.some(({ last }) => actionFor(job, last) === 'FailIndex')
  }
  yield* unless({
    [`counts ${succeeded} successes, but has had ${successes.length}`]: succeeded <= successes.length,
    [`counts ${failed} failures, but has had ${failures.length}`]: failed <= failures.length,
    'lists an index as completed that has not succeeded': indexesIn(completedIndexes).every((one) => indexesOf(successes).includes(one)),
    'lists an index as failed that has retries left': indexesIn(failedIndexes).every(hasUsedUp),
  })
}

/** Checks a Job's new pod. */
export function* wrongRetry(pod: Pod, job: Job, cluster: History): Iterable<string> {
  const all = podsOf(job, cluster)
  if (!all || !cluster.isCalm(job) || !cluster.lifeOf(job).keeps(({ spec }) => spec?.completions)) return
  const limit = job.spec?.backoffLimitPerIndex
  const earlier = all.filter(({ first }) => first !== pod && (limit === undefined || indexOf(first) === indexOf(pod)))
  // The back-off of a pod whose containers have not run counts from an earlier time.
  const hasExited = ({ status }: Pod): unknown => status?.containerStatuses?.every(({ state }) => state?.terminated?.finishedAt)
  const failures = earlier.filter((life) => hasEndedByItself(life) && hasFailed(life.last) && hasExited(life.last))
  // So does that of a pod which a deadline ends while a container waits for its restart.
  const hasRestarted = ({ last }: Life<Pod>): boolean => statusesOf(last).some(({ restartCount }) => restartCount > 0)
  const sinceMs = failures.filter((life) => !hasRestarted(life)).map((life) => cluster.timeMs - life.firstMs(hasFailed))
  const isEarly = sinceMs.some((ms) => ms > lagMsMax && ms < backOffMsMin) && !earlier.some(({ last }) => hasSucceeded(last))
  const counted = failures.filter(({ last }) => actionFor(job, last) !== 'Ignore').length
  yield* unless({
    'replaces a failed pod before the end of the back-off': !isEarly || !cluster.hasTrueClocks,
    'retries an index that has no retries left':
      limit === undefined || counted <= limit || !earlier.every((life) => isActive(life.last) || hasEndedByItself(life)),
  })
}

function* uncounted(job: Job, pods: readonly Life<Pod>[]): Iterable<string> {
  const { succeeded = 0, failed = 0, completedIndexes, uncountedTerminatedPods = {} } = job.status ?? {}
  const ended = pods.filter(hasEndedByItself)
  const successes = ended.filter(({ last }) => hasSucceeded(last))
  const failures = ended.filter(({ last }) => hasFailed(last) && actionFor(job, last) !== 'Ignore')
  const isListed = (index: number): boolean => indexesIn(completedIndexes).includes(index)
  yield* unless({
    'has not counted a success':
      job.spec?.completionMode === 'Indexed' ? indexesOf(successes).every(isListed) : succeeded >= successes.length,
    'has not counted a failure': failed >= failures.length || job.spec?.backoffLimitPerIndex !== undefined,
    'keeps uncounted pods': Object.values(uncountedTerminatedPods).flat().length === 0,
    'goes on after a pod has matched FailJob': isFinished(job) || !failures.some(({ last }) => actionFor(job, last) === 'FailJob'),
  })
}

function* outcome(job: Job, cluster: History): Iterable<string> {
  const { conditions, succeeded = 0, failed = 0, failedIndexes, startTime, completionTime, ready, terminating } = job.status ?? {}
  const isComplete = conditionIs(conditions, 'Complete', 'True')
  const { reason = '', lastTransitionTime = '' } = findCondition(conditions, isComplete ? 'SuccessCriteriaMet' : 'FailureTarget') ?? {}
  const pods = cluster.createdBy<Pod>(job, 'Pod').flatMap(({ versions }) => versions)
  const restarts = pods.some((pod) => statusesOf(pod).some(({ restartCount }) => restartCount > 0))
  const isJustified = ({ spec }: Job): unknown =>
    ({
      CompletionsReached: isComplete && succeeded >= (spec?.completions ?? 1),
      SuccessPolicy: isComplete && meetsSuccessPolicy(job),
      BackoffLimitExceeded: failed > (spec?.backoffLimit ?? 6) || (restarts && spec?.template.spec?.restartPolicy === 'OnFailure'),
      DeadlineExceeded:
        spec?.activeDeadlineSeconds !== undefined &&
        Date.parse(lastTransitionTime) - Date.parse(startTime ?? '') >= 1000 * Number(spec.activeDeadlineSeconds),
      PodFailurePolicy: pods.some((pod) => actionFor(job, pod) === 'FailJob'),
      FailedIndexes: failedIndexes && indexesIn(failedIndexes).length + succeeded >= (spec?.completions ?? 0),
      MaxFailedIndexesExceeded: indexesIn(failedIndexes).length > (spec?.maxFailedIndexes ?? Number.POSITIVE_INFINITY),
    })[reason]
  const life = cluster.lifeOf(job)
  const isExact = podsOf(job, cluster) && life.keeps(({ spec }) => [spec?.completions, spec?.suspend])
  if (isExact && !life.versions.some(isJustified)) yield `has finished for the reason ${reason}, which its pods do not justify`
  if (job.spec?.ttlSecondsAfterFinished !== undefined) yield 'has finished, and outlives its ttlSecondsAfterFinished'
  yield* differences({
    'the reason of its end': [findCondition(conditions, isComplete ? 'Complete' : 'Failed')?.reason, reason],
    'having a completionTime': [completionTime !== undefined, isComplete],
    'status.active': [job.status?.active, 0],
    'status.ready': [ready, 0],
    'status.terminating': [terminating, 0],
  })
}

function* job(owner: Job, cluster: History): Iterable<string> {
  const { spec, status } = owner
  if (!spec) return
  const history = podsOf(owner, cluster)
  if (history && cluster.isCalm(owner) && cluster.lifeOf(owner).keeps((one) => one.spec?.completions)) yield* uncounted(owner, history)
  if (isFinished(owner)) return yield* outcome(owner, cluster)
  const pods = controlledBy<Pod>(owner, 'Pod', cluster)
  const active = pods.filter(isActive)
  yield* differences({
    'status.active': [status?.active, active.length],
    'status.ready': [status?.ready, active.filter(isReady).length],
    'status.terminating': [status?.terminating, pods.filter((pod) => isTerminating(pod) && !isPodTerminal(pod)).length],
    Suspended: [conditionIs(status?.conditions, 'Suspended', 'True'), spec.suspend],
  })
  if (!spec.suspend && !status?.startTime) yield 'has no startTime'
  const { succeeded = 0, failed = 0 } = status ?? {}
  const { parallelism = 1, completions, backoffLimit = 6, activeDeadlineSeconds, maxFailedIndexes = Number.POSITIVE_INFINITY } = spec
  const failedIndexes = indexesIn(status?.failedIndexes).length
  const remaining = completions === undefined ? (succeeded > 0 ? 0 : parallelism) : completions - succeeded - failedIndexes
  const isDone = ((completions === undefined ? succeeded > 0 : remaining <= 0) && active.length === 0) || meetsSuccessPolicy(owner)
  const isLost = failed > backoffLimit || failedIndexes > maxFailedIndexes || (activeDeadlineSeconds !== undefined && !spec.suspend)
  if (isDone || isLost) yield 'should have finished'
  else if (spec.suspend) yield* differences({ 'the number of active pods': [active.length, 0] })
  else if (remaining > 0 && !mayBeRefused(owner, spec.template.spec, cluster))
    yield* differences({ 'the number of active pods': [active.length, Math.min(parallelism, remaining)] })
}

/** Checks a CronJob's new Job. The schedules are yearly, and have the form `0 0 DAY MONTH *`. */
export function* wrongStart(started: Job, owner: Life<CronJob>, cluster: History): Iterable<string> {
  const { name, annotations, creationTimestamp = '' } = started.metadata
  const at = new Date(annotations?.['batch.kubernetes.io/cronjob-scheduled-timestamp'] ?? 0)
  const ageMs = Date.parse(creationTimestamp) - at.getTime()
  const schedule = [at.getUTCMinutes(), at.getUTCHours(), at.getUTCDate(), at.getUTCMonth() + 1, '*'].join(' ')
  const versions = owner.since(cluster.isCalm(owner.last) ? cluster.timeMs - lagMsMax : 0)
  const runs = ({ uid }: { readonly uid?: string | undefined }): boolean => {
    const other = cluster.byUid<Job>(uid ?? '')
    return other !== undefined && controllerOf(other) !== undefined && !isFinished(other) && !isTerminating(other)
  }
  const allows = ({ spec, status }: CronJob): boolean =>
    spec?.schedule === schedule && !spec.suspend && (spec.concurrencyPolicy === 'Allow' || !status?.active?.some(runs))
  yield* differences({ 'its name': [name, `${owner.last.metadata.name}-${at.getTime() / 60_000}`] })
  yield* unless({
    'is not for the most recent time of a schedule': ageMs >= 0 && ageMs < yearMs,
    "starts against its CronJob's schedule, suspension or concurrencyPolicy": versions.some(allows),
  })
}

function* cronJob(owner: CronJob, cluster: History): Iterable<string> {
  const { metadata, spec, status } = owner
  const jobs = controlledBy<Job>(owner, 'batch/Job', cluster)
  const ended = (status?.active ?? []).filter(({ uid = '' }) => {
    const started = cluster.byUid<Job>(uid)
    return !started || (jobs.includes(started) && isFinished(started))
  })
  yield* differences({ 'the list of ended Jobs in status.active': [ended.map(({ name }) => name), []] })
  for (const [type, limit = 0] of Object.entries({ Complete: spec?.successfulJobsHistoryLimit, Failed: spec?.failedJobsHistoryLimit })) {
    const kept = jobs.filter((one) => !isTerminating(one) && conditionIs(one.status?.conditions, type, 'True')).length
    if (kept > limit) yield `keeps ${kept} Jobs that are ${type}, but its limit is ${limit}`
  }
  if (jobs.some((one) => (one.status?.completionTime ?? '') > (status?.lastSuccessfulTime ?? ''))) yield 'has an old lastSuccessfulTime'
  const life = cluster.lifeOf(owner)
  const [, , day = '', month = ''] = spec?.schedule.split(' ') ?? []
  const dueMs = Date.UTC(new Date(metadata.creationTimestamp ?? 0).getUTCFullYear() - 1, Number(month) - 1, Number(day))
  const isBehind = Date.parse(status?.lastScheduleTime ?? '') < dueMs
  const isHeld = spec?.suspend || spec?.startingDeadlineSeconds !== undefined || status?.active?.length
  // As upstream, a new schedule is not applied to the past until the next reconcile, and a Job of the same name prevents a start.
  const isRescheduled = life.versions.at(-2)?.spec?.schedule !== spec?.schedule || !cluster.isCalm(owner)
  const hasRival = cluster
    .lives<Job>('batch/Job')
    .some(({ last }) => last.metadata.name.startsWith(`${metadata.name}-`) && controllerOf(last)?.uid !== metadata.uid)
  if (isBehind && !isHeld && !isRescheduled && !hasRival && !mayBeRefused(owner, undefined, cluster))
    yield 'has not made up for a missed start'
}

export const jobRules: Rules = { 'batch/Job': job, 'batch/CronJob': cronJob }
