/**
 * The Deployment controller (pkg/controller/deployment) rolls out a new template by scaling ReplicaSets. Each reconcile gets one step from
 * reconcile.ts, applies it and updates the status. The resulting watch events trigger the next step.
 */

import { rethrowInvariant } from '../../../base/assert.js'
import { messageOf } from '../../../base/errors.js'
import { isGateOn } from '../../api/gates/history.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import type { InterestTerm } from '../../api/meta/interest.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { Deployment, DeploymentStatus, ReplicaSet } from '../../api/types/apps-v1.js'
import type { Pod } from '../../api/types/core-v1.js'
import { because, dueTo, versionOf } from '../../client/causes.js'
import type { Informer } from '../../client/informer.js'
import { deployments as deploymentsResource, keyOf, replicaSets as replicaSetsResource } from '../../client/resources.js'
import { isAlreadyExists, isNamespaceTerminating, isNotFound } from '../../client/status-error.js'
import { type Controller, type ControllerKit, enqueueSelf, type ReconcileResult } from '../framework/controller.js'
import { claimable, claimIndexes, dependentHandler, namespaceIndexes } from '../framework/dependent-handler.js'
import { createDependent, deleteDependent, tryAgain } from '../framework/dependents.js'
import { claim, controllerOf } from '../framework/ownership.js'
import { assertListed, type SelectedPods, watchSelectedPods } from '../framework/selected-pods.js'
import { isEmptySelector, matcherOf } from '../framework/selector.js'
import { trimPod } from '../framework/trim-pod.js'
import { deploymentDefinition } from './definition.js'
import type { Action, Plan } from './plan.js'
import { planDeployment } from './reconcile.js'
import { revisionAnnotation, templateKey } from './revision.js'
import { isRollingUpdate, replicasOf } from './rollout.js'
import { condition, hasProgressDeadline, withCondition } from './status.js'

interface Caches {
  readonly deployments: Informer<Deployment>
  readonly replicaSets: Informer<ReplicaSet>
  readonly pods: SelectedPods<Deployment>
}

export const deploymentController: Controller = {
  name: deploymentDefinition.name,
  start(kit) {
    const deployments = kit.watch(deploymentsResource, { indexes: namespaceIndexes })
    const caches: Caches = {
      deployments,
      replicaSets: kit.watch(replicaSetsResource, { indexes: claimIndexes }),
      // Pods are watched only to check whether old ones still run, so most fields are dropped.
      pods: watchSelectedPods(kit, deployments, podsToAwait, {
        indexes: claimIndexes,
        trim: (pod) => {
          const { ownerReferences, labels } = pod.metadata
          trimPod(pod)
          Object.assign(pod.metadata, { ownerReferences, labels })
        },
      }),
    }
    caches.deployments.addHandler(enqueueSelf(kit.queue))
    caches.replicaSets.addHandler(
      dependentHandler({
        owners: caches.deployments,
        selectorOf: ({ spec }) => spec?.selector,
        enqueue: (owner) => kit.queue.add(keyOf(owner)),
      }),
    )
    const podEnded = (pod: Pod) => enqueueRecreateOwner(kit, caches, pod)
    caches.pods.addHandler({
      delete: podEnded,
      update: (old, pod) => {
        // A rollout does not wait for a pod that its selector no longer matches.
        const isRelabelled = !semanticallyEqual(old.metadata.labels, pod.metadata.labels)
        if (isPodTerminal(pod) || isRelabelled) podEnded(old)
      },
    })
    return (key, kit) => reconcile(kit, caches, key)
  },
}

/** Only the Recreate strategy reads pods. It needs those that match the selector's matchLabels. */
function podsToAwait(deployment: Deployment): InterestTerm | undefined {
  const { metadata, spec } = deployment
  return isRollingUpdate(deployment) ? undefined : { namespace: metadata.namespace, labels: spec?.selector?.matchLabels }
}

/** Enqueues the pod's Deployment if it uses the Recreate strategy, which waits for all old pods to terminate. */
function enqueueRecreateOwner(kit: ControllerKit, { deployments, replicaSets }: Caches, pod: Pod): void {
  const { namespace } = pod.metadata
  const replicaSet = replicaSets.cache.get(`${namespace}/${controllerOf(pod)?.name}`)
  const deployment = deployments.cache.get(`${namespace}/${replicaSet && controllerOf(replicaSet)?.name}`)
  if (deployment && !isRollingUpdate(deployment)) kit.queue.add(keyOf(deployment))
}

async function reconcile(kit: ControllerKit, caches: Caches, key: string): Promise<ReconcileResult | undefined> {
  const deployment = caches.deployments.cache.get(key)
  if (!deployment) {
    kit.writes.forget(key)
    return undefined
  }
  if (isEmptySelector(deployment.spec?.selector)) return rejectEmptySelector(kit, caches, deployment)
  const matches = matcherOf(deployment.spec?.selector)
  const replicaSets = await claim({
    client: kit.client,
    writes: kit.writes,
    owner: deployment,
    ownerResource: deploymentsResource,
    informer: caches.replicaSets,
    candidates: claimable(caches.replicaSets.cache, deployment),
    matches,
  })
  await caches.pods.listedFor(deployment)
  assertListed(caches.pods, deployment)
  const hasRunningPods = (uid: string) =>
    caches.pods.cache.byIndex('claim', uid).some((pod) => matches(pod.metadata.labels) && !isPodTerminal(pod))
  const plan = planDeployment({ deployment, replicaSets, hasRunningPods, now: kit.now() })
  for (const action of plan.actions) await applyAction(kit, caches, deployment, action)
  await updateStatus(dueToDeadline(kit, deployment, plan.status), caches, deployment, plan)
  return plan.requeueAfterMs === undefined ? undefined : { requeueAfterMs: plan.requeueAfterMs }
}

/** The progress deadline counts from the last progress. */
function dueToDeadline(kit: ControllerKit, deployment: Deployment, status: Deployment['status']): ControllerKit {
  const [was, is] = [deployment.status, status].map((one) => one?.conditions?.some(({ reason }) => reason === 'ProgressDeadlineExceeded'))
  if (was || !is) return kit
  const fields = ['spec.progressDeadlineSeconds', 'status.conditions[Progressing]']
  return dueTo(kit, versionOf(deploymentsResource, deployment), fields, 'progressDeadlineSeconds had passed')
}

async function rejectEmptySelector(kit: ControllerKit, caches: Caches, deployment: Deployment): Promise<undefined> {
  kit.events.event(deployment, 'Warning', 'SelectingAll', 'This deployment is selecting all pods. A non-empty selector is required.')
  const { generation } = deployment.metadata
  if ((deployment.status?.observedGeneration ?? 0) < (generation ?? 0))
    await updateStatus(kit, caches, deployment, { actions: [], status: { ...deployment.status, observedGeneration: generation } })
  return undefined
}

async function applyAction(kit: ControllerKit, caches: Caches, deployment: Deployment, action: Action): Promise<void> {
  const key = keyOf(deployment)
  const { name } = action.replicaSet.metadata
  switch (action.type) {
    case 'create': {
      await createReplicaSet(kit, caches, deployment, action.replicaSet)
      const to = replicasOf(action.replicaSet)
      if (to > 0) kit.events.event(deployment, 'Normal', 'ScalingReplicaSet', `Scaled up replica set ${name} from 0 to ${to}`)
      return
    }
    case 'update': {
      kit.writes.wrote(key, caches.replicaSets, await kit.client.update(replicaSetsResource, action.replicaSet))
      const to = replicasOf(action.replicaSet)
      if (to !== action.from)
        kit.events.event(
          deployment,
          'Normal',
          'ScalingReplicaSet',
          `Scaled ${to > action.from ? 'up' : 'down'} replica set ${name} from ${action.from} to ${to}`,
        )
      return
    }
    case 'delete':
      await deleteDependent(because(kit, 'it was beyond revisionHistoryLimit'), key, caches.replicaSets, action.replicaSet)
  }
}

async function createReplicaSet(kit: ControllerKit, caches: Caches, deployment: Deployment, replicaSet: ReplicaSet): Promise<void> {
  try {
    await createDependent(kit, keyOf(deployment), caches.replicaSets, replicaSet)
  } catch (error) {
    rethrowInvariant(error)
    if (isNamespaceTerminating(error)) throw error
    if (isAlreadyExists(error)) return resolveCollision(kit, caches, deployment, replicaSet)
    const message = `Failed to create new replica set "${replicaSet.metadata.name}": ${messageOf(error)}`
    if (hasProgressDeadline(deployment)) {
      const failed = condition('Progressing', 'False', 'ReplicaSetCreateError', message, kit.now())
      const conditions = withCondition(deployment.status?.conditions ?? [], failed)
      // observedGeneration stays behind. Beside the old counts, a current one would mean that the rollout is complete.
      // The refusal is reported and retried even if this write fails.
      await updateStatus(kit, caches, deployment, { actions: [], status: { ...deployment.status, conditions } }).catch(rethrowInvariant)
    }
    kit.events.event(deployment, 'Warning', 'ReplicaSetCreateError', message)
    throw error
  }
}

/** Handles AlreadyExists: either the cache does not have this Deployment's own ReplicaSet yet, or the template hash collides. */
async function resolveCollision(kit: ControllerKit, caches: Caches, deployment: Deployment, replicaSet: ReplicaSet): Promise<void> {
  const { name, namespace = '' } = replicaSet.metadata
  const found = await kit.client.get(replicaSetsResource, name, { namespace })
  if (
    controllerOf(found)?.uid === deployment.metadata.uid &&
    templateKey(found.spec?.template) === templateKey(replicaSet.spec?.template)
  ) {
    kit.writes.wrote(keyOf(deployment), caches.replicaSets, found)
    throw tryAgain(`replica set "${name}" already exists`)
  }
  const collisionCount = (deployment.status?.collisionCount ?? 0) + 1
  await updateStatus(kit, caches, deployment, { actions: [], status: { ...deployment.status, collisionCount } })
  throw tryAgain(`hash collision of replica set "${name}"`)
}

/** Writes the status and the revision annotation in one request. A Deployment's status subresource accepts annotation changes. */
async function updateStatus(kit: ControllerKit, caches: Caches, deployment: Deployment, { status, revision }: Plan): Promise<void> {
  if (!isGateOn('DeploymentReplicaSetTerminatingReplicas', kit.settings)) delete status.terminatingReplicas
  if (revision === undefined && semanticallyEqual(withoutZeroes(deployment.status), withoutZeroes(status))) return
  const annotations =
    revision === undefined ? deployment.metadata.annotations : { ...deployment.metadata.annotations, [revisionAnnotation]: revision }
  try {
    const next = { ...deployment, metadata: { ...deployment.metadata, ...(annotations ? { annotations } : {}) }, status }
    kit.writes.wrote(keyOf(deployment), caches.deployments, await kit.client.updateStatus(deploymentsResource, next))
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
}

function withoutZeroes(status: DeploymentStatus | undefined): object {
  return Object.fromEntries(Object.entries(status ?? {}).filter(([key, value]) => value !== 0 || key === 'collisionCount'))
}
