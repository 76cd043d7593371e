/** Validates ReplicaSets. Other workload kinds reuse its selector and template checks. */
import type { Gates } from '../../gates/history.js'
import type { DaemonSet, Deployment, ReplicaSet, ReplicaSetSpec, StatefulSet } from '../../types/apps-v1.js'
import type { PodTemplateSpec } from '../../types/core-v1.js'
import { immutable, nonNegative, same, selectorValue, validateKubeFinalizers } from '../checks.js'
import { validatePodTemplateSpec } from '../core/pod-spec.js'
import { validateReplicaCounts } from '../core/replication-controller.js'
import { type FieldError, type FieldPath, field, forbiddenField, invalid, notSupported } from '../field-path.js'
import { queryOf, validateTemplateMatches, validateWorkloadSelector } from '../selectors.js'

type Workload = DaemonSet | Deployment | ReplicaSet

export const validateReplicaSet = (object: ReplicaSet, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateSpec(object.spec, undefined, field('spec'), gates),
]

export const validateReplicaSetUpdate = (object: ReplicaSet, old: ReplicaSet, _warn: unknown, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateSpec(object.spec, old.spec, field('spec'), gates),
  ...validateImmutableSelector(object, old),
]

export const validateReplicaSetStatusUpdate = (object: ReplicaSet): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateReplicaCounts({ ...object.status }, field('status')),
]

export function validateImmutableSelector(object: Workload, old: Workload): FieldError[] {
  const [current, previous] = [object, old].map((item) => item.spec?.selector)
  return same(current, previous)
    ? []
    : immutable(selectorValue(current) ?? null, selectorValue(previous) ?? null, field('spec', 'selector'))
}

function validateSpec(spec: ReplicaSetSpec | undefined, old: ReplicaSetSpec | undefined, path: FieldPath, gates: Gates): FieldError[] {
  const { replicas, minReadySeconds, selector, template } = spec ?? { selector: undefined }
  return [
    ...nonNegative(replicas, path.child('replicas')),
    ...nonNegative(minReadySeconds, path.child('minReadySeconds')),
    // Upstream's message says "deployment" here too.
    ...validateWorkloadSelector(selector, path.child('selector'), 'empty selector is invalid for deployment'),
    ...validateSelectedTemplate(selector, template, path, old?.template, gates),
  ]
}

/** Validates the template and its match with the selector. `path` is the path of the spec. */
export function validateSelectedTemplate(
  selector: ReplicaSetSpec['selector'] | undefined,
  template: PodTemplateSpec | undefined,
  path: FieldPath,
  old: PodTemplateSpec | undefined,
  gates: Gates,
): FieldError[] {
  const query = queryOf(selector)
  if (query === undefined) return [invalid(path.child('selector'), selectorValue(selector), 'invalid label selector')]
  const at = path.child('template')
  return [
    ...validateTemplateMatches(query, template, at),
    ...validatePodTemplateSpec(template, at, old, gates),
    ...validateLongRunningTemplate(template, at, 'ReplicaSet'),
  ]
}

/** The Pods of long-running workloads must have restartPolicy Always and no activeDeadlineSeconds. */
export function validateLongRunningTemplate(template: PodTemplateSpec | undefined, path: FieldPath, kind: string): FieldError[] {
  const { restartPolicy = '', activeDeadlineSeconds } = template?.spec ?? {}
  const at = path.child('spec')
  return [
    ...(restartPolicy === 'Always' ? [] : [notSupported(at.child('restartPolicy'), restartPolicy, ['Always'])]),
    ...(activeDeadlineSeconds === undefined
      ? []
      : [forbiddenField(at.child('activeDeadlineSeconds'), `activeDeadlineSeconds in ${kind} is not Supported`)]),
  ]
}

/** status.collisionCount must not decrease. */
export function validateCollisionCount<T extends DaemonSet | Deployment | StatefulSet>(object: T, old: T): FieldError[] {
  const [current, previous] = [object, old].map((item) => item.status?.collisionCount)
  if (previous === undefined || (current ?? -1) >= previous) return []
  return [invalid(field('status', 'collisionCount'), current ?? 0, 'cannot be decremented')]
}
