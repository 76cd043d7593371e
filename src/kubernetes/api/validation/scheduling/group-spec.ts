/** Validates the fields that a PodGroup's spec and a PodGroupTemplate share. Fields of disabled feature gates have already been dropped. */
import type { PodGroupTemplate, TopologyConstraint } from '../../types/scheduling-v1alpha2.js'
import { each, oneOf, optionalString, requiredString } from '../checks.js'
import { type FieldError, type FieldPath, invalid, tooMany } from '../field-path.js'
import { isLongName, isQualifiedName } from '../names.js'
import { validateGroupClaims } from './group-claims.js'
import { validateSchedulingPolicy } from './scheduling-policy.js'

const topologyMax = 1
const priorityMax = 1_000_000_000
const disruptionModes = ['Pod', 'PodGroup']

export function validateGroupSpec(spec: Partial<Omit<PodGroupTemplate, 'name'>>, path: FieldPath): FieldError[] {
  const { schedulingPolicy: policy, schedulingConstraints, resourceClaims, disruptionMode, priorityClassName, priority = 0 } = spec
  return [
    ...validateSchedulingPolicy(policy, path.child('schedulingPolicy')),
    ...topologyErrors(schedulingConstraints?.topology, path.child('schedulingConstraints', 'topology')),
    ...validateGroupClaims(resourceClaims, path.child('resourceClaims')),
    ...(disruptionMode === undefined ? [] : oneOf(disruptionMode, path.child('disruptionMode'), disruptionModes)),
    ...optionalString(priorityClassName, path.child('priorityClassName'), isLongName),
    ...(priority > priorityMax ? [invalid(path.child('priority'), priority, `must be less than or equal to ${priorityMax}`)] : []),
  ]
}

const topologyErrors = (constraints: readonly TopologyConstraint[] = [], path: FieldPath): FieldError[] =>
  constraints.length > topologyMax
    ? [tooMany(path, constraints.length, topologyMax)]
    : each(constraints, path, ({ key }, at) => requiredString(key, at.child('key'), isQualifiedName))
