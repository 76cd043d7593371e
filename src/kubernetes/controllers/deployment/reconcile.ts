/**
 * A pure function that plans one step of a Deployment: ordered actions on its ReplicaSets, and its new status (pkg/controller/deployment:
 * deployment_controller.go syncDeployment, rolling.go, recreate.go, sync.go).
 *
 * - Paused: scale, and clean up old ReplicaSets.
 * - Replicas changed: scale, proportionally if a rollout is in progress.
 * - Recreate: scale the old ReplicaSets to 0, wait for their pods to terminate, then scale up the new one.
 * - RollingUpdate: scale the new ReplicaSet up within maxSurge, or else the old ones down within maxUnavailable.
 */
import { assert } from '../../../base/assert.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import type { Deployment, DeploymentCondition, DeploymentStatus, ReplicaSet } from '../../api/types/apps-v1.js'
import { assertActions } from './invariants.js'
import type { Action, Observed, Plan } from './plan.js'
import {
  annotateReplicas,
  annotateRevision,
  maxRevision,
  newReplicaSet,
  revisionAnnotation,
  revisionOf,
  splitByTemplate,
} from './revision.js'
import {
  compareCreation,
  desiredReplicasAnnotation,
  isRollingUpdate,
  maxSurgeOf,
  newReplicasOf,
  replicasOf,
  scaleDownOld,
  scaleProportionally,
  totalReplicas,
} from './rollout.js'
import {
  baseStatus,
  condition,
  conditionOf,
  hasProgressDeadline,
  isComplete,
  progressCheckMs,
  rolloutStatus,
  withCondition,
} from './status.js'

/** A plan under construction, with mutable copies of the ReplicaSets. */
interface Draft {
  deployment: Deployment
  readonly observed: Observed
  newSet: ReplicaSet | undefined
  old: ReplicaSet[]
  created: boolean
  readonly deleted: Set<ReplicaSet>
  revision: string | undefined
}

export function planDeployment(observed: Observed): Plan {
  const { deployment, replicaSets, now } = observed
  const copies = replicaSets.map(
    (one) => ({ ...one, metadata: { ...one.metadata }, spec: one.spec ? { ...one.spec } : one.spec }) as ReplicaSet,
  )
  const draft: Draft = {
    deployment,
    observed,
    ...splitByTemplate(deployment, copies),
    created: false,
    deleted: new Set(),
    revision: undefined,
  }
  if (deployment.metadata.deletionTimestamp) {
    adoptNewSet(draft)
    return finish(draft, baseStatus(draft.deployment, allReplicaSets(draft), draft.newSet, now))
  }
  checkPaused(draft)
  if (deployment.spec?.paused || isScaling(draft)) {
    adoptNewSet(draft)
    rescale(draft)
    if (deployment.spec?.paused) cleanUp(draft)
    // As upstream, the status has the sizes from before this step.
    return finish(draft, baseStatus(draft.deployment, replicaSets, draft.newSet, now))
  }
  if (isRollingUpdate(deployment)) roll(draft)
  else recreate(draft)
  const sizeMax = Math.max(totalReplicas(replicaSets), replicasOf(deployment) + maxSurgeOf(deployment))
  assert(totalReplicas(allReplicaSets(draft)) <= sizeMax, 'a rollout stays within maxSurge')
  return finish(draft, rolloutStatus(draft.deployment, allReplicaSets(draft), draft.newSet, now))
}

function allReplicaSets({ newSet, old }: Draft): ReplicaSet[] {
  return newSet ? [...old, newSet] : old
}

function finish(draft: Draft, status: DeploymentStatus): Plan {
  const before = new Map(draft.observed.replicaSets.map((one) => [one.metadata.uid, one]))
  const actions: Action[] = draft.created && draft.newSet ? [{ type: 'create', replicaSet: draft.newSet }] : []
  const sets = draft.newSet && !draft.created ? [draft.newSet, ...draft.old] : draft.old
  for (const replicaSet of sets) {
    const was = before.get(replicaSet.metadata.uid)
    if (draft.deleted.has(replicaSet)) actions.push({ type: 'delete', replicaSet })
    else if (
      was &&
      (!semanticallyEqual(was.metadata.annotations, replicaSet.metadata.annotations) || !semanticallyEqual(sizing(was), sizing(replicaSet)))
    )
      actions.push({ type: 'update', replicaSet, from: replicasOf(was) })
  }
  assertActions(draft.observed, actions, draft)
  const { revision } = draft
  const requeueAfterMs = progressCheckMs(draft.deployment, status, draft.observed.now)
  return {
    actions,
    status,
    ...(revision === undefined || revision === draft.deployment.metadata.annotations?.[revisionAnnotation] ? {} : { revision }),
    ...(requeueAfterMs === undefined ? {} : { requeueAfterMs }),
  }
}

function sizing(replicaSet: ReplicaSet): object {
  return { replicas: replicasOf(replicaSet), minReadySeconds: replicaSet.spec?.minReadySeconds || undefined }
}

/** Sets Progressing to Unknown on pause and on resume, so that paused time does not count towards the progress deadline. */
function checkPaused(draft: Draft): void {
  const { deployment } = draft
  if (!hasProgressDeadline(deployment)) return
  const current = conditionOf(deployment.status, 'Progressing')
  if (current?.reason === 'ProgressDeadlineExceeded') return
  const wasPaused = current?.reason === 'DeploymentPaused'
  if (deployment.spec?.paused && !wasPaused) addProgress(draft, 'Unknown', 'DeploymentPaused', 'Deployment is paused')
  if (!deployment.spec?.paused && wasPaused) addProgress(draft, 'Unknown', 'DeploymentResumed', 'Deployment is resumed')
}

function addProgress(draft: Draft, status: string, reason: string, message: string): void {
  const conditions: DeploymentCondition[] = withCondition(
    draft.deployment.status?.conditions ?? [],
    condition('Progressing', status, reason, message, draft.observed.now),
  )
  draft.deployment = { ...draft.deployment, status: { ...draft.deployment.status, conditions } }
}

/** Reports whether spec.replicas has changed since an active ReplicaSet was last scaled. */
function isScaling(draft: Draft): boolean {
  const desired = replicasOf(draft.deployment)
  return allReplicaSets(draft).some((one) => {
    const annotated = one.metadata.annotations?.[desiredReplicasAnnotation]
    return replicasOf(one) > 0 && annotated !== undefined && Number(annotated) !== desired
  })
}

/** Updates the annotations and minReadySeconds of the ReplicaSet with the current template, and gives it the highest revision. */
function adoptNewSet(draft: Draft): void {
  const { newSet, deployment, old } = draft
  if (!newSet) return
  annotateRevision(deployment, newSet, maxRevision(old) + 1n)
  if (newSet.spec) {
    if (deployment.spec?.minReadySeconds === undefined) delete newSet.spec.minReadySeconds
    else newSet.spec.minReadySeconds = deployment.spec.minReadySeconds
  }
  syncRevision(draft, newSet)
  if (hasProgressDeadline(deployment) && !conditionOf(deployment.status, 'Progressing'))
    addProgress(draft, 'True', 'FoundNewReplicaSet', `Found new replica set "${newSet.metadata.name}"`)
}

function syncRevision(draft: Draft, newSet: ReplicaSet): void {
  draft.revision = newSet.metadata.annotations?.[revisionAnnotation]
}

/** Updates the ReplicaSet with the current template, or plans its creation with as many replicas as the strategy allows. */
function ensureNewSet(draft: Draft): void {
  if (draft.newSet) return adoptNewSet(draft)
  const { deployment, old } = draft
  const created = newReplicaSet(deployment, maxRevision(old) + 1n)
  if (created.spec) created.spec.replicas = newReplicasOf(deployment, old, 0)
  draft.newSet = created
  draft.created = true
  syncRevision(draft, created)
  if (hasProgressDeadline(deployment))
    addProgress(draft, 'True', 'NewReplicaSetCreated', `Created new replica set "${created.metadata.name}"`)
}

function resize(draft: Draft, replicaSet: ReplicaSet, replicas: number): boolean {
  if (replicasOf(replicaSet) === replicas) return false
  if (replicaSet.spec) replicaSet.spec.replicas = replicas
  annotateReplicas(draft.deployment, replicaSet)
  return true
}

function roll(draft: Draft): void {
  ensureNewSet(draft)
  const { deployment, newSet, old } = draft
  if (!newSet) return
  const size = replicasOf(newSet)
  const desired = replicasOf(deployment)
  const target = size > desired ? desired : newReplicasOf(deployment, allReplicaSets(draft), size)
  assert(target <= desired && target >= Math.min(size, desired), 'the new ReplicaSet moves towards spec.replicas')
  if (resize(draft, newSet, target)) return
  const down = scaleDownOld(deployment, newSet, old)
  for (const { replicaSet, replicas } of down) resize(draft, replicaSet, replicas)
  if (down.length === 0 && isComplete(deployment, deployment.status)) cleanUp(draft)
}

function recreate(draft: Draft): void {
  adoptNewSet(draft)
  const { observed, old } = draft
  if (old.filter((one) => resize(draft, one, 0)).length > 0) return
  if (old.some(({ status }) => (status?.replicas ?? 0) > 0) || old.some(({ metadata }) => observed.hasRunningPods(metadata.uid ?? '')))
    return
  ensureNewSet(draft)
  if (draft.newSet) resize(draft, draft.newSet, replicasOf(draft.deployment))
  if (isComplete(draft.deployment, draft.deployment.status)) cleanUp(draft)
}

/** Scales the ReplicaSets to the Deployment's replicas without advancing the rollout. */
function rescale(draft: Draft): void {
  const { deployment, newSet, old } = draft
  const desired = replicasOf(deployment)
  const active = allReplicaSets(draft).filter((one) => replicasOf(one) > 0)
  const only = active.length > 1 ? undefined : (active[0] ?? newSet ?? [...old].sort(compareCreation).at(-1))
  if (only) {
    // Update the desired-replicas annotation even if the size is right, or isScaling() would stay true forever.
    if (!resize(draft, only, desired) && !deployment.spec?.paused && replicasOf(only) > 0) annotateReplicas(deployment, only)
    return
  }
  if (newSet && isSaturated(deployment, newSet)) {
    for (const one of old) resize(draft, one, 0)
    return
  }
  if (!isRollingUpdate(deployment)) {
    // Recreate has no proportions to keep. With the new annotations the scaling ends, and the next step continues the rollout.
    if (!deployment.spec?.paused) for (const one of active) annotateReplicas(deployment, one)
    return
  }
  for (const { replicaSet, replicas } of scaleProportionally(deployment, active)) {
    resize(draft, replicaSet, replicas)
    annotateReplicas(deployment, replicaSet)
  }
}

/** Reports whether the new ReplicaSet has all desired replicas and all of them are available. */
function isSaturated(deployment: Deployment, newSet: ReplicaSet): boolean {
  const desired = replicasOf(deployment)
  return (
    replicasOf(newSet) === desired &&
    Number(newSet.metadata.annotations?.[desiredReplicasAnnotation]) === desired &&
    (newSet.status?.availableReplicas ?? 0) === desired
  )
}

/** Deletes old ReplicaSets beyond revisionHistoryLimit, lowest revision first, except those that still have pods. */
function cleanUp(draft: Draft): void {
  const { deployment } = draft
  assert(deployment.spec?.paused || isComplete(deployment, deployment.status), 'a rollout in progress keeps its history')
  const limit = deployment.spec?.revisionHistoryLimit
  if (limit === undefined || limit === 2 ** 31 - 1) return
  const old = draft.old
    .filter(({ metadata }) => !metadata.deletionTimestamp)
    .sort((a, b) => Number(revisionOf(a) - revisionOf(b)) || compareCreation(a, b))
  for (const one of old.slice(0, Math.max(0, old.length - limit))) {
    const { metadata, status } = one
    const settled = (metadata.generation ?? 0) <= (status?.observedGeneration ?? 0)
    if ((status?.replicas ?? 0) === 0 && replicasOf(one) === 0 && settled) draft.deleted.add(one)
  }
}
