/** Validates Pod creates and updates. The spec is validated in pod-spec.ts, and the status in pod-status.ts. */

import { cloneJson } from '../../../../base/records.js'
import type { Gates } from '../../gates/history.js'
import { sameInternal } from '../../schema/internal.js'
import type { Container, NodeSelectorTerm, Pod, PodSpec } from '../../types/core-v1.js'
import { each, entriesOf, inRange, mapValue, same, validateFullMetadata, validateKubeFinalizers } from '../checks.js'
import { type FieldError, type FieldPath, field, forbiddenField, invalid, required } from '../field-path.js'
import { validateImageTrimmed } from './container.js'
import { validatePodAnnotations, validatePodAnnotationsUpdate, validateProfilesMatchAnnotations } from './pod-annotations.js'
import { type PodValidationOptions, podValidationOptions } from './pod-rules.js'
import { validatePodSpec } from './pod-spec.js'
import { validateOnlyAddedTolerations } from './scheduling.js'
import { podSpecDiff } from './spec-diff.js'

const specPath = field('spec')
const int32Max = 2147483647
const specOf = (pod: Pod): PodSpec => pod.spec ?? { containers: [] }

export function validatePod(pod: Pod, gates: Gates): FieldError[] {
  const spec = specOf(pod)
  return [
    ...validateKubeFinalizers(pod.metadata),
    ...validateMetadataAndSpec(pod, podValidationOptions(undefined, undefined, gates, true)),
    ...(spec.ephemeralContainers?.length ? [forbiddenField(specPath.child('ephemeralContainers'), 'cannot be set on create')] : []),
    ...(spec.nodeName && spec.schedulingGates?.length
      ? [forbiddenField(specPath.child('nodeName'), 'cannot be set until all schedulingGates have been cleared')]
      : []),
    ...validateProfilesMatchAnnotations(pod.metadata.annotations, spec, specPath),
  ]
}

/** Upstream's validatePodMetadataAndSpec, without the metadata checks that are common to all kinds. */
function validateMetadataAndSpec(pod: Pod, options: PodValidationOptions): FieldError[] {
  const spec = specOf(pod)
  const tokens = spec.serviceAccountName
    ? []
    : each(spec.volumes, specPath.child('volumes'), ({ projected }, at) =>
        each(projected?.sources, at.child('projected', 'sources'), ({ serviceAccountToken }, itemPath) =>
          serviceAccountToken
            ? [forbiddenField(itemPath.child('serviceAccountToken'), 'must not be specified when serviceAccountName is not set')]
            : [],
        ),
      )
  return [
    ...validatePodAnnotations(pod.metadata.annotations, spec, field('metadata', 'annotations'), options),
    ...validatePodSpec(spec, specPath, pod.metadata, options),
    ...tokens,
    ...each(spec.containers, specPath.child('containers'), validateImageTrimmed),
    ...each(spec.initContainers, specPath.child('initContainers'), validateImageTrimmed),
  ]
}

/** The checks that every spec update runs, on the main resource or a subresource. */
export function validatePodUpdateCommon(
  pod: Pod,
  old: Pod,
  gates: Gates,
): { readonly errors: FieldError[]; readonly rules: PodValidationOptions } {
  const rules = podValidationOptions(specOf(old), old.metadata, gates, true)
  return {
    rules,
    errors: [
      ...validateKubeFinalizers(pod.metadata),
      ...validateFullMetadata(pod.metadata, { namespaced: true }),
      ...validateMetadataAndSpec(pod, rules),
    ],
  }
}

const updatable = [
  '`spec.containers[*].image`',
  '`spec.initContainers[*].image`',
  '`spec.activeDeadlineSeconds`',
  '`spec.tolerations` (only additions to existing tolerations)',
  '`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)',
]

export function validatePodUpdate(pod: Pod, old: Pod, _warn: unknown, gates: Gates): FieldError[] {
  const spec = specOf(pod)
  const previous = specOf(old)
  const { errors, rules } = validatePodUpdateCommon(pod, old, gates)
  errors.push(...validatePodAnnotationsUpdate(pod, old, field('metadata', 'annotations'), rules))
  for (const list of ['containers', 'initContainers'] as const) {
    const { found, stop } = containerUpdates(spec[list] ?? [], previous[list] ?? [], specPath.child(list))
    errors.push(...found)
    if (stop) return errors
  }
  const deadline = validateDeadlineUpdate(
    spec.activeDeadlineSeconds,
    previous.activeDeadlineSeconds,
    specPath.child('activeDeadlineSeconds'),
  )
  errors.push(...deadline.errors)
  if (deadline.stop) return errors
  errors.push(
    ...validateOnlyAddedTolerations(spec.tolerations, previous.tolerations, specPath.child('tolerations')),
    ...validateOnlyRemovedGates(spec, previous, specPath.child('schedulingGates')),
  )
  if (sameInternal('PodSpec', spec, previous)) return errors
  const rest = withoutUpdatable(spec, previous)
  if (previous.schedulingGates?.length) errors.push(...validateGatedUpdates(rest, previous))
  if (sameInternal('PodSpec', rest, previous)) return errors
  return [
    ...errors,
    forbiddenField(specPath, `pod updates may not change fields other than ${updatable.join(',')}\n${podSpecDiff(previous, rest, gates)}`),
  ]
}

function containerUpdates(
  current: readonly Container[],
  previous: readonly Container[],
  path: FieldPath,
): { readonly found: FieldError[]; readonly stop: boolean } {
  if (current.length !== previous.length)
    return { found: [forbiddenField(path, 'pod updates may not add or remove containers')], stop: true }
  return {
    found: each(current, path, (container, at) => [
      ...(container.image ? [] : [required(at.child('image'))]),
      ...validateImageTrimmed(container, at),
    ]),
    stop: false,
  }
}

/** activeDeadlineSeconds may decrease, but not increase or be removed. */
function validateDeadlineUpdate(
  current: number | bigint | undefined,
  previous: number | bigint | undefined,
  path: FieldPath,
): { readonly errors: FieldError[]; readonly stop: boolean } {
  if (current === undefined)
    return {
      errors: previous === undefined ? [] : [invalid(path, null, 'must not update from a positive integer to nil value')],
      stop: false,
    }
  const range = inRange(current, path, 0, int32Max)
  if (range.length > 0) return { errors: range, stop: true }
  const later = previous !== undefined && previous < current
  return { errors: later ? [invalid(path, current, 'must be less than or equal to previous value')] : [], stop: later }
}

function validateOnlyRemovedGates(
  { schedulingGates: value }: PodSpec,
  { schedulingGates: previous = [] }: PodSpec,
  path: FieldPath,
): FieldError[] {
  const known = new Set(previous.map(({ name }) => name))
  return each(value, path, ({ name }, at) =>
    known.has(name) ? [] : [forbiddenField(at.child('name'), `only deletion is allowed, but found new scheduling gate '${name}'`)],
  )
}

/** Returns the new spec with its mutable fields reset to the old values. */
function withoutUpdatable(spec: PodSpec, previous: PodSpec): PodSpec {
  const rest = cloneJson(spec)
  for (const list of ['containers', 'initContainers'] as const)
    for (const [i, container] of (rest[list] ?? []).entries()) container.image = previous[list]?.[i]?.image
  rest.activeDeadlineSeconds = previous.activeDeadlineSeconds
  rest.schedulingGates = previous.schedulingGates
  rest.tolerations = previous.tolerations
  if ((previous.terminationGracePeriodSeconds ?? 0) < 0 && rest.terminationGracePeriodSeconds === 1)
    rest.terminationGracePeriodSeconds = previous.terminationGracePeriodSeconds
  return rest
}

/**
 * A Pod with scheduling gates may narrow its nodeSelector and node affinity. Validates that, and resets both in `rest` to the old values.
 */
function validateGatedUpdates(rest: PodSpec, previous: PodSpec): FieldError[] {
  const errors: FieldError[] = []
  const selector = rest.nodeSelector
  if (!same(selector, previous.nodeSelector)) {
    if (entriesOf(previous.nodeSelector).some(([name, value]) => selector?.[name] !== value)) {
      const text = 'only additions to spec.nodeSelector are allowed (no mutations or deletions)'
      errors.push(invalid(specPath.child('nodeSelector'), mapValue(selector) ?? null, text))
    }
    rest.nodeSelector = previous.nodeSelector
  }
  const before = previous.affinity?.nodeAffinity
  if (sameInternal('Affinity', { nodeAffinity: rest.affinity?.nodeAffinity }, { nodeAffinity: before })) return errors
  errors.push(...validateNodeAffinityUpdate(rest, previous, specPath.child('affinity', 'nodeAffinity')))
  const others = rest.affinity?.podAffinity ?? rest.affinity?.podAntiAffinity
  if (!previous.affinity && !others) delete rest.affinity
  else rest.affinity = { ...rest.affinity, nodeAffinity: before }
  return errors
}

function validateNodeAffinityUpdate(spec: PodSpec, previous: PodSpec, path: FieldPath): FieldError[] {
  const needed = 'requiredDuringSchedulingIgnoredDuringExecution'
  const before = previous.affinity?.nodeAffinity?.[needed]?.nodeSelectorTerms ?? []
  const terms = spec.affinity?.nodeAffinity?.[needed]?.nodeSelectorTerms
  const at = path.child(needed, 'nodeSelectorTerms')
  if (before.length === 0) return []
  if (before.length !== terms?.length)
    return [invalid(at, terms?.map(goTerm), 'no additions/deletions to non-empty NodeSelectorTerms list are allowed')]
  return each(terms, at, (term, itemPath, i) =>
    onlyAdds(term, before[i] ?? {}) ? [] : [invalid(itemPath, goTerm(term), 'only additions are allowed (no mutations or deletions)')],
  )
}

function onlyAdds(term: NodeSelectorTerm, old: NodeSelectorTerm): boolean {
  const labels = old.matchExpressions ?? []
  const fields = old.matchFields ?? []
  if (labels.length === 0 && fields.length === 0) return !term.matchExpressions?.length && !term.matchFields?.length
  return (
    same((term.matchExpressions ?? []).slice(0, labels.length), labels) && same((term.matchFields ?? []).slice(0, fields.length), fields)
  )
}

/** Returns a term as upstream prints its internal type. */
function goTerm({ matchExpressions, matchFields }: NodeSelectorTerm): unknown {
  const part = (list: NodeSelectorTerm['matchFields']): unknown =>
    list?.map(({ key, operator, values }) => ({ Key: key, Operator: operator, Values: values ?? null })) ?? null
  return { MatchExpressions: part(matchExpressions), MatchFields: part(matchFields) }
}
