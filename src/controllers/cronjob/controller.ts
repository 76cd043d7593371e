/**
 * The CronJob controller (pkg/controller/cronjob): a Job at each time of the schedule. A Job's name holds its minute, so that no
 * start is made twice, whatever is lost in between.
 */

import { parseSchedule, type Schedule } from '../../api/meta/cron.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import type { CronJob, CronJobStatus, Job } from '../../api/types/batch-v1.js'
import type { ObjectReference } from '../../api/types/core-v1.js'
import { isTimeZone, scheduleError } from '../../api/validation/batch/cron-schedule.js'
import { messageOf } from '../../base/errors.js'
import { referenceTo } from '../../client/events.js'
import type { Informer } from '../../client/informer.js'
import { cronJobs as cronJobsResource, jobs as jobsResource, keyOf } from '../../client/resources.js'
import { isAlreadyExists, isNamespaceTerminating, isNotFound } from '../../client/status-error.js'
import { formatTime, parseTime } from '../../client/time.js'
import { type Controller, type ControllerKit, enqueueSelf, type Settled } from '../framework/controller.js'
import { claimIndexes, dependentHandler, namespaceIndexes } from '../framework/dependent-handler.js'
import { createDependent, deleteDependent } from '../framework/dependents.js'
import { finishedCondition } from '../framework/jobs.js'
import { controllerOf, controllerReference } from '../framework/ownership.js'
import { dueStart, nextStartMs } from './due.js'
import { zonedTime } from './zoned-time.js'

interface Caches {
  readonly cronJobs: Informer<CronJob>
  readonly jobs: Informer<Job>
}

export const cronJobController: Controller = {
  name: 'cronjob-controller',
  start(kit) {
    const caches: Caches = {
      cronJobs: kit.watch(cronJobsResource, { indexes: namespaceIndexes }),
      jobs: kit.watch(jobsResource, {
        indexes: claimIndexes,
        // Only how they fare is of interest, not what they run.
        trim: (job) => {
          delete job.spec
        },
      }),
    }
    const self = enqueueSelf<CronJob>(kit.queue)
    caches.cronJobs.addHandler({
      ...self,
      update(old, cronJob) {
        const isMoved = old.spec?.schedule !== cronJob.spec?.schedule || old.spec?.timeZone !== cronJob.spec?.timeZone
        const schedule = isMoved ? scheduleOf(cronJob) : undefined
        // What a new schedule would have asked for in the past is not made up for.
        if (schedule) kit.queue.addAfter(keyOf(cronJob), nextStartMs(cronJob, schedule, kit.now()) ?? 0)
        else self.update(old, cronJob)
      },
    })
    caches.jobs.addHandler(
      dependentHandler({ owners: caches.cronJobs, selectorOf: () => undefined, enqueue: (owner) => kit.queue.add(keyOf(owner)) }),
    )
    return (key) => reconcile(kit, caches, key)
  },
}

function scheduleOf({ spec }: CronJob): Schedule | undefined {
  const { schedule = '', timeZone } = spec ?? {}
  return scheduleError(schedule) === undefined && isTimeZone(timeZone ?? '') ? parseSchedule(schedule, timeZone || 'UTC') : undefined
}

/** A CronJob at work: its status as it is going to be. */
interface Shift {
  readonly kit: ControllerKit
  readonly caches: Caches
  readonly cronJob: CronJob
  active: ObjectReference[]
  lastScheduleTime: string | undefined
  lastSuccessfulTime: string | undefined
}

async function reconcile(kit: ControllerKit, caches: Caches, key: string): Promise<Settled | undefined> {
  const cronJob = caches.cronJobs.cache.get(key)
  if (!cronJob) {
    kit.writes.forget(key)
    return undefined
  }
  const { active = [], lastScheduleTime, lastSuccessfulTime } = cronJob.status ?? {}
  const shift: Shift = { kit, caches, cronJob, active: [...active], lastScheduleTime, lastSuccessfulTime }
  const jobs = caches.jobs.cache.byIndex('claim', cronJob.metadata.uid ?? '')
  await removeOld(shift, jobs)
  try {
    noteJobs(shift, jobs)
    return await startDue(shift)
  } finally {
    await report(shift)
  }
}

/** Deletes finished Jobs beyond the limits, the oldest first. */
async function removeOld(shift: Shift, jobs: readonly Job[]): Promise<void> {
  const { successfulJobsHistoryLimit, failedJobsHistoryLimit } = shift.cronJob.spec ?? {}
  const started = ({ status, metadata }: Job) => `${status?.startTime ?? '~'}/${metadata.name}`
  for (const [type, limit] of [
    ['Complete', successfulJobsHistoryLimit],
    ['Failed', failedJobsHistoryLimit],
  ] as const) {
    if (limit === undefined) continue
    const finished = jobs.filter((job) => !job.metadata.deletionTimestamp && finishedCondition(job)?.type === type)
    const sorted = finished.sort((a, b) => (started(a) < started(b) ? -1 : 1))
    for (const job of sorted.slice(0, Math.max(0, sorted.length - limit))) await remove(shift, job)
  }
}

async function remove(shift: Shift, job: Job): Promise<boolean> {
  const { kit, caches, cronJob } = shift
  try {
    await deleteDependent(kit, keyOf(cronJob), caches.jobs, job, { propagationPolicy: 'Background' })
  } catch (error) {
    kit.events.event(cronJob, 'Warning', 'FailedDelete', `Deleted job: ${messageOf(error)}`)
    return false
  }
  shift.active = shift.active.filter(({ uid }) => uid !== job.metadata.uid)
  kit.events.event(cronJob, 'Normal', 'SuccessfulDelete', `Deleted job ${job.metadata.name}`)
  return true
}

/** Brings the status' account of Jobs up to date: who has finished, who is missing, who came from nowhere. */
function noteJobs(shift: Shift, jobs: readonly Job[]): void {
  const { kit, cronJob } = shift
  for (const job of jobs) {
    const { uid, name } = job.metadata
    const isKnown = shift.active.some((one) => one.uid === uid)
    const end = finishedCondition(job)
    if (!end) {
      if (!isKnown && !job.metadata.deletionTimestamp)
        kit.events.event(cronJob, 'Warning', 'UnexpectedJob', `Saw a job that the controller did not create or forgot: ${name}`)
      continue
    }
    if (isKnown) {
      shift.active = shift.active.filter((one) => one.uid !== uid)
      kit.events.event(cronJob, 'Normal', 'SawCompletedJob', `Saw completed job: ${name}, condition: ${end.type}`)
    }
    const completed = end.type === 'Complete' ? job.status?.completionTime : undefined
    if (completed && (parseTime(completed) ?? 0) > (parseTime(shift.lastSuccessfulTime) ?? 0)) shift.lastSuccessfulTime = completed
  }
  for (const { uid, name } of shift.active)
    if (!jobs.some(({ metadata }) => metadata.uid === uid)) {
      shift.active = shift.active.filter((one) => one.uid !== uid)
      kit.events.event(cronJob, 'Normal', 'MissingJob', `Active job went missing: ${name}`)
    }
}

async function startDue(shift: Shift): Promise<Settled | undefined> {
  const { kit, cronJob } = shift
  const { schedule: text = '', timeZone, suspend, startingDeadlineSeconds } = cronJob.spec ?? {}
  const warn = (reason: string, message: string): undefined => void kit.events.event(cronJob, 'Warning', reason, message)
  if (cronJob.metadata.deletionTimestamp) return undefined
  if (timeZone && !isTimeZone(timeZone))
    return warn('UnknownTimeZone', `invalid timeZone: ${JSON.stringify(timeZone)}: unknown time zone ${timeZone}`)
  if (suspend) return undefined
  if (text.includes('TZ'))
    warn(
      'UnsupportedSchedule',
      `CRON_TZ or TZ used in schedule ${JSON.stringify(text)} is not officially supported, see https://kubernetes.io/docs/concepts/workloads/controllers/cron-jobs/ for more details`,
    )
  const schedule = scheduleOf(cronJob)
  if (!schedule) return warn('UnparseableSchedule', `unparseable schedule: ${JSON.stringify(text)} : ${scheduleError(text)}`)
  const now = kit.now()
  let due: ReturnType<typeof dueStart>
  try {
    due = dueStart(cronJob, schedule, now)
  } catch (error) {
    return warn('InvalidSchedule', `invalid schedule: ${text} : ${messageOf(error)}`)
  }
  if (due.isManyMissed)
    warn('TooManyMissedTimes', 'too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew')
  const { at } = due
  if (at !== undefined) {
    const isLate = startingDeadlineSeconds !== undefined && at + Number(startingDeadlineSeconds) * 1000 < now
    if (isLate) warn('MissSchedule', `Missed scheduled time to start a job: ${new Date(at).toUTCString().replace('GMT', '+0000')}`)
    else await start(shift, at)
  }
  const again = nextStartMs({ ...cronJob, status: { ...cronJob.status, lastScheduleTime: shift.lastScheduleTime } }, schedule, now)
  return again === undefined ? undefined : { againAfterMs: again }
}

/** Makes the Job of a time, as far as the concurrency policy lets it. */
async function start(shift: Shift, at: number): Promise<void> {
  const { kit, caches, cronJob } = shift
  const job = jobFor(cronJob, at)
  const { name, namespace = '' } = job.metadata
  if (shift.active.some((one) => one.name === name) || parseTime(shift.lastScheduleTime) === at) return
  const policy = cronJob.spec?.concurrencyPolicy
  if (policy === 'Forbid' && shift.active.length > 0) {
    const why = 'Not starting job because prior execution is running and concurrency policy is Forbid'
    kit.events.event(cronJob, 'Normal', 'JobAlreadyActive', why)
    return
  }
  if (policy === 'Replace')
    for (const { name: before = '' } of shift.active) {
      const running = caches.jobs.cache.get(`${namespace}/${before}`)
      if (running && !(await remove(shift, running))) throw new Error(`could not replace job ${namespace}/${before}`)
    }
  let made: Job
  try {
    made = await createDependent(kit, keyOf(cronJob), caches.jobs, job)
    kit.events.event(cronJob, 'Normal', 'SuccessfulCreate', `Created job ${name}`)
  } catch (error) {
    if (!isAlreadyExists(error)) {
      if (!isNamespaceTerminating(error)) kit.events.event(cronJob, 'Warning', 'FailedCreate', `Error creating job: ${messageOf(error)}`)
      throw error
    }
    // Ours from before a crash, or a stranger that has the name.
    made = await kit.client.get(jobsResource, name, { namespace })
    kit.writes.wrote(keyOf(cronJob), caches.jobs, made)
    if (controllerOf(made)?.uid !== cronJob.metadata.uid || shift.active.some(({ uid }) => uid === made.metadata.uid)) return
  }
  if (!finishedCondition(made)) shift.active.push(referenceTo(made))
  shift.lastScheduleTime = formatTime(at)
}

function jobFor(cronJob: CronJob, at: number): Job {
  const { metadata, spec } = cronJob
  const { metadata: template, spec: jobSpec } = spec?.jobTemplate ?? {}
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name: `${metadata.name}-${Math.floor(at / 60_000)}`,
      ...(metadata.namespace ? { namespace: metadata.namespace } : {}),
      ...(template?.labels ? { labels: template.labels } : {}),
      annotations: { ...template?.annotations, 'batch.kubernetes.io/cronjob-scheduled-timestamp': zonedTime(at, spec?.timeZone) },
      ownerReferences: [controllerReference(cronJob)],
    },
    ...(jobSpec ? { spec: structuredClone(jobSpec) } : {}),
  }
}

async function report({ kit, caches, cronJob, active, lastScheduleTime, lastSuccessfulTime }: Shift): Promise<void> {
  const status: CronJobStatus = { active, lastScheduleTime, lastSuccessfulTime }
  if (semanticallyEqual(cronJob.status, status)) return
  try {
    const updated = await kit.client.updateStatus(cronJobsResource, { ...cronJob, status })
    kit.writes.wrote(keyOf(cronJob), caches.cronJobs, updated)
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
}
