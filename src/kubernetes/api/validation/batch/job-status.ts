/** Validates a Job's status: the states allowed for running and finished Jobs, and the transitions that cannot be undone. */
import { minorOf } from '../../../../base/kubernetes-version.js'
import { type Gates, isGateOn } from '../../gates/history.js'
import { conditionIs } from '../../meta/conditions.js'
import { parseTime } from '../../meta/time.js'
import type { Job, JobStatus } from '../../types/batch-v1.js'
import { each, nonNegative, same, validateKubeFinalizers } from '../checks.js'
import { duplicate, type FieldError, type FieldPath, field, invalid, invalidWithoutValue, required } from '../field-path.js'
import { commonIndex, IndexError, indexCount } from './indexes.js'

const path = field('status')
const isTrue = ({ conditions }: JobStatus, type: string): boolean =>
  (conditions ?? []).some((item) => item.type === type && item.status === 'True')
const statusError = (name: string, message: string): FieldError => invalidWithoutValue(path.child(name), message)

export function validateJobStatusUpdate(job: Job, old: Job, _warn: unknown, gates: Gates): FieldError[] {
  const status = job.status ?? {}
  const previous = old.status ?? {}
  // Most rules came with external controllers, whose writes the built-in controller must be able to rely on.
  const isStrict = isGateOn('JobManagedBy', gates)
  return [
    ...validateKubeFinalizers(job.metadata),
    ...validateCounts(status),
    ...(isStrict ? [...validateCompletion(job, previous), ...validateIndexes(job, old)] : []),
    ...validateSuccessCriteria(job),
    ...(isStrict ? validateTransitions(job, previous, gates) : []),
    ...validateCriteriaTransition(status, previous),
  ]
}

function validateCounts(status: JobStatus): FieldError[] {
  const uids = new Set<string>()
  const uid = (value: string, at: FieldPath): FieldError[] => {
    if (value === '') return [invalid(at, value, 'must not be empty')]
    if (uids.has(value)) return [duplicate(at, value)]
    uids.add(value)
    return []
  }
  const { uncountedTerminatedPods: uncounted } = status
  return [
    ...(['active', 'succeeded', 'failed', 'ready', 'terminating'] as const).flatMap((name) => nonNegative(status[name], path.child(name))),
    ...each(uncounted?.succeeded, path.child('uncountedTerminatedPods', 'succeeded'), uid),
    ...each(uncounted?.failed, path.child('uncountedTerminatedPods', 'failed'), uid),
  ]
}

/**
 * Checks the conditions and counts of a finished Job. A rule applies only if this update changes a field that it involves, so that a status
 * that a change of the spec has made invalid can still be written.
 */
function validateCompletion({ spec, status = {} }: Job, previous: JobStatus): FieldError[] {
  const complete = isTrue(status, 'Complete')
  const failed = isTrue(status, 'Failed')
  const isFinished = complete || failed
  const justFinished = isFinished && !(isTrue(previous, 'Complete') || isTrue(previous, 'Failed'))
  const { completionTime: ended, startTime: started, active = 0, terminating = 0, ready = 0, uncountedTerminatedPods: uncounted } = status
  const flipped = (...types: string[]): boolean => types.some((type) => isTrue(status, type) !== isTrue(previous, type))
  const changed = (...names: (keyof JobStatus)[]): boolean => names.some((name) => !same(status[name], previous[name]))
  const activeChanged = active !== (previous.active ?? 0)
  const completionChanged = flipped('Complete') || changed('completionTime')
  const errors: FieldError[] = []
  const conditions = (message: string): number => errors.push(statusError('conditions', message))
  const wrong = (name: keyof JobStatus, value: unknown, message: string): number => errors.push(invalid(path.child(name), value, message))

  if (complete && failed && flipped('Complete', 'Failed')) conditions('cannot set Complete=True and Failed=true conditions')
  if (complete && isTrue(status, 'FailureTarget') && flipped('Complete', 'FailureTarget'))
    conditions('cannot set Complete=True and FailureTarget=true conditions')
  if (ended !== undefined && !complete && completionChanged)
    wrong('completionTime', ended, 'cannot set completionTime when there is no Complete=True condition')
  if (ended === undefined && complete && completionChanged)
    errors.push(required(path.child('completionTime'), 'completionTime is required for Complete jobs'))
  if (started && ended && (parseTime(ended) ?? 0) < (parseTime(started) ?? 0) && changed('startTime', 'completionTime'))
    wrong('completionTime', ended, 'must be equal to or after `startTime`')
  if (failed && !isTrue(status, 'FailureTarget') && (flipped('Failed') || changed('failedIndexes')))
    conditions('cannot set Failed=True condition without the FailureTarget=true condition')
  if (complete && !isTrue(status, 'SuccessCriteriaMet') && flipped('Complete', 'SuccessCriteriaMet'))
    conditions('cannot set Complete=True condition without the SuccessCriteriaMet=true condition')
  if (isFinished && active > 0 && (justFinished || activeChanged)) wrong('active', active, 'active>0 is invalid for finished job')
  // A suspended Job that needs no completions finishes without having started.
  if (isFinished && started === undefined && (justFinished || changed('startTime')) && !(spec?.suspend && spec.completions === 0))
    errors.push(required(path.child('startTime'), 'startTime is required for finished job'))
  if (isFinished && (uncounted?.failed?.length || uncounted?.succeeded?.length) && (justFinished || changed('uncountedTerminatedPods')))
    wrong(
      'uncountedTerminatedPods',
      { Succeeded: uncounted.succeeded ?? null, Failed: uncounted.failed ?? null },
      'must be empty for finished job',
    )
  if (isFinished && terminating > 0 && (justFinished || changed('terminating')))
    wrong('terminating', terminating, 'terminating>0 is invalid for finished job')
  if (ready > active && (changed('ready') || activeChanged)) wrong('ready', ready, 'cannot set more ready pods than active')
  return errors
}

function validateIndexes({ spec, status = {} }: Job, { status: previous = {} }: Job): FieldError[] {
  const { completedIndexes: completed = '', failedIndexes: failed } = status
  const errors: FieldError[] = []
  const completedChanged = completed !== (previous.completedIndexes ?? '')
  const failedChanged = failed !== previous.failedIndexes
  if (!completedChanged && !failedChanged) return errors
  const completions = spec?.completions
  const list = (name: 'completedIndexes' | 'failedIndexes', text: string): void => {
    try {
      if (completions !== undefined) indexCount(text, completions)
    } catch (error) {
      if (!(error instanceof IndexError)) throw error
      errors.push(invalid(path.child(name), text, `error parsing ${name}: ${error.message}`))
    }
  }
  if (completedChanged) list('completedIndexes', completed)
  if (failedChanged && spec?.backoffLimitPerIndex !== undefined && failed !== undefined) list('failedIndexes', failed)
  if (completedChanged && completed !== '' && spec?.completionMode !== 'Indexed')
    errors.push(
      invalid(path.child('completedIndexes'), completed, 'cannot set non-empty completedIndexes when non-indexed completion mode'),
    )
  if (failed === undefined) return errors
  const at = path.child('failedIndexes')
  if (failedChanged && spec?.backoffLimitPerIndex === undefined)
    errors.push(invalid(at, failed, 'cannot set non-null failedIndexes when backoffLimitPerIndex is null'))
  const common = completions === undefined ? undefined : commonIndex(completed, failed, completions)
  return common === undefined ? errors : [...errors, invalid(at, failed, `failedIndexes and completedIndexes overlap at index: ${common}`)]
}

function validateSuccessCriteria({ spec, status = {} }: Job): FieldError[] {
  const met = isTrue(status, 'SuccessCriteriaMet')
  const errors: FieldError[] = []
  if (met && isTrue(status, 'Failed'))
    errors.push(statusError('conditions', 'cannot set SuccessCriteriaMet=True and Failed=true conditions'))
  if (met && isTrue(status, 'FailureTarget'))
    errors.push(statusError('conditions', 'cannot set SuccessCriteriaMet=True and FailureTarget=true conditions'))
  if (spec?.successPolicy && !met && isTrue(status, 'Complete'))
    errors.push(statusError('conditions', 'cannot set Complete=True for Job with SuccessPolicy unless SuccessCriteriaMet=True'))
  return errors
}

/** Terminal conditions, counters and timestamps cannot be reverted. */
function validateTransitions({ spec, status = {} }: Job, previous: JobStatus, gates: Gates): FieldError[] {
  const errors = ['Failed', 'Complete', 'FailureTarget']
    .filter((type) => isTrue(previous, type) && !isTrue(status, type))
    .map((type) => statusError('conditions', `cannot disable the terminal ${type}=True condition`))
  // Such a Job can be scaled down past indexes that have succeeded.
  const isElastic = spec?.completionMode === 'Indexed' && spec.completions === spec.parallelism
  for (const name of isElastic ? (['failed'] as const) : (['failed', 'succeeded'] as const))
    if ((status[name] ?? 0) < (previous[name] ?? 0))
      errors.push(invalid(path.child(name), status[name] ?? 0, `cannot decrease the ${name} counter`))
  const { completionTime: ended, startTime: started } = status
  if (ended !== undefined && previous.completionTime !== undefined && ended !== previous.completionTime)
    errors.push(invalid(path.child('completionTime'), ended, 'field is immutable'))
  const isResuming = isTrue(previous, 'Suspended') && conditionIs(status.conditions, 'Suspended', 'False')
  if (previous.startTime !== undefined && previous.startTime !== started && !spec?.suspend && !isResuming)
    errors.push(
      minorOf(gates.kubernetesVersion) < 36
        ? required(path.child('startTime'), 'startTime cannot be removed for unsuspended job')
        : invalid(path.child('startTime'), started ?? null, 'field is immutable for unsuspended job once set'),
    )
  return errors
}

function validateCriteriaTransition(status: JobStatus, previous: JobStatus): FieldError[] {
  const errors: FieldError[] = []
  const met = isTrue(status, 'SuccessCriteriaMet')
  const had = isTrue(previous, 'SuccessCriteriaMet')
  if (had && !met) errors.push(statusError('conditions', 'cannot disable the SuccessCriteriaMet=True condition'))
  if (isTrue(previous, 'Complete') && !had && met)
    errors.push(statusError('conditions', 'cannot set SuccessCriteriaMet=True for Job already has Complete=true conditions'))
  return errors
}
