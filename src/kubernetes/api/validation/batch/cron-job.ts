/** Validates CronJobs. */
import type { Gates } from '../../gates/history.js'
import type { CronJob, CronJobSpec, JobSpec, JobTemplateSpec } from '../../types/batch-v1.js'
import { nonNegative, requiredOneOf, selectorValue, validateKubeFinalizers } from '../checks.js'
import { type FieldError, type FieldPath, field, invalid, notSupported, required } from '../field-path.js'
import { byteLength } from '../names.js'
import { scheduleError } from './cron-schedule.js'
import { validateJobSpec } from './job-spec.js'
import { isTimeZone } from './time-zone.js'

/** The controller appends 11 characters to form a Job's name, which is limited to 63. */
const nameBytesMax = 52
const specOf = (object: CronJob): Partial<CronJobSpec> => object.spec ?? {}

export function validateCronJob(object: CronJob, gates: Gates): FieldError[] {
  const name = object.metadata.name ?? ''
  return [
    ...validateKubeFinalizers(object.metadata),
    ...validateSpec(specOf(object), undefined, field('spec'), gates),
    ...(byteLength(name) > nameBytesMax
      ? [invalid(field('metadata', 'name'), name, `must be no more than ${nameBytesMax} characters`)]
      : []),
  ]
}

export const validateCronJobUpdate = (object: CronJob, old: CronJob, _warn: unknown, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateSpec(specOf(object), specOf(old), field('spec'), gates),
]

function validateSpec(spec: Partial<CronJobSpec>, old: Partial<CronJobSpec> | undefined, path: FieldPath, gates: Gates): FieldError[] {
  return [
    ...validateSchedule(spec, old, path.child('schedule')),
    ...nonNegative(spec.startingDeadlineSeconds, path.child('startingDeadlineSeconds')),
    ...(old && old.timeZone === spec.timeZone ? [] : validateTimeZone(spec.timeZone, path.child('timeZone'))),
    ...requiredOneOf(spec.concurrencyPolicy, path.child('concurrencyPolicy'), ['Allow', 'Forbid', 'Replace']),
    ...validateTemplate(spec.jobTemplate, old?.jobTemplate, path.child('jobTemplate', 'spec'), gates),
    ...nonNegative(spec.successfulJobsHistoryLimit, path.child('successfulJobsHistoryLimit')),
    ...nonNegative(spec.failedJobsHistoryLimit, path.child('failedJobsHistoryLimit')),
  ]
}

function validateSchedule(
  { schedule: text = '', timeZone: zone }: Partial<CronJobSpec>,
  old: Partial<CronJobSpec> | undefined,
  path: FieldPath,
): FieldError[] {
  if (text === '') return [required(path)]
  const message = scheduleError(text)
  const errors = message === undefined ? [] : [invalid(path, text, message)]
  if (!text.includes('TZ')) return errors
  if (!old?.schedule?.includes('TZ'))
    return [...errors, invalid(path, text, 'cannot use TZ or CRON_TZ in schedule, use timeZone field instead')]
  return zone === undefined ? errors : [...errors, invalid(path, text, 'cannot use both timeZone field and TZ or CRON_TZ in schedule')]
}

function validateTimeZone(name: string | undefined, path: FieldPath): FieldError[] {
  if (name === undefined) return []
  if (name === '') return [invalid(path, name, 'timeZone must be nil or non-empty string')]
  const unknown = invalid(path, name, `unknown time zone ${name}`)
  if (name.split('/').some((part) => part === '.' || part === '..' || part.startsWith('-') || !/^[A-Za-z.\-_0-9+]{1,14}$/.test(part)))
    return [unknown]
  return [
    ...(name.toLowerCase() === 'local'
      ? [invalid(path, name, 'timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones')]
      : []),
    ...(isTimeZone(name) ? [] : [unknown]),
  ]
}

const emptyJob: JobSpec = { template: {} }

function validateTemplate(
  spec: JobTemplateSpec | undefined,
  old: JobTemplateSpec | undefined,
  path: FieldPath,
  gates: Gates,
): FieldError[] {
  const job = spec?.spec ?? emptyJob
  return [
    ...validateJobSpec(job, path, old?.spec?.template, gates),
    ...(job.selector ? [invalid(path.child('selector'), selectorValue(job.selector), '`selector` will be auto-generated')] : []),
    ...(job.manualSelector ? [notSupported(path.child('manualSelector'), true, ['nil', 'false'])] : []),
  ]
}
