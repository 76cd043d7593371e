/** Validates ReplicationControllers and PodTemplates. */

import { minorOf } from '../../../../base/kubernetes-version.js'
import { getOwn } from '../../../../base/records.js'
import type { Gates } from '../../gates/history.js'
import type { PodTemplate, PodTemplateSpec, ReplicationController, ReplicationControllerSpec } from '../../types/core-v1.js'
import { entriesOf, mapValue, nonNegative, validateFullMetadata, validateKubeFinalizers } from '../checks.js'
import { type FieldError, type FieldPath, field, forbiddenField, invalid, notSupported, required } from '../field-path.js'
import { validatePodTemplateSpec } from './pod-spec.js'

const specOf = (object: ReplicationController): ReplicationControllerSpec => object.spec ?? {}

export const validateReplicationController = (object: ReplicationController, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateControllerSpec(specOf(object), undefined, field('spec'), gates),
]

export const validateReplicationControllerUpdate = (
  object: ReplicationController,
  old: ReplicationController,
  _warn: unknown,
  gates: Gates,
): FieldError[] => [
  ...(minorOf(gates.kubernetesVersion) < 35 ? validateFullMetadata(object.metadata, { namespaced: true }) : []),
  ...validateKubeFinalizers(object.metadata),
  ...validateControllerSpec(specOf(object), specOf(old), field('spec'), gates),
]

function validateControllerSpec(
  spec: ReplicationControllerSpec,
  old: ReplicationControllerSpec | undefined,
  path: FieldPath,
  gates: Gates,
): FieldError[] {
  return [
    ...nonNegative(spec.minReadySeconds, path.child('minReadySeconds')),
    ...(Object.keys(spec.selector ?? {}).length > 0 ? [] : [required(path.child('selector'))]),
    ...(spec.replicas === undefined ? [required(path.child('replicas'))] : nonNegative(spec.replicas, path.child('replicas'))),
    ...validateTemplate(spec, old?.template, path.child('template'), gates),
  ]
}

function validateTemplate(
  { selector, template: given }: ReplicationControllerSpec,
  old: PodTemplateSpec | undefined,
  path: FieldPath,
  gates: Gates,
): FieldError[] {
  if (!given) return [required(path)]
  const labels = given.metadata?.labels
  const { restartPolicy = '', activeDeadlineSeconds } = given.spec ?? {}
  const errors = entriesOf(selector).every(([key, value]) => getOwn(labels, key) === value)
    ? []
    : [invalid(path.child('metadata', 'labels'), mapValue(labels) ?? null, '`selector` does not match template `labels`')]
  errors.push(...validatePodTemplateSpec(given, path, old, gates))
  if (restartPolicy !== 'Always') errors.push(notSupported(path.child('spec', 'restartPolicy'), restartPolicy, ['Always']))
  if (activeDeadlineSeconds !== undefined)
    errors.push(
      forbiddenField(path.child('spec', 'activeDeadlineSeconds'), 'activeDeadlineSeconds in ReplicationController is not Supported'),
    )
  return errors
}

/** Validates a status's replica counts: none is negative or above `replicas`, and availableReplicas is at most readyReplicas. */
export function validateReplicaCounts(
  counts: {
    readonly replicas?: number | undefined
    readonly observedGeneration?: number | bigint | undefined
    readonly [name: string]: unknown
  },
  path: FieldPath,
): FieldError[] {
  const parts = ['fullyLabeledReplicas', 'readyReplicas', 'availableReplicas'] as const
  const countOf = (name: string): number => Number(counts[name] ?? 0)
  const text = 'cannot be greater than status.replicas'
  return [
    ...['replicas', ...parts, 'observedGeneration', 'terminatingReplicas'].flatMap((name) => nonNegative(countOf(name), path.child(name))),
    ...parts.filter((name) => countOf(name) > countOf('replicas')).map((name) => invalid(path.child(name), countOf(name), text)),
    ...(countOf('availableReplicas') > countOf('readyReplicas')
      ? [invalid(path.child('availableReplicas'), countOf('availableReplicas'), 'cannot be greater than readyReplicas')]
      : []),
  ]
}

export const validateReplicationControllerStatusUpdate = (object: ReplicationController): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validateReplicaCounts({ ...object.status }, field('status')),
]

export const validatePodTemplate = (object: PodTemplate, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validatePodTemplateSpec(object.template, field('template'), undefined, gates),
]

export const validatePodTemplateUpdate = (object: PodTemplate, old: PodTemplate, _warn: unknown, gates: Gates): FieldError[] => [
  ...validateKubeFinalizers(object.metadata),
  ...validatePodTemplateSpec(object.template, field('template'), old.template, gates),
]
