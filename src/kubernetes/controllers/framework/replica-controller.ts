/**
 * The controller for ReplicaSets and ReplicationControllers, which differ mainly in their selectors. Upstream shares the code too
 * (pkg/controller/replicaset). The pure logic is in replicas.ts. It avoids duplicate pods by waiting for its own writes
 * (client/consistency.ts), where upstream uses expectations.
 */

import { assert } from '../../../base/assert.js'
import { messageOf } from '../../../base/errors.js'
import { minOf } from '../../../base/lists.js'
import { isGateOn } from '../../api/gates/history.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import type { ReplicaSetStatus } from '../../api/types/apps-v1.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { LabelSelector } from '../../api/types/meta-v1.js'
import { because } from '../../client/causes.js'
import type { Informer } from '../../client/informer.js'
import { keyOf, type ResourceType } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import { dueToAvailability, failKeepingTimer } from './availability.js'
import { type Controller, type ControllerKit, enqueueSelf, type ReconcileResult } from './controller.js'
import { claimable, claimIndexes, dependentHandler, namespaceIndexes } from './dependent-handler.js'
import { claim, controllerOf, controllerReference } from './ownership.js'
import { pace } from './pace.js'
import { createPods, deletePods } from './pod-control.js'
import { availableInMs, isPodActive, podFromTemplate } from './pods.js'
import { planReplicas, type ReplicaPlan, type Replicated, replicaSetStatus } from './replicas.js'
import { assertListed, type SelectedPods, watchClaimablePods } from './selected-pods.js'
import { matcherOf } from './selector.js'

export interface ReplicaKind<T extends Replicated> extends Pick<Controller, 'name' | 'component'> {
  readonly resource: ResourceType<T>
  readonly selectorOf: (owner: T) => LabelSelector | undefined
  /** Converts a ReplicaSet status to this kind's status. */
  readonly statusOf: (status: ReplicaSetStatus) => T['status']
}

interface Caches<T extends Replicated> {
  readonly kind: ReplicaKind<T>
  readonly replicaSets: Informer<T>
  readonly pods: SelectedPods<T>
}

export function replicaController<T extends Replicated>(kind: ReplicaKind<T>): Controller {
  return {
    name: kind.name,
    ...(kind.component === undefined ? {} : { component: kind.component }),
    start(kit) {
      const replicaSets = kit.watch(kind.resource, { indexes: { ...namespaceIndexes, ...claimIndexes } })
      const caches: Caches<T> = {
        kind,
        replicaSets,
        pods: watchClaimablePods(kit, replicaSets, kind.selectorOf, {
          // Of the containers, keep only the sidecars, whose restart counts affect the deletion order.
          trim: (pod) => {
            const { nodeName, initContainers = [] } = pod.spec ?? {}
            pod.spec = {
              containers: [],
              nodeName,
              initContainers: initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always'),
            }
          },
        }),
      }
      caches.replicaSets.addHandler(enqueueSelf(kit.queue))
      caches.pods.addHandler(
        dependentHandler({ owners: caches.replicaSets, selectorOf: kind.selectorOf, enqueue: (owner) => kit.queue.add(keyOf(owner)) }),
      )
      return (key, kit) => reconcile(kit, caches, key)
    },
  }
}

async function reconcile<T extends Replicated>(kit: ControllerKit, caches: Caches<T>, key: string): Promise<ReconcileResult | undefined> {
  const replicaSet = caches.replicaSets.cache.get(key)
  if (!replicaSet) {
    kit.writes.forget(key)
    return undefined
  }
  await caches.pods.listedFor(replicaSet)
  assertListed(caches.pods, replicaSet)
  // Terminal pods are not replicas, and are neither adopted nor released.
  const candidates = claimable(caches.pods.cache, replicaSet).filter(
    (pod) => isPodActive(pod) || pod.metadata.deletionTimestamp !== undefined,
  )
  const pods = await claim({
    client: kit.client,
    writes: kit.writes,
    owner: replicaSet,
    ownerResource: caches.kind.resource,
    informer: caches.pods,
    candidates,
    matches: matcherOf(caches.kind.selectorOf(replicaSet)),
  })
  let failure: unknown
  const counted = because(kit, `${pods.filter(isPodActive).length} of ${replicaSet.spec?.replicas ?? 1} replicas existed`)
  if (!replicaSet.metadata.deletionTimestamp)
    failure = await manageReplicas(
      counted,
      caches.pods,
      replicaSet,
      planReplicas(replicaSet, pods, relatedPods(caches, replicaSet), kit.now(), kit.settings),
    )
  // Read before the status write: a pod that becomes available during the write still needs another reconcile.
  const observedAt = kit.now()
  // The status describes the pods as observed. The changes just made trigger another reconcile.
  const caused = dueToAvailability(kit, replicaSet, pods, replicaSet.status?.availableReplicas)
  const updated = await updateStatus(caused, caches, replicaSet, pods, failure)
  const result = requeueForAvailability(updated, pods, observedAt)
  if (failure !== undefined) failKeepingTimer(kit, key, failure, result?.requeueAfterMs)
  if ((updated.status?.replicas ?? 0) === (updated.spec?.replicas ?? 1)) await pace(kit, pods.length)
  return result
}

/** Returns the pods of all ReplicaSets with the same owner, such as the revisions of one Deployment. Without an owner there are none. */
function relatedPods<T extends Replicated>({ replicaSets, pods }: Caches<T>, replicaSet: T): Pod[] {
  const owner = controllerOf(replicaSet)
  const siblings = owner ? replicaSets.cache.byIndex('claim', owner.uid) : []
  return siblings.flatMap(({ metadata }) => pods.cache.byIndex('claim', metadata.uid ?? ''))
}

/** Creates and deletes the plan's pods, and returns the first error. */
async function manageReplicas(
  kit: ControllerKit,
  pods: Informer<Pod>,
  replicaSet: Replicated,
  { create, remove }: ReplicaPlan,
): Promise<unknown> {
  assert(!replicaSet.metadata.deletionTimestamp, 'an owner that is being deleted does not scale')
  assert(
    remove.every((pod) => isPodActive(pod)),
    'only active pods are scaled away',
  )
  const { namespace = '', name } = replicaSet.metadata
  const podOf = () => podFromTemplate(replicaSet.spec?.template ?? {}, namespace, `${name}-`, controllerReference(replicaSet))
  return (await createPods(kit, pods, replicaSet, create, podOf)) ?? deletePods(kit, pods, replicaSet, remove)
}

async function updateStatus<T extends Replicated>(
  kit: ControllerKit,
  caches: Caches<T>,
  replicaSet: T,
  pods: readonly Pod[],
  failure: unknown,
): Promise<T> {
  const observed = replicaSetStatus(
    replicaSet,
    pods,
    failure === undefined ? undefined : { message: messageOf(failure) },
    kit.now(),
    kit.settings,
  )
  if (!isGateOn('DeploymentReplicaSetTerminatingReplicas', kit.settings)) delete observed.terminatingReplicas
  const status = caches.kind.statusOf(observed)
  if (semanticallyEqual(withoutZeroes(replicaSet.status), withoutZeroes(status))) return replicaSet
  try {
    const updated = await kit.client.updateStatus(caches.kind.resource, { ...replicaSet, status })
    kit.writes.wrote(keyOf(replicaSet), caches.replicaSets, updated)
    return updated
  } catch (error) {
    if (isNotFound(error)) return replicaSet
    throw error
  }
}

/** Drops zero counts before a comparison, because some encoders omit them. */
function withoutZeroes(status: Replicated['status']): object {
  return Object.fromEntries(Object.entries(status ?? {}).filter(([, value]) => value !== 0))
}

/** No event signals that minReadySeconds has passed, so requeue for that time. */
function requeueForAvailability({ spec, status }: Replicated, pods: readonly Pod[], now: number): ReconcileResult | undefined {
  const minReadySeconds = spec?.minReadySeconds ?? 0
  if (minReadySeconds === 0 || (status?.availableReplicas ?? 0) === (status?.readyReplicas ?? 0)) return undefined
  const waits = pods.map((pod) => availableInMs(pod, minReadySeconds, now) ?? 0).filter((ms) => ms > 0)
  return waits.length > 0 ? { requeueAfterMs: minOf(waits) + 1 } : undefined
}
