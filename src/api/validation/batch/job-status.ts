/** Validates a Job's status: the states allowed for running and finished Jobs, and the transitions that cannot be undone. */
import { type Gates, isGateOn } from '../../gates/history.js'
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
  const [status, previous] = [job.status ?? {}, old.status ?? {}]
  // Most rules came with external controllers, whose writes the built-in controller must be able to rely on.
  const isStrict = isGateOn('JobManagedBy', gates)
  return [
    ...validateKubeFinalizers(job.metadata),
    ...validateCounts(status),
    ...(isStrict ? [...validateCompletion(status, previous), ...validateIndexes(job, old)] : []),
    ...validateSuccessCriteria(job),
    ...(isStrict ? validateTransitions(job, previous) : []),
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

/** Checks the conditions and counts of a finished Job. Most rules apply only if this update changes the fields involved. */
function validateCompletion(status: JobStatus, previous: JobStatus): FieldError[] {
  const complete = isTrue(status, 'Complete')
  const failed = isTrue(status, 'Failed')
  const isFinished = complete || failed
  const { completionTime: ended, startTime: started, active = 0, terminating = 0, ready = 0, uncountedTerminatedPods: uncounted } = status
  const changed = !same(status.conditions, previous.conditions)
  const errors: FieldError[] = []
  const when = (wrong: boolean, error: () => FieldError): void => {
    if (wrong) errors.push(error())
  }
  const conditions = (message: string) => (): FieldError => statusError('conditions', message)
  when(complete && failed && changed, conditions('cannot set Complete=True and Failed=true conditions'))
  when(complete && isTrue(status, 'FailureTarget') && changed, conditions('cannot set Complete=True and FailureTarget=true conditions'))
  when(ended !== undefined && !complete && ended !== previous.completionTime, () =>
    invalid(path.child('completionTime'), ended, 'cannot set completionTime when there is no Complete=True condition'),
  )
  when(ended === undefined && complete && (changed || previous.completionTime !== undefined), () =>
    required(path.child('completionTime'), 'completionTime is required for Complete jobs'),
  )
  when(started !== undefined && ended !== undefined && (parseTime(ended) ?? 0) < (parseTime(started) ?? 0), () =>
    invalid(path.child('completionTime'), ended, 'completionTime cannot be set before startTime'),
  )
  when(
    failed && !isTrue(status, 'FailureTarget') && !isTrue(previous, 'Failed'),
    conditions('cannot set Failed=True condition without the FailureTarget=true condition'),
  )
  when(
    complete && !isTrue(status, 'SuccessCriteriaMet') && !isTrue(previous, 'Complete'),
    conditions('cannot set Complete=True condition without the SuccessCriteriaMet=true condition'),
  )
  const justFinished = isFinished && !(isTrue(previous, 'Complete') || isTrue(previous, 'Failed'))
  when(isFinished && active > 0 && (justFinished || active !== (previous.active ?? 0)), () =>
    invalid(path.child('active'), active, 'active>0 is invalid for finished job'),
  )
  when(isFinished && started === undefined && (justFinished || previous.startTime !== undefined), () =>
    required(path.child('startTime'), 'startTime is required for finished job'),
  )
  when(
    isFinished &&
      (uncounted?.failed?.length ?? 0) + (uncounted?.succeeded?.length ?? 0) > 0 &&
      (justFinished || !same(uncounted, previous.uncountedTerminatedPods)),
    () =>
      invalid(
        path.child('uncountedTerminatedPods'),
        { Succeeded: uncounted?.succeeded ?? null, Failed: uncounted?.failed ?? null },
        'uncountedTerminatedPods needs to be empty for finished job',
      ),
  )
  when(isFinished && terminating > 0 && (justFinished || terminating !== (previous.terminating ?? 0)), () =>
    invalid(path.child('terminating'), terminating, 'terminating>0 is invalid for finished job'),
  )
  when(ready > active && (ready !== (previous.ready ?? 0) || active !== (previous.active ?? 0)), () =>
    invalid(path.child('ready'), ready, 'cannot set more ready pods than active'),
  )
  return errors
}

function validateIndexes({ spec, status = {} }: Job, { status: previous = {} }: Job): FieldError[] {
  const { completedIndexes: completed = '', failedIndexes: failed } = status
  const errors: FieldError[] = []
  if (completed === (previous.completedIndexes ?? '') && failed === previous.failedIndexes) return errors
  const completions = spec?.completions
  const list = (name: 'completedIndexes' | 'failedIndexes', text: string): void => {
    try {
      if (completions !== undefined) indexCount(text, completions)
    } catch (error) {
      if (!(error instanceof IndexError)) throw error
      errors.push(invalid(path.child(name), text, `error parsing ${name}: ${error.message}`))
    }
  }
  list('completedIndexes', completed)
  if (spec?.backoffLimitPerIndex !== undefined && failed !== undefined) list('failedIndexes', failed)
  if (completed !== '' && spec?.completionMode !== 'Indexed')
    errors.push(
      invalid(path.child('completedIndexes'), completed, 'cannot set non-empty completedIndexes when non-indexed completion mode'),
    )
  if (failed === undefined) return errors
  const at = path.child('failedIndexes')
  if (spec?.backoffLimitPerIndex === undefined)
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
function validateTransitions({ spec, status = {} }: Job, previous: JobStatus): FieldError[] {
  const errors = ['Failed', 'Complete', 'FailureTarget']
    .filter((type) => isTrue(previous, type) && !isTrue(status, type))
    .map((type) => statusError('conditions', `cannot disable the terminal ${type}=True condition`))
  for (const name of ['failed', 'succeeded'] as const)
    if ((status[name] ?? 0) < (previous[name] ?? 0))
      errors.push(invalid(path.child(name), status[name] ?? 0, `cannot decrease the ${name} counter`))
  const { completionTime: ended, startTime: started } = status
  if (ended !== undefined && previous.completionTime !== undefined && ended !== previous.completionTime)
    errors.push(invalid(path.child('completionTime'), ended, 'completionTime cannot be mutated'))
  if (previous.startTime !== undefined && previous.startTime !== started && !spec?.suspend)
    errors.push(required(path.child('startTime'), 'startTime cannot be removed for unsuspended job'))
  return errors
}

function validateCriteriaTransition(status: JobStatus, previous: JobStatus): FieldError[] {
  const errors: FieldError[] = []
  const [met, had] = [isTrue(status, 'SuccessCriteriaMet'), isTrue(previous, 'SuccessCriteriaMet')]
  if (had && !met) errors.push(statusError('conditions', 'cannot disable the SuccessCriteriaMet=True condition'))
  if (isTrue(previous, 'Complete') && !had && met)
    errors.push(statusError('conditions', 'cannot set SuccessCriteriaMet=True for Job already has Complete=true conditions'))
  return errors
}
