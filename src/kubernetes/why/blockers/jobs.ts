/** Why a Job does not finish, and why a CronJob does not start one. */

import { parseSchedule } from '../../api/meta/cron.js'
import { formatTime, parseTime } from '../../api/meta/time.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { CronJob, Job, JobCondition } from '../../api/types/batch-v1.js'
import type { Pod } from '../../api/types/core-v1.js'
import { scheduleError } from '../../api/validation/batch/cron-schedule.js'
import { isTimeZone } from '../../api/validation/batch/time-zone.js'
import { type Work, workOf } from '../work.js'
import {
  core,
  type Finding,
  followAll,
  type Inquiry,
  isActive,
  isOverdue,
  lastEvent,
  named,
  owned,
  type Rule,
  routine,
  withDetail,
} from './inquiry.js'
import { kubeletWork } from './nodes.js'
import { failureRule } from './pods.js'
import { lastRefusal, refused } from './refusals.js'

const jobType = { group: 'batch', kind: 'Job' }
const jobWork = workOf('job-controller', 'Pod')
const cronWork: Work[] = [{ component: 'cronjob-controller', kinds: ['Job'], due: 'time' }]

const msOf = (time = ''): number => parseTime(time) ?? 0

const endOf = ({ status }: Job): JobCondition | undefined =>
  status?.conditions?.find(({ type, status }) => status === 'True' && (type === 'Complete' || type === 'Failed'))

export const jobRule: Rule<Job> = async (inquiry, job, object) => {
  const { suspend, parallelism, managedBy = 'kubernetes.io/job-controller' } = job.spec ?? {}
  if (endOf(job)) return []
  if (suspend)
    return [{ object, reason: 'Suspended', message: 'is suspended', setIn: 'spec.suspend', awaits: job.status?.active ? jobWork : [] }]
  if (parallelism === 0) return [{ object, reason: 'ScaledToZero', message: 'has parallelism 0', setIn: 'spec.parallelism' }]
  if (managedBy !== 'kubernetes.io/job-controller') {
    const stuck = !job.status?.startTime && isOverdue(inquiry, job.metadata.creationTimestamp)
    return [{ object, reason: 'ManagedElsewhere', message: `is left to the controller ${managedBy} by spec.managedBy`, stuck }]
  }
  const pods = await owned<Pod>(inquiry, core('Pod'), job)
  const found = await lastRefusal(inquiry, job, object, jobWork)
  const blockers: Finding[] = []
  for (const pod of pods.filter((one) => !isPodTerminal(one))) blockers.push(...(await unfinished(inquiry, pod)))
  const awaits = pods.filter(isActive).length === job.status?.active ? [] : jobWork
  if (blockers.length > 0)
    return [...(lacksPods(job) ? found : []), { object, reason: 'Incomplete', message: 'waits for its pods', blockers, awaits }]
  if (found.length > 0) return found
  const message = `has ${job.status?.active ?? 0} active, ${job.status?.succeeded ?? 0} succeeded and ${job.status?.failed ?? 0} failed pods on record`
  const failures = await lastFailure(inquiry, pods)
  const backoff = failures.length > 0 ? '. It waits longer after each failure before it starts another pod' : ''
  return [{ object, reason: 'Incomplete', message: message + backoff, blockers: failures, awaits: jobWork }]
}

const lacksPods = ({ spec, status }: Job): boolean =>
  (status?.active ?? 0) < Math.min(spec?.parallelism ?? 1, (spec?.completions ?? Number.POSITIVE_INFINITY) - (status?.succeeded ?? 0))

async function unfinished(inquiry: Inquiry, pod: Pod): Promise<Finding[]> {
  const waits = await inquiry.follow(core('Pod'), pod)
  const message = `has been running since ${pod.status?.startTime}`
  return waits.length > 0 ? waits : [{ object: named(core('Pod'), pod), reason: 'Running', message, awaits: kubeletWork(pod) }]
}

const newest = <T extends Pod | Job>(objects: readonly T[]): T | undefined =>
  objects.toSorted((a, b) => msOf(a.metadata.creationTimestamp) - msOf(b.metadata.creationTimestamp)).at(-1)

async function lastFailure(inquiry: Inquiry, pods: readonly Pod[]): Promise<Finding[]> {
  const pod = newest(pods)
  return pod ? failureRule(inquiry, pod, named(core('Pod'), pod)) : []
}

export const finishedJobRule: Rule<Job> = async (inquiry, job, object) => {
  const end = endOf(job)
  const ttl = job.spec?.ttlSecondsAfterFinished
  if (end && ttl !== undefined && msOf(end.lastTransitionTime) + ttl * 1000 <= inquiry.nowMs) {
    const awaits: Work[] = [{ component: 'ttl-after-finished-controller', kinds: [], due: 'time' }]
    return [{ object, reason: 'NotDeleted', message: 'is past its ttlSecondsAfterFinished, and has not been deleted yet', awaits }]
  }
  if (end?.type !== 'Failed') return []
  const failed = (await owned<Pod>(inquiry, core('Pod'), job)).filter(({ status }) => status?.phase === 'Failed')
  const message = withDetail(`has failed and starts no more pods (${end.reason})`, end.message)
  return [{ object, reason: 'Failed', message, stuck: true, blockers: await lastFailure(inquiry, failed) }]
}

export const cronJobRule: Rule<CronJob> = async (inquiry, cronJob, object) => {
  const { suspend, schedule, concurrencyPolicy } = cronJob.spec ?? {}
  if (suspend) return [{ object, reason: 'Suspended', message: 'is suspended', setIn: 'spec.suspend' }]
  const dueMs = nextRunMs(cronJob)
  if (dueMs === undefined)
    return [
      { object, reason: 'NeverDue', message: `has the schedule "${schedule}", which never comes`, stuck: true, setIn: 'spec.schedule' },
    ]
  const jobs = await owned<Job>(inquiry, jobType, cronJob)
  const blockers = await followAll(
    inquiry,
    jobType,
    jobs.filter((job) => !endOf(job)),
  )
  if (concurrencyPolicy === 'Forbid' && (blockers.length > 0 || (jobs.length === 0 && cronJob.status?.active?.length))) {
    const message = 'starts no Job while one is active, because its concurrencyPolicy is Forbid'
    return [
      {
        object,
        reason: 'ConcurrencyForbidden',
        message,
        stuck: isOverdue(inquiry, formatTime(dueMs)),
        blockers,
        awaits: jobs.length > 0 ? [] : cronWork,
      },
    ]
  }
  const last = newest(jobs)
  if (last && endOf(last)?.type === 'Failed') blockers.push(...(await finishedJobRule(inquiry, last, named(jobType, last))))
  const found = blockers.length > 0 ? [{ object, reason: 'Incomplete', message: 'has Jobs that have not succeeded', blockers }] : []
  if (dueMs > inquiry.nowMs) return [...found, routine(object, `may miss its run at ${formatTime(dueMs)}`, cronWork)]
  return [await missedRun(inquiry, cronJob, dueMs), ...found]
}

function nextRunMs({ metadata, spec, status }: CronJob): number | undefined {
  const { schedule = '', timeZone } = spec ?? {}
  if (scheduleError(schedule) !== undefined || !isTimeZone(timeZone ?? '')) return undefined
  return parseSchedule(schedule, timeZone || 'UTC').next(msOf(status?.lastScheduleTime ?? metadata.creationTimestamp))
}

/**
 * Explains why the run that was due at `dueMs` has not started. Lateness alone does not make the CronJob stuck, because the controller does
 * not make up for earlier runs after the schedule has changed.
 */
async function missedRun(inquiry: Inquiry, cronJob: CronJob, dueMs: number): Promise<Finding> {
  const object = named({ ...jobType, kind: 'CronJob' }, cronJob)
  const event = await lastEvent(inquiry, cronJob, /^(Failed|Successful)Create$/)
  if (event?.type === 'Warning') return refused(inquiry, object, 'create a Job', event.message, cronWork)
  const deadline = cronJob.spec?.startingDeadlineSeconds
  const isSkipped = deadline !== undefined && dueMs + Number(deadline) * 1000 < inquiry.nowMs
  const message = `has not started its run of ${formatTime(dueMs)}${isSkipped ? `, and its startingDeadlineSeconds of ${deadline} have passed` : ''}`
  return { object, reason: 'RunMissed', message, awaits: cronWork }
}
