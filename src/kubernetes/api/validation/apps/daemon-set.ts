/** Validates DaemonSets. */
import type { Gates } from '../../gates/history.js'
import { validateLabelSelector } from '../../meta/labels.js'
import type { DaemonSet, DaemonSetSpec, DaemonSetUpdateStrategy, RollingUpdateDaemonSet } from '../../types/apps-v1.js'
import { nonNegative, selectorValue, validateKubeFinalizers } from '../checks.js'
import { validatePodTemplateSpec } from '../core/pod-spec.js'
import { type FieldError, type FieldPath, field, invalid, notSupported, required } from '../field-path.js'
import { intOrPercentValue, validateAtMost100Percent, validateIntOrPercent } from '../int-or-percent.js'
import { isEmptySelector, queryOf, validateTemplateMatches } from '../selectors.js'
import { validateCollisionCount, validateImmutableSelector, validateLongRunningTemplate } from './replica-set.js'

export const validateDaemonSet = (object: DaemonSet, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateSpec(object.spec, undefined, field('spec'), gates),
]

export const validateDaemonSetUpdate = (object: DaemonSet, old: DaemonSet, _warn: unknown, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateImmutableSelector(object, old),
  ...validateSpec(object.spec, old.spec, field('spec'), gates),
]

function validateSpec(spec: DaemonSetSpec | undefined, old: DaemonSetSpec | undefined, path: FieldPath, gates: Gates): FieldError[] {
  const { selector, template, minReadySeconds, updateStrategy, revisionHistoryLimit } = spec ?? { selector: undefined }
  const at = path.child('template')
  const query = queryOf(selector)
  return [
    ...validateLabelSelector(selector, path.child('selector')),
    ...(query === undefined ? [] : validateTemplateMatches(query, template, at)),
    ...(selector && isEmptySelector(selector)
      ? [invalid(path.child('selector'), selectorValue(selector), 'empty selector is invalid for daemonset')]
      : []),
    ...validatePodTemplateSpec(template, at, old?.template, gates),
    ...validateLongRunningTemplate(template, at, 'DaemonSet'),
    ...nonNegative(minReadySeconds, path.child('minReadySeconds')),
    ...validateStrategy(updateStrategy ?? {}, path.child('updateStrategy')),
    ...nonNegative(revisionHistoryLimit, path.child('revisionHistoryLimit')),
  ]
}

function validateStrategy({ type = '', rollingUpdate }: DaemonSetUpdateStrategy, path: FieldPath): FieldError[] {
  if (type === 'OnDelete') return []
  if (type === 'RollingUpdate')
    return rollingUpdate ? validateRollingUpdate(rollingUpdate, path.child('rollingUpdate')) : [required(path.child('rollingUpdate'))]
  const { maxUnavailable, maxSurge } = rollingUpdate ?? {}
  const reported = rollingUpdate ? { MaxUnavailable: maxUnavailable ?? 0, MaxSurge: maxSurge ?? 0 } : null
  return [notSupported(path, { Type: type, RollingUpdate: reported }, ['RollingUpdate', 'OnDelete'])]
}

/** Exactly one of maxUnavailable and maxSurge must be non-zero. */
function validateRollingUpdate({ maxUnavailable, maxSurge }: RollingUpdateDaemonSet, path: FieldPath): FieldError[] {
  const unavailablePath = path.child('maxUnavailable')
  const surgePath = path.child('maxSurge')
  const hasUnavailable = intOrPercentValue(maxUnavailable) !== 0
  const hasSurge = intOrPercentValue(maxSurge) !== 0
  const errors = [
    ...validateIntOrPercent(maxUnavailable, unavailablePath),
    ...validateIntOrPercent(maxSurge, surgePath),
    ...validateAtMost100Percent(maxUnavailable, unavailablePath),
    ...validateAtMost100Percent(maxSurge, surgePath),
  ]
  if (hasUnavailable && hasSurge) errors.push(invalid(surgePath, maxSurge, 'may not be set when maxUnavailable is non-zero'))
  if (!hasUnavailable && !hasSurge) errors.push(required(unavailablePath, 'cannot be 0 when maxSurge is 0'))
  return errors
}

const counts = [
  'currentNumberScheduled',
  'numberMisscheduled',
  'desiredNumberScheduled',
  'numberReady',
  'observedGeneration',
  'updatedNumberScheduled',
  'numberAvailable',
  'numberUnavailable',
  'collisionCount',
] as const

export function validateDaemonSetStatusUpdate(object: DaemonSet, old: DaemonSet): FieldError[] {
  const { status } = object
  return [
    ...validateKubeFinalizers(object.metadata),
    ...counts.flatMap((name) => nonNegative(status?.[name], field('status').child(name))),
    ...validateCollisionCount(object, old),
  ]
}
