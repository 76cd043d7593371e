/** Validates Deployments. */
import type { Gates } from '../../gates/history.js'
import type { Deployment, DeploymentSpec, DeploymentStrategy, RollingUpdateDeployment } from '../../types/apps-v1.js'
import { nonNegative, validateKubeFinalizers } from '../checks.js'
import { type FieldError, type FieldPath, field, forbiddenField, invalid, notSupported, required } from '../field-path.js'
import { intOrPercentValue, validateAtMost100Percent, validateIntOrPercent } from '../int-or-percent.js'
import { validateWorkloadSelector } from '../selectors.js'
import { validateCollisionCount, validateImmutableSelector, validateSelectedTemplate } from './replica-set.js'

export const validateDeployment = (object: Deployment, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateSpec(object.spec, undefined, field('spec'), gates),
]

export const validateDeploymentUpdate = (object: Deployment, old: Deployment, _warn: unknown, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateSpec(object.spec, old.spec, field('spec'), gates),
  ...validateImmutableSelector(object, old),
]

function validateSpec(spec: DeploymentSpec | undefined, old: DeploymentSpec | undefined, path: FieldPath, gates: Gates): FieldError[] {
  const {
    replicas,
    selector,
    template,
    strategy,
    minReadySeconds = 0,
    revisionHistoryLimit,
    progressDeadlineSeconds: deadline,
  } = spec ?? { selector: undefined }
  return [
    ...nonNegative(replicas, path.child('replicas')),
    ...validateWorkloadSelector(selector, path.child('selector'), 'empty selector is invalid for deployment'),
    ...validateSelectedTemplate(selector, template, path, old?.template, gates),
    ...validateDeploymentStrategy(strategy ?? {}, path.child('strategy')),
    ...nonNegative(minReadySeconds, path.child('minReadySeconds')),
    ...nonNegative(revisionHistoryLimit, path.child('revisionHistoryLimit')),
    ...nonNegative(deadline, path.child('progressDeadlineSeconds')),
    ...(deadline !== undefined && deadline <= minReadySeconds
      ? [invalid(path.child('progressDeadlineSeconds'), deadline, 'must be greater than minReadySeconds')]
      : []),
  ]
}

function validateDeploymentStrategy({ type = '', rollingUpdate }: DeploymentStrategy, path: FieldPath): FieldError[] {
  const at = path.child('rollingUpdate')
  if (type === 'Recreate') return rollingUpdate ? [forbiddenField(at, "may not be specified when strategy `type` is 'Recreate'")] : []
  if (type === 'RollingUpdate')
    return rollingUpdate ? validateRollingUpdate(rollingUpdate, at) : [required(at, 'this should be defaulted and never be nil')]
  const { maxUnavailable, maxSurge } = rollingUpdate ?? {}
  const reported = rollingUpdate ? { MaxUnavailable: maxUnavailable ?? 0, MaxSurge: maxSurge ?? 0 } : null
  return [notSupported(path, { Type: type, RollingUpdate: reported }, ['Recreate', 'RollingUpdate'])]
}

function validateRollingUpdate({ maxUnavailable, maxSurge }: RollingUpdateDeployment, path: FieldPath): FieldError[] {
  const at = path.child('maxUnavailable')
  return [
    ...validateIntOrPercent(maxUnavailable, at),
    ...validateIntOrPercent(maxSurge, path.child('maxSurge')),
    ...(intOrPercentValue(maxUnavailable) === 0 && intOrPercentValue(maxSurge) === 0
      ? [invalid(at, maxUnavailable ?? 0, 'may not be 0 when `maxSurge` is 0')]
      : []),
    ...validateAtMost100Percent(maxUnavailable, at),
  ]
}

export function validateDeploymentStatusUpdate(object: Deployment, old: Deployment): FieldError[] {
  const status: Readonly<Record<string, unknown>> = { ...object.status }
  const path = field('status')
  const countOf = (name: string): number => Number(status[name] ?? 0)
  const counts = [
    'observedGeneration',
    'replicas',
    'updatedReplicas',
    'readyReplicas',
    'availableReplicas',
    'unavailableReplicas',
    'terminatingReplicas',
    'collisionCount',
  ]
  return [
    ...validateKubeFinalizers(object.metadata),
    ...counts.flatMap((name) => nonNegative(countOf(name), path.child(name))),
    ...['updatedReplicas', 'readyReplicas', 'availableReplicas']
      .filter((name) => countOf(name) > countOf('replicas'))
      .map((name) => invalid(path.child(name), countOf(name), 'cannot be greater than status.replicas')),
    ...(countOf('availableReplicas') > countOf('readyReplicas')
      ? [invalid(path.child('availableReplicas'), countOf('availableReplicas'), 'cannot be greater than readyReplicas')]
      : []),
    ...validateCollisionCount(object, old),
  ]
}
