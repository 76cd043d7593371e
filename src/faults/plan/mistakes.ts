/**
 * Refuses the mistakes in a plan or fault that a user wrote: durations without a unit, and empty fields. The parser accepts both, because
 * it also reads printed plans, whose durations are milliseconds, and the chaos objects that earlier releases stored.
 */
import { isRecord } from '../../base/records.js'
import { refusePlan } from './plan-reader.js'

/** The durations whose names do not end in Ms. */
const durationFields: readonly string[] = [
  ...['duration', 'settle', 'stableFor', 'observe', 'at', 'for', 'every', 'hold', 'timeout'],
  ...['deadline', 'delay', 'latency', 'jitter', 'timeOffset'],
]

/** The parts of a fault without which it affects more pods or requests, or lasts longer. */
const limitingFields: readonly string[] = [
  ...['pods', 'nodes', 'labelSelectors', 'expressionSelectors', 'annotationSelectors', 'fieldSelectors', 'nodeSelectors'],
  ...['podPhaseSelectors', 'role', 'mode', 'containerNames', 'target', 'externalTargets', 'patterns', 'duration', 'deadline'],
  ...['path', 'method', 'methods', 'port', 'code', 'percent', 'request_headers', 'response_headers'],
]

/** Their keys are the user's, and an empty string is a value. */
export const userMaps = /^((label|annotation|field|node)Selectors|pods|queries|(request_|response_)?headers)$/

export interface Field {
  readonly path: string
  readonly name: string
  readonly value: unknown
  readonly parent: Readonly<Record<string, unknown>>
}

/** Every field at any depth, except inside the user's own maps and objects. */
export function* fieldsIn(value: unknown, path: string): Generator<Field> {
  if (Array.isArray(value)) for (const [i, item] of value.entries()) yield* fieldsIn(item, `${path}[${i}]`)
  if (!isRecord(value)) return
  for (const [name, inner] of Object.entries(value)) {
    if (inner === undefined || name === 'equals' || name === 'manifests') continue
    const field = { path: path ? `${path}.${name}` : name, name, value: inner, parent: value }
    yield field
    if (!userMaps.test(name)) yield* fieldsIn(inner, field.path)
  }
}

/** Throws code 'InvalidPlan', as the other checks here do. */
export function checkWrittenPlan(plan: unknown): void {
  if (!isRecord(plan)) return
  const { steps, ...rest } = plan
  checkWrittenFields(Array.isArray(steps) ? rest : plan, '')
  for (const [i, step] of (Array.isArray(steps) ? steps : []).entries()) {
    if (!isRecord(step)) continue
    const { fault, ...timing } = step
    checkWrittenFields(timing, `steps[${i}]`)
    if (!isPrintedStep(step)) checkWrittenFault(fault, `steps[${i}].fault`)
  }
}

export function checkWrittenFault(fault: unknown, path = 'fault'): void {
  checkWrittenFields(fault, path)
  for (const field of fieldsIn(fault, path)) {
    const { name, value, parent } = field
    if (isEmpty(value) && (isLimiting(name) || name === 'namespaces')) refuseEmptyLimit(field)
    const isSample = parent === fault || 'selector' in parent
    const mode = parent['mode'] ?? 'all'
    if (name === 'value' && value !== '' && isSample && (mode === 'all' || mode === 'one'))
      refusePlan(field.path, `has no effect with mode ${mode}. Set mode to fixed, fixed-percent or random-max-percent, or remove the field`)
  }
}

function checkWrittenFields(value: unknown, path: string): void {
  for (const field of fieldsIn(value, path)) {
    const { name, parent } = field
    if (field.value === null) refusePlan(field.path, 'has no value. Give it one, or remove the field')
    if (durationFields.includes(name) && parent[`${name}Ms`] !== undefined) refusePlan(field.path, `cannot be combined with ${name}Ms`)
    checkUnit(field)
  }
}

export function checkUnit({ path, name, value }: Field): void {
  if (durationFields.includes(name) && typeof value === 'number' && value !== 0 && Number.isFinite(value))
    refusePlan(path, `is ${value}, which has no unit. Write ${value}s for seconds, or ${value}ms for milliseconds`)
}

export const isLimiting = (name: string): boolean => limitingFields.includes(name)

export const isEmpty = (value: unknown): boolean =>
  value === null || value === '' || (typeof value === 'object' && Object.keys(value).length === 0)

export function refuseEmptyLimit({ path }: Field): never {
  return refusePlan(path, 'is empty, so it would not limit the fault. Give it a value, or remove the field')
}

/** formatPlan() gives every step these two fields, and a written step has `at` instead. */
const isPrintedStep = ({ name, atMs }: Readonly<Record<string, unknown>>): boolean => typeof name === 'string' && typeof atMs === 'number'

/** Whether the plan has the fields that formatPlan() always prints, in place of `duration` and `settle`. */
export const isPrintedPlan = (plan: unknown): boolean =>
  isRecord(plan) && typeof plan['durationMs'] === 'number' && typeof plan['settleMs'] === 'number'
