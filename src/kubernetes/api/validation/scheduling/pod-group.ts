/** Validates PodGroups. */
import type { PodGroup, PodGroupTemplateReference } from '../../types/scheduling-v1alpha2.js'
import { requiredString, same, validateKubeFinalizers } from '../checks.js'
import { validateConditions } from '../conditions.js'
import { type FieldError, type FieldPath, field, forbiddenField } from '../field-path.js'
import { isLongName, isShortName } from '../names.js'
import { validateClaimsCount, validateGroupClaimStatuses } from './group-claims.js'
import { validateGroupSpec } from './group-spec.js'
import { immutableField, validateUnion } from './scheduling-policy.js'

type GatedField = 'schedulingConstraints' | 'disruptionMode' | 'priorityClassName' | 'priority'

const path = field('spec')
const specOf = (object: PodGroup): Partial<PodGroup['spec']> => object.spec ?? {}

export function validatePodGroup(object: PodGroup): FieldError[] {
  const spec = specOf(object)
  const { podGroupTemplateRef } = spec
  return [
    ...validateKubeFinalizers(object.metadata),
    ...(podGroupTemplateRef ? referenceErrors(podGroupTemplateRef, path.child('podGroupTemplateRef')) : []),
    ...validateGroupSpec(spec, path),
  ]
}

/** The spec is immutable, except that a field of a disabled feature gate may be removed. */
export function validatePodGroupUpdate(object: PodGroup, old: PodGroup, isGateEnabled: (field: GatedField) => boolean): FieldError[] {
  const current = specOf(object)
  const previous = specOf(old)
  const changed = (name: keyof PodGroup['spec']): FieldError[] =>
    same(current[name], previous[name]) ? [] : [immutableField(path.child(name))]
  const gated = (name: GatedField): FieldError[] => {
    if (isGateEnabled(name)) return changed(name)
    return current[name] === undefined || same(current[name], previous[name]) ? [] : [forbiddenField(path.child(name))]
  }
  return [
    ...validateKubeFinalizers(object.metadata),
    ...changed('podGroupTemplateRef'),
    ...changed('schedulingPolicy'),
    ...gated('schedulingConstraints'),
    ...changed('resourceClaims'),
    ...validateClaimsCount(current.resourceClaims, path.child('resourceClaims')),
    ...gated('disruptionMode'),
    ...gated('priorityClassName'),
    ...gated('priority'),
  ]
}

export function validatePodGroupStatus(object: PodGroup): FieldError[] {
  const { spec, status } = object
  return [
    ...validateKubeFinalizers(object.metadata),
    ...validateConditions(status?.conditions, field('status', 'conditions')),
    ...validateGroupClaimStatuses(status?.resourceClaimStatuses, spec.resourceClaims, field('status', 'resourceClaimStatuses')),
  ]
}

function referenceErrors({ workload }: PodGroupTemplateReference, at: FieldPath): FieldError[] {
  if (!workload) return validateUnion({ workload }, at, ['workload'])
  const fieldPath = at.child('workload')
  return [
    ...requiredString(workload.workloadName, fieldPath.child('workloadName'), isLongName),
    ...requiredString(workload.podGroupTemplateName, fieldPath.child('podGroupTemplateName'), isShortName),
  ]
}
