/**
 * Deployment revisions: finds or builds the ReplicaSet with the current template, and maintains the annotations that `kubectl rollout
 * history` and `undo` read (pkg/controller/deployment/util/deployment_util.go).
 */
import { canonicalJson } from '../../api/meta/equality.js'
import type { Deployment, ReplicaSet } from '../../api/types/apps-v1.js'
import type { PodTemplateSpec } from '../../api/types/core-v1.js'
import { controllerReference } from '../framework/ownership.js'
import { templateHash } from '../framework/template-hash.js'
import { compareCreation, desiredReplicasAnnotation, maxReplicasAnnotation, maxSurgeOf, replicasOf } from './rollout.js'

export const revisionAnnotation = 'deployment.kubernetes.io/revision'
const revisionHistoryAnnotation = 'deployment.kubernetes.io/revision-history'
const hashLabel = 'pod-template-hash'

/** The maximum length of the revision-history annotation. The oldest revisions are dropped first. */
const revisionHistoryCharactersMax = 2000
const nameLengthMax = 253

/** Deployment annotations that are not copied to its ReplicaSets. */
const ownAnnotations: ReadonlySet<string> = new Set([
  'kubectl.kubernetes.io/last-applied-configuration',
  revisionAnnotation,
  revisionHistoryAnnotation,
  desiredReplicasAnnotation,
  maxReplicasAnnotation,
  'deprecated.deployment.rollback.to',
])

/** Separates the oldest ReplicaSet with the Deployment's current template from all the others. */
export function splitByTemplate(
  deployment: Deployment,
  replicaSets: readonly ReplicaSet[],
): { newSet: ReplicaSet | undefined; old: ReplicaSet[] } {
  const sorted = [...replicaSets].sort(compareCreation)
  const wanted = templateKey(deployment.spec?.template)
  const newSet = sorted.find(({ spec }) => templateKey(spec?.template) === wanted)
  return { newSet, old: sorted.filter((one) => one !== newSet) }
}

/** Returns a key for comparing templates that ignores the pod-template-hash label. */
export function templateKey(template: PodTemplateSpec | undefined): string {
  return canonicalJson(withoutHash(template))
}

function withoutHash(template: PodTemplateSpec | undefined): object {
  const { [hashLabel]: _, ...labels } = template?.metadata?.labels ?? {}
  return { ...template, metadata: { ...template?.metadata, labels } }
}

/** Returns 0 if the annotation is missing or invalid. Revisions are int64, and an adopted ReplicaSet's may exceed a double's precision. */
export function revisionOf({ metadata }: ReplicaSet | Deployment): bigint {
  const revision = metadata.annotations?.[revisionAnnotation] ?? ''
  return /^-?\d+$/.test(revision) ? BigInt(revision) : 0n
}

export function maxRevision(replicaSets: readonly ReplicaSet[]): bigint {
  let most = 0n
  for (const revision of replicaSets.map(revisionOf)) if (revision > most) most = revision
  return most
}

/** Builds the ReplicaSet for the Deployment's template, with 0 replicas. */
export function newReplicaSet(deployment: Deployment, revision: bigint): ReplicaSet {
  const { metadata, spec } = deployment
  const hash = templateHash(withoutHash(spec?.template), deployment.status?.collisionCount)
  const labels = { ...spec?.template.metadata?.labels, [hashLabel]: hash }
  const replicaSet: ReplicaSet = {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: {
      name: `${metadata.name.slice(0, nameLengthMax - hash.length - 1)}-${hash}`,
      namespace: metadata.namespace,
      labels,
      ownerReferences: [controllerReference(deployment)],
    },
    spec: {
      replicas: 0,
      ...(spec?.minReadySeconds === undefined ? {} : { minReadySeconds: spec.minReadySeconds }),
      selector: { ...spec?.selector, matchLabels: { ...spec?.selector.matchLabels, [hashLabel]: hash } },
      template: { ...spec?.template, metadata: { ...spec?.template.metadata, labels } },
    },
  }
  annotateRevision(deployment, replicaSet, revision)
  annotateReplicas(deployment, replicaSet)
  return replicaSet
}

/** Copies the Deployment's annotations to the ReplicaSet and raises its revision to at least `revision`. Mutates `replicaSet`. */
export function annotateRevision(deployment: Deployment, replicaSet: ReplicaSet, revision: bigint): void {
  const annotations: Record<string, string> = { ...replicaSet.metadata.annotations }
  for (const [key, value] of Object.entries(deployment.metadata.annotations ?? {})) if (!ownAnnotations.has(key)) annotations[key] = value
  const before = annotations[revisionAnnotation]
  if (before === undefined || revisionOf(replicaSet) < revision) {
    annotations[revisionAnnotation] = String(revision)
    if (before !== undefined) annotations[revisionHistoryAnnotation] = withRevision(annotations[revisionHistoryAnnotation], before)
  }
  replicaSet.metadata.annotations = annotations
}

/** Sets the desired-replicas and max-replicas annotations from the Deployment. Mutates `replicaSet`. */
export function annotateReplicas(deployment: Deployment, replicaSet: ReplicaSet): void {
  const desired = replicasOf(deployment)
  replicaSet.metadata.annotations = {
    ...replicaSet.metadata.annotations,
    [desiredReplicasAnnotation]: String(desired),
    [maxReplicasAnnotation]: String(desired + maxSurgeOf(deployment)),
  }
}

function withRevision(history: string | undefined, revision: string): string {
  const revisions = history ? history.split(',') : []
  revisions.push(revision)
  let length = revisions.join(',').length
  let dropped = 0
  while (dropped < revisions.length - 1 && length > revisionHistoryCharactersMax) length -= (revisions[dropped++]?.length ?? 0) + 1
  return revisions.slice(dropped).join(',')
}
