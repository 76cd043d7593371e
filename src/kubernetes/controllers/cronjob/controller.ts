/**
 * The CronJob controller (pkg/controller/cronjob) creates a Job at each scheduled time. The Job's name contains the scheduled minute, so a
 * crash or a lost response cannot start the same run twice.
 */

import { assert, rethrowInvariant } from '../../../base/assert.js'
import { messageOf } from '../../../base/errors.js'
import { cloneJson } from '../../../base/records.js'
import { parseSchedule, type Schedule } from '../../api/meta/cron.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import { formatTime, parseTime } from '../../api/meta/time.js'
import type { CronJob, CronJobStatus, Job } from '../../api/types/batch-v1.js'
import type { ObjectReference } from '../../api/types/core-v1.js'
import { scheduleError } from '../../api/validation/batch/cron-schedule.js'
import { isTimeZone } from '../../api/validation/batch/time-zone.js'
import { dueTo, versionOf } from '../../client/causes.js'
import { referenceTo } from '../../client/events.js'
import type { Informer } from '../../client/informer.js'
import { cronJobs as cronJobsResource, jobs as jobsResource, keyOf } from '../../client/resources.js'
import { isAlreadyExists, isNamespaceTerminating, isNotFound } from '../../client/status-error.js'
import { type Controller, type ControllerKit, enqueueSelf, type ReconcileResult } from '../framework/controller.js'
import { claimIndexes, dependentHandler, namespaceIndexes } from '../framework/dependent-handler.js'
import { createDependent, deleteDependent } from '../framework/dependents.js'
import { finishedCondition } from '../framework/jobs.js'
import { controllerOf, controllerReference } from '../framework/ownership.js'
import { cronJobDefinition } from './definition.js'
import { mostRecentSchedule, nextStartMs } from './schedule.js'
import { zonedTime } from './zoned-time.js'

const scheduleFields = ['spec.schedule', 'spec.timeZone', 'spec.suspend']

interface Caches {
  readonly cronJobs: Informer<CronJob>
  readonly jobs: Informer<Job>
}

export const cronJobController: Controller = {
  name: cronJobDefinition.name,
  start(kit) {
    const caches: Caches = {
      cronJobs: kit.watch(cronJobsResource, { indexes: namespaceIndexes }),
      jobs: kit.watch(jobsResource, {
        indexes: claimIndexes,
        // Only a Job's metadata and status are read.
        trim: (job) => {
          delete job.spec
        },
      }),
    }
    const self = enqueueSelf<CronJob>(kit.queue)
    caches.cronJobs.addHandler({
      ...self,
      update(old, cronJob) {
        const scheduleChanged = old.spec?.schedule !== cronJob.spec?.schedule || old.spec?.timeZone !== cronJob.spec?.timeZone
        const schedule = scheduleChanged ? scheduleOf(cronJob) : undefined
        // After a schedule change, wait for the next scheduled time instead of catching up on past ones.
        if (schedule) kit.queue.addAfter(keyOf(cronJob), nextStartMs(cronJob, schedule, kit.now()) ?? 0)
        else self.update(old, cronJob)
      },
    })
    caches.jobs.addHandler(
      dependentHandler({ owners: caches.cronJobs, selectorOf: () => undefined, enqueue: (owner) => kit.queue.add(keyOf(owner)) }),
    )
    return (key, kit) => reconcile(kit, caches, key)
  },
}

function scheduleOf({ spec }: CronJob): Schedule | undefined {
  const { schedule = '', timeZone } = spec ?? {}
  return scheduleError(schedule) === undefined && isTimeZone(timeZone ?? '') ? parseSchedule(schedule, timeZone || 'UTC') : undefined
}

/** The state of one reconcile. `active` and the times become the CronJob's new status. */
interface SyncState {
  /** Replaced when a scheduled time has come, to name that as the cause. */
  kit: ControllerKit
  readonly caches: Caches
  readonly cronJob: CronJob
  active: ObjectReference[]
  lastScheduleTime: string | undefined
  lastSuccessfulTime: string | undefined
}

async function reconcile(kit: ControllerKit, caches: Caches, key: string): Promise<ReconcileResult | undefined> {
  const cronJob = caches.cronJobs.cache.get(key)
  if (!cronJob) {
    kit.writes.forget(key)
    return undefined
  }
  const { active = [], lastScheduleTime, lastSuccessfulTime } = cronJob.status ?? {}
  const sync: SyncState = { kit, caches, cronJob, active: [...active], lastScheduleTime, lastSuccessfulTime }
  const jobs = caches.jobs.cache.byIndex('claim', cronJob.metadata.uid ?? '')
  await cleanupFinishedJobs(sync, jobs)
  try {
    syncActiveJobs(sync, jobs)
    return await startScheduledJob(sync)
  } finally {
    await updateStatus(sync)
  }
}

/** Deletes finished Jobs beyond the history limits, oldest first. */
async function cleanupFinishedJobs(sync: SyncState, jobs: readonly Job[]): Promise<void> {
  const { successfulJobsHistoryLimit, failedJobsHistoryLimit } = sync.cronJob.spec ?? {}
  const started = ({ status, metadata }: Job) => `${status?.startTime ?? '~'}/${metadata.name}`
  for (const [type, limit] of [
    ['Complete', successfulJobsHistoryLimit],
    ['Failed', failedJobsHistoryLimit],
  ] as const) {
    if (limit === undefined) continue
    const finished = jobs.filter((job) => !job.metadata.deletionTimestamp && finishedCondition(job)?.type === type)
    const sorted = finished.sort((a, b) => (started(a) < started(b) ? -1 : 1))
    for (const job of sorted.slice(0, Math.max(0, sorted.length - limit))) await deleteJob(sync, job)
  }
}

async function deleteJob(sync: SyncState, job: Job): Promise<boolean> {
  const { kit, caches, cronJob } = sync
  try {
    await deleteDependent(kit, keyOf(cronJob), caches.jobs, job, { propagationPolicy: 'Background' })
  } catch (error) {
    rethrowInvariant(error)
    kit.events.event(cronJob, 'Warning', 'FailedDelete', `Deleted job: ${messageOf(error)}`)
    return false
  }
  sync.active = sync.active.filter(({ uid }) => uid !== job.metadata.uid)
  kit.events.event(cronJob, 'Normal', 'SuccessfulDelete', `Deleted job ${job.metadata.name}`)
  return true
}

/** Removes finished and missing Jobs from the active list, updates lastSuccessfulTime, and warns about unexpected Jobs. */
function syncActiveJobs(sync: SyncState, jobs: readonly Job[]): void {
  const { kit, cronJob } = sync
  const known = new Set(sync.active.map(({ uid }) => uid))
  const ended = new Set<string | undefined>()
  for (const job of jobs) {
    const { uid, name } = job.metadata
    const isKnown = known.has(uid)
    const end = finishedCondition(job)
    if (!end) {
      if (!isKnown && !job.metadata.deletionTimestamp)
        kit.events.event(cronJob, 'Warning', 'UnexpectedJob', `Saw a job that the controller did not create or forgot: ${name}`)
      continue
    }
    if (isKnown) {
      ended.add(uid)
      kit.events.event(cronJob, 'Normal', 'SawCompletedJob', `Saw completed job: ${name}, condition: ${end.type}`)
    }
    const completed = end.type === 'Complete' ? job.status?.completionTime : undefined
    if (completed && (parseTime(completed) ?? 0) > (parseTime(sync.lastSuccessfulTime) ?? 0)) sync.lastSuccessfulTime = completed
  }
  const existing = new Set(jobs.map(({ metadata }) => metadata.uid))
  for (const { uid, name } of sync.active)
    if (!existing.has(uid)) kit.events.event(cronJob, 'Normal', 'MissingJob', `Active job went missing: ${name}`)
  sync.active = sync.active.filter(({ uid }) => existing.has(uid) && !ended.has(uid))
  const running = new Set(jobs.filter((job) => !finishedCondition(job)).map(({ metadata }) => metadata.uid))
  assert(
    sync.active.every(({ uid }) => running.has(uid)),
    'only Jobs that run stay active',
  )
}

async function startScheduledJob(sync: SyncState): Promise<ReconcileResult | undefined> {
  const { kit, cronJob } = sync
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
  let due: ReturnType<typeof mostRecentSchedule>
  try {
    due = mostRecentSchedule(cronJob, schedule, now)
  } catch (error) {
    rethrowInvariant(error)
    return warn('InvalidSchedule', `invalid schedule: ${text} : ${messageOf(error)}`)
  }
  // A reset takes lastScheduleTime back, but not the clock. The times in between were not missed.
  const at = due.at !== undefined && due.at > kit.context.resets.lastAt ? due.at : undefined
  if (due.isManyMissed && at === due.at)
    warn('TooManyMissedTimes', 'too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew')
  assert(at === undefined || at <= now, 'no Job starts before its time')
  if (at !== undefined) {
    const isLate = startingDeadlineSeconds !== undefined && at + Number(startingDeadlineSeconds) * 1000 < now
    if (isLate) warn('MissSchedule', `Missed scheduled time to start a job: ${new Date(at).toUTCString().replace('GMT', '+0000')}`)
    else await start(sync, at)
  }
  const requeueAfterMs = nextStartMs({ ...cronJob, status: { ...cronJob.status, lastScheduleTime: sync.lastScheduleTime } }, schedule, now)
  return requeueAfterMs === undefined ? undefined : { requeueAfterMs: requeueAfterMs }
}

/** Creates the Job for a scheduled time, subject to the concurrency policy. */
async function start(sync: SyncState, at: number): Promise<void> {
  const { caches, cronJob } = sync
  const job = jobFor(cronJob, at)
  const { name, namespace = '' } = job.metadata
  if (sync.active.some((one) => one.name === name) || parseTime(sync.lastScheduleTime) === at) return
  const policy = cronJob.spec?.concurrencyPolicy
  if (policy === 'Forbid' && sync.active.length > 0) {
    const why = 'Not starting job because prior execution is running and concurrency policy is Forbid'
    sync.kit.events.event(cronJob, 'Normal', 'JobAlreadyActive', why)
    return
  }
  const kit = dueTo(sync.kit, versionOf(cronJobsResource, cronJob), scheduleFields, 'its scheduled time had come')
  sync.kit = kit
  if (policy === 'Replace')
    for (const { name: before = '' } of sync.active) {
      const running = caches.jobs.cache.get(`${namespace}/${before}`)
      if (running && !(await deleteJob(sync, running))) throw new Error(`could not replace job ${namespace}/${before}`)
    }
  assert(!cronJob.spec?.suspend && !cronJob.metadata.deletionTimestamp, 'a suspended or deleted CronJob starts no Job')
  assert(policy !== 'Forbid' || sync.active.length === 0, 'the policy Forbid allows one Job at a time')
  let created: Job
  try {
    created = await createDependent(kit, keyOf(cronJob), caches.jobs, job)
    kit.events.event(cronJob, 'Normal', 'SuccessfulCreate', `Created job ${name}`)
  } catch (error) {
    if (!isAlreadyExists(error)) {
      if (!isNamespaceTerminating(error)) kit.events.event(cronJob, 'Warning', 'FailedCreate', `Error creating job: ${messageOf(error)}`)
      throw error
    }
    // Either this controller created the Job before a crash, or an unrelated Job has the same name.
    created = await kit.client.get(jobsResource, name, { namespace })
    kit.writes.wrote(keyOf(cronJob), caches.jobs, created)
    if (controllerOf(created)?.uid !== cronJob.metadata.uid || sync.active.some(({ uid }) => uid === created.metadata.uid)) return
  }
  if (!finishedCondition(created)) sync.active.push(referenceTo(created))
  sync.lastScheduleTime = formatTime(at)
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
    ...(jobSpec ? { spec: cloneJson(jobSpec) } : {}),
  }
}

async function updateStatus({ kit, caches, cronJob, active, lastScheduleTime, lastSuccessfulTime }: SyncState): Promise<void> {
  const status: CronJobStatus = { active, lastScheduleTime, lastSuccessfulTime }
  if (semanticallyEqual(cronJob.status, status)) return
  try {
    const updated = await kit.client.updateStatus(cronJobsResource, { ...cronJob, status })
    kit.writes.wrote(keyOf(cronJob), caches.cronJobs, updated)
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
}
