/** Validates StatefulSets. Only a few spec fields are mutable. */

import type { Gates } from '../../gates/history.js'
import { sameInternal } from '../../schema/internal.js'
import type { StatefulSet, StatefulSetSpec, StatefulSetUpdateStrategy } from '../../types/apps-v1.js'
import type { PodTemplateSpec } from '../../types/core-v1.js'
import { dnsLabel, each, nonNegative, oneOf, same, selectorValue, validateKubeFinalizers } from '../checks.js'
import { validateClaimSpec } from '../core/persistent-volume-claim.js'
import { validatePodTemplateMeta, validatePodTemplateSpec } from '../core/pod-spec.js'
import { type FieldError, type FieldPath, field, forbiddenField, invalid, required } from '../field-path.js'
import { intOrPercentValue, validateAtMost100Percent, validateIntOrPercent } from '../int-or-percent.js'
import { queryOf, validateTemplateMatches, validateWorkloadSelector } from '../selectors.js'
import { validateCollisionCount, validateLongRunningTemplate } from './replica-set.js'

const specOf = (object: StatefulSet): Partial<StatefulSetSpec> => object.spec ?? {}

export const validateStatefulSet = (object: StatefulSet, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateSpec(specOf(object), undefined, field('spec'), gates),
]

const mutable = [
  'replicas',
  'template',
  'updateStrategy',
  'minReadySeconds',
  'ordinals',
  'revisionHistoryLimit',
  'persistentVolumeClaimRetentionPolicy',
] as const

export function validateStatefulSetUpdate(object: StatefulSet, old: StatefulSet, _warn: unknown, gates: Gates): FieldError[] {
  const current = specOf(object)
  const previous = specOf(old)
  const kept = { ...current, ...Object.fromEntries(mutable.map((name) => [name, previous[name]])) }
  const hasSameClaims = (current.volumeClaimTemplates ?? []).every(({ spec = {} }, i) =>
    sameInternal('PersistentVolumeClaimSpec', spec, previous.volumeClaimTemplates?.[i]?.spec ?? {}),
  )
  const text =
    "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden"
  return [
    ...validateKubeFinalizers(object.metadata),
    ...validateSpec(current, previous, field('spec'), gates),
    ...(same(kept, previous) && hasSameClaims ? [] : [forbiddenField(field('spec'), text)]),
  ]
}

/** An update does not validate the claims, the service name or an unchanged template again. */
function validateSpec(
  spec: Partial<StatefulSetSpec>,
  old: Partial<StatefulSetSpec> | undefined,
  path: FieldPath,
  gates: Gates,
): FieldError[] {
  const {
    podManagementPolicy: policy,
    persistentVolumeClaimRetentionPolicy: retention,
    selector,
    template,
    volumeClaimTemplates: claims,
  } = spec
  const at = path.child('podManagementPolicy')
  const errors: FieldError[] = []
  if (!policy) errors.push(required(at))
  else if (policy !== 'OrderedReady' && policy !== 'Parallel') errors.push(invalid(at, policy, "must be 'OrderedReady' or 'Parallel'"))
  errors.push(...validateStrategy(spec.updateStrategy ?? {}, path.child('updateStrategy')))
  for (const name of ['whenDeleted', 'whenScaled'] as const)
    if (retention) errors.push(...oneOf(retention[name], path.child('persistentVolumeClaimRetentionPolicy', name), ['Retain', 'Delete']))
  if (!old)
    errors.push(
      ...each(claims, path.child('volumeClaimTemplates'), (claim, itemPath) => validateClaimSpec(claim.spec ?? {}, itemPath.child('spec'))),
    )
  errors.push(
    ...nonNegative(spec.replicas, path.child('replicas')),
    ...nonNegative(spec.minReadySeconds, path.child('minReadySeconds')),
    ...nonNegative(spec.ordinals?.start, path.child('ordinals.start')),
    ...(spec.serviceName && !old ? dnsLabel(spec.serviceName, path.child('serviceName')) : []),
    ...validateWorkloadSelector(selector, path.child('selector'), 'empty selector is invalid for statefulset'),
  )
  const query = queryOf(selector)
  if (query === undefined) errors.push(invalid(path.child('selector'), selectorValue(selector), ''))
  else {
    errors.push(...validateTemplateMatches(query, template, path.child('template')))
    if (!old || !same(template, old.template) || !same(claims, old.volumeClaimTemplates))
      errors.push(...validatePodTemplateSpec(withClaims(spec), path.child('template'), old?.template, gates))
    // Upstream validates the template's metadata a second time.
    errors.push(...validatePodTemplateMeta(template, path.child('template'), old?.template, gates))
  }
  return [...errors, ...validateLongRunningTemplate(template, path.child('template'), 'StatefulSet')]
}

/** Returns the template with a volume for each claim template, as the Pods will have it. The controller replaces their host names. */
function withClaims({ template, volumeClaimTemplates = [] }: Partial<StatefulSetSpec>): PodTemplateSpec {
  const names = new Set(volumeClaimTemplates.map(({ metadata }) => metadata?.name ?? ''))
  const own = (template?.spec?.volumes ?? []).filter(({ name }) => !names.has(name))
  const volumes = [...Array.from(names, (name) => ({ name, persistentVolumeClaim: { claimName: name } })), ...own]
  return { ...template, spec: { ...(template?.spec ?? { containers: [] }), volumes, hostname: undefined, subdomain: undefined } }
}

function validateStrategy({ type = '', rollingUpdate }: StatefulSetUpdateStrategy, path: FieldPath): FieldError[] {
  const at = path.child('rollingUpdate')
  const { partition, maxUnavailable } = rollingUpdate ?? {}
  const reported = rollingUpdate ? { Partition: partition ?? 0, MaxUnavailable: maxUnavailable ?? null } : null
  if (type === '') return [required(path)]
  if (type === 'OnDelete') return rollingUpdate ? [invalid(at, reported, "only allowed for updateStrategy 'RollingUpdate'")] : []
  if (type !== 'RollingUpdate') return [invalid(path, { Type: type, RollingUpdate: reported }, "must be 'RollingUpdate' or 'OnDelete'")]
  const errors = nonNegative(partition, at.child('partition'))
  if (maxUnavailable === undefined) return errors
  const fieldPath = at.child('maxUnavailable')
  errors.push(...validateIntOrPercent(maxUnavailable, fieldPath))
  if (intOrPercentValue(maxUnavailable) === 0) errors.push(invalid(fieldPath, maxUnavailable, 'cannot be 0'))
  return [...errors, ...validateAtMost100Percent(maxUnavailable, fieldPath)]
}

export function validateStatefulSetStatusUpdate(object: StatefulSet, old: StatefulSet): FieldError[] {
  const status: Readonly<Record<string, unknown>> = { ...object.status }
  const path = field('status')
  const countOf = (name: string): number => Number(status[name] ?? 0)
  const parts = ['readyReplicas', 'currentReplicas', 'updatedReplicas', 'availableReplicas']
  return [
    ...['replicas', ...parts, 'observedGeneration', 'collisionCount'].flatMap((name) => nonNegative(countOf(name), path.child(name))),
    ...parts
      .filter((name) => countOf(name) > countOf('replicas'))
      .map((name) => invalid(path.child(name), countOf(name), 'cannot be greater than status.replicas')),
    ...(countOf('availableReplicas') > countOf('readyReplicas')
      ? [invalid(path.child('availableReplicas'), countOf('availableReplicas'), 'cannot be greater than status.readyReplicas')]
      : []),
    ...validateKubeFinalizers(object.metadata),
    ...validateCollisionCount(object, old),
  ]
}
