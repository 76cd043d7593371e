/** Validates Workloads, which hold the templates of PodGroups. The spec is immutable. */
import type { PodGroupTemplate, TypedLocalObjectReference, Workload } from '../../types/scheduling-v1alpha2.js'
import { each, optionalString, requiredString, same, validateKubeFinalizers } from '../checks.js'
import { duplicate, type FieldError, type FieldPath, field, required, tooMany } from '../field-path.js'
import { isLongName, isPathSegmentName, isShortName } from '../names.js'
import { validateGroupSpec } from './group-spec.js'
import { immutableField } from './scheduling-policy.js'

const templatesMax = 8
const path = field('spec')
const specOf = (object: Workload): Partial<Workload['spec']> => object.spec ?? {}

export function validateWorkload(object: Workload): FieldError[] {
  const { controllerRef, podGroupTemplates: templates = [] } = specOf(object)
  return [
    ...validateKubeFinalizers(object.metadata),
    ...(controllerRef ? referenceErrors(controllerRef, path.child('controllerRef')) : []),
    ...templateErrors(templates, path.child('podGroupTemplates')),
  ]
}

export function validateWorkloadUpdate(object: Workload, old: Workload): FieldError[] {
  const current = specOf(object)
  const previous = specOf(old)
  const templatesAt = path.child('podGroupTemplates')
  return [
    ...validateKubeFinalizers(object.metadata),
    ...(same(current.controllerRef, previous.controllerRef) ? [] : [immutableField(path.child('controllerRef'))]),
    ...(same(current.podGroupTemplates, previous.podGroupTemplates)
      ? []
      : [immutableField(templatesAt), ...countErrors(current.podGroupTemplates ?? [], templatesAt)]),
  ]
}

const referenceErrors = ({ apiGroup, kind, name }: TypedLocalObjectReference, at: FieldPath): FieldError[] => [
  ...optionalString(apiGroup, at.child('apiGroup'), isLongName),
  ...requiredString(kind, at.child('kind'), isPathSegmentName),
  ...requiredString(name, at.child('name'), isPathSegmentName),
]

function countErrors(templates: readonly PodGroupTemplate[], at: FieldPath): FieldError[] {
  if (templates.length === 0) return [required(at)]
  return templates.length > templatesMax ? [tooMany(at, templates.length, templatesMax)] : []
}

function templateErrors(templates: readonly PodGroupTemplate[], at: FieldPath): FieldError[] {
  const errors = countErrors(templates, at)
  if (errors.length > 0) return errors
  const names = templates.map(({ name }) => name)
  return [
    ...each(templates, at, (template, itemPath, i) =>
      names.indexOf(template.name) < i ? [duplicate(itemPath, goTemplate(template))] : [],
    ),
    ...each(templates, at, ({ name, ...spec }, itemPath) => [
      ...requiredString(name, itemPath.child('name'), isShortName),
      ...validateGroupSpec(spec, itemPath),
    ]),
  ]
}

/** Returns a template as Go marshals it: fields in order, and schedulingConstraints even if null. */
const goTemplate = ({ name, schedulingPolicy, schedulingConstraints, resourceClaims = [], ...rest }: PodGroupTemplate): unknown => ({
  name,
  schedulingPolicy,
  schedulingConstraints: schedulingConstraints ?? null,
  ...(resourceClaims.length > 0 ? { resourceClaims } : {}),
  disruptionMode: rest.disruptionMode,
  priorityClassName: rest.priorityClassName,
  priority: rest.priority,
})
