/** Validates Jobs, including their selector and immutable fields. The status is validated in job-status.ts. */

import { type Gates, isGateOn } from '../../gates/history.js'
import { matchesLabels, validateLabelSelector } from '../../meta/labels.js'
import { internalForm, sameInternal } from '../../schema/internal.js'
import type { Job, JobSpec } from '../../types/batch-v1.js'
import type { Container, PodSpec, PodTemplateSpec } from '../../types/core-v1.js'
import { immutable, mapValue, same, selectorValue, validateFullMetadata, validateKubeFinalizers } from '../checks.js'
import { type FieldError, type FieldPath, field, invalid, required } from '../field-path.js'
import { isDns1123Label } from '../names.js'
import { fieldImmutable } from '../object-meta.js'
import { queryOf, validateTemplateMatches } from '../selectors.js'
import { validateJobSpec } from './job-spec.js'

const specOf = (object: Job): JobSpec => object.spec ?? { template: {} }
const path = field('spec')
const uidLabels = ['controller-uid', 'batch.kubernetes.io/controller-uid'] as const
const nameLabels = ['job-name', 'batch.kubernetes.io/job-name'] as const

export const validateJob = (object: Job, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateJobFields(object, undefined, gates),
]

function validateJobFields(object: Job, old: Job | undefined, gates: Gates): FieldError[] {
  const spec = specOf(object)
  const name = object.metadata.name ?? ''
  const errors = [...validateGeneratedSelector(object, old), ...validateSelectedSpec(spec, old && specOf(old), gates)]
  if (spec.completionMode !== 'Indexed' || !spec.completions || spec.completions <= 0) return errors
  const hostname = `${name}-${spec.completions - 1}`
  if (isDns1123Label(hostname).length === 0) return errors
  return [...errors, invalid(field('metadata', 'name'), name, `will not able to create pod with invalid DNS label: ${hostname}`)]
}

function validateSelectedSpec(spec: JobSpec, old: JobSpec | undefined, gates: Gates): FieldError[] {
  const at = path.child('selector')
  const query = queryOf(spec.selector)
  return [
    ...validateJobSpec(spec, path, old?.template, gates),
    ...(spec.selector ? validateLabelSelector(spec.selector, at) : [required(at)]),
    ...(query === undefined ? [] : validateTemplateMatches(query, spec.template, path.child('template'))),
  ]
}

/** Without manualSelector, the selector and template labels must be those that the server generates. */
function validateGeneratedSelector({ metadata, spec: given }: Job, old: Job | undefined): FieldError[] {
  const { manualSelector, selector, template }: JobSpec = given ?? { template: {} }
  if (manualSelector || !selector) return []
  const at = path.child('template', 'metadata')
  const uid = metadata.uid ?? ''
  const name = metadata.name ?? ''
  // Older Jobs have only the labels without the batch.kubernetes.io prefix.
  const prefixed = !old || hasLabel(specOf(old).template, uidLabels[1])
  const errors = uid === '' ? [required(field('metadata', 'uid'))] : []
  const expected: Record<string, string> = {}
  for (const i of prefixed ? [0, 1] : [0]) {
    for (const [label, value] of [
      [uidLabels[i] ?? '', uid],
      [nameLabels[i] ?? '', name],
    ] as const) {
      errors.push(...validateLabelValue(template, label, value, at))
      expected[label] = value
    }
  }
  const query = queryOf(selector)
  if (query === undefined || matchesLabels(query, expected)) return errors
  return [...errors, invalid(path.child('selector'), selectorValue(selector), '`selector` not auto-generated')]
}

const hasLabel = (template: PodTemplateSpec | undefined, label: string): boolean => template?.metadata?.labels?.[label] !== undefined

function validateLabelValue(template: PodTemplateSpec | undefined, label: string, value: string, path: FieldPath): FieldError[] {
  const at = path.child('labels').key(label)
  const actual = template?.metadata?.labels?.[label]
  if (actual === undefined) return [required(at, `must be '${value}'`)]
  return actual === value ? [] : [invalid(at, mapValue(template?.metadata?.labels), `must be '${value}'`)]
}

export function validateJobUpdate(object: Job, before: Job, _warn: unknown, gates: Gates): FieldError[] {
  const spec = specOf(object)
  const old = specOf(before)
  const kept = (['completionMode', 'podFailurePolicy', 'backoffLimitPerIndex', 'managedBy', 'successPolicy'] as const).flatMap((name) =>
    same(internalValue(name, spec[name]), internalValue(name, old[name]))
      ? []
      : [invalid(path.child(name), internalValue(name, spec[name]), fieldImmutable)],
  )
  return [
    ...validateFullMetadata(object.metadata, { namespaced: true }),
    ...validateJobFields(object, before, gates),
    ...validateKubeFinalizers(object.metadata),
    ...validateSelectedSpec(spec, old, gates),
    ...validateCompletions(spec, old),
    ...(same(spec.selector, old.selector)
      ? []
      : immutable(selectorValue(spec.selector) ?? null, selectorValue(old.selector) ?? null, path.child('selector'))),
    ...validateTemplateUpdate(object, before, gates),
    ...kept,
  ]
}

/** Returns a field's value as upstream prints its internal type. */
function internalValue(name: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value ?? null
  return internalForm(name === 'podFailurePolicy' ? 'PodFailurePolicy' : 'SuccessPolicy', value)
}

/** An Indexed Job's completions may change, but only together with parallelism. */
function validateCompletions(spec: JobSpec, old: JobSpec): FieldError[] {
  const at = path.child('completions')
  if (spec.completions === old.completions) return []
  if (spec.completionMode !== 'Indexed') return immutable(spec.completions ?? null, old.completions ?? null, at)
  if (spec.completions === undefined || spec.completions === spec.parallelism) return []
  return [invalid(at, spec.completions, 'can only be modified in tandem with spec.parallelism')]
}

/**
 * The template is immutable, except that a suspended Job without Pods may change its metadata, scheduling directives and resources
 * (validatePodTemplateUpdate).
 */
function validateTemplateUpdate({ spec }: Job, old: Job, gates: Gates): FieldError[] {
  const template = spec?.template ?? {}
  const previous = old.spec?.template ?? {}
  const at = path.child('template')
  const mayRedirect = isGateOn('MutableSchedulingDirectivesForSuspendedJobs', gates)
    ? isSuspendedWithoutPods(old)
    : old.spec?.suspend === true && old.status?.startTime === undefined
  const allowed = mayRedirect ? withSchedulingDirectives(previous, template) : previous
  if (!isSuspendedWithoutPods(old) || !isGateOn('MutablePodResourcesForSuspendedJobs', gates))
    return sameInternal('PodTemplateSpec', template, allowed)
      ? []
      : [invalid(at, internalForm('PodTemplateSpec', template), fieldImmutable)]
  const current = template.spec ?? { containers: [] }
  const kept = withResources(allowed.spec ?? current, current)
  return sameInternal('PodSpec', current, kept) ? [] : [invalid(at.child('spec'), internalForm('PodSpec', current), fieldImmutable)]
}

const isSuspendedWithoutPods = ({ spec, status }: Job): boolean =>
  spec?.suspend === true &&
  !status?.active &&
  (status?.startTime === undefined || (status.conditions ?? []).some(({ type, status: value }) => type === 'Suspended' && value === 'True'))

/** Returns the old spec with each container's resources taken from the new spec. */
function withResources(old: PodSpec, now: PodSpec): PodSpec {
  const taken = (old: readonly Container[] = [], after: readonly Container[] = []): Container[] =>
    old.map((container, i) => {
      const other = old.length === after.length ? after[i] : undefined
      return other?.name === container.name ? { ...container, resources: other.resources } : container
    })
  return {
    ...old,
    containers: taken(old.containers, now.containers),
    initContainers: taken(old.initContainers, now.initContainers),
  }
}

function withSchedulingDirectives(old: PodTemplateSpec, { metadata, spec }: PodTemplateSpec): PodTemplateSpec {
  const affinity = old.spec?.affinity || spec?.affinity ? { ...old.spec?.affinity, nodeAffinity: spec?.affinity?.nodeAffinity } : undefined
  return {
    metadata: { ...old.metadata, labels: metadata?.labels, annotations: metadata?.annotations },
    spec: {
      ...(old.spec ?? { containers: [] }),
      affinity: sameInternal('Affinity', affinity ?? {}, spec?.affinity ?? {}) ? spec?.affinity : affinity,
      nodeSelector: spec?.nodeSelector,
      tolerations: spec?.tolerations,
      schedulingGates: spec?.schedulingGates,
    },
  }
}
