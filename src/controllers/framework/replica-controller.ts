/**
 * As many pods as the spec asks for, no more, no fewer: the controller of ReplicaSets and of ReplicationControllers, which
 * differ in little but their selectors (pkg/controller/replicaset, which upstream shares likewise). Pure parts in replicas.ts.
 * Duplicates are kept away by reading its own writes, not by counted expectations: see client/consistency.ts.
 */

import { semanticallyEqual } from '../../api/meta/equality.js'
import type { ReplicaSetStatus } from '../../api/types/apps-v1.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { LabelSelector } from '../../api/types/meta-v1.js'
import { messageOf } from '../../base/errors.js'
import type { Informer } from '../../client/informer.js'
import { keyOf, pods as podsResource, type ResourceType } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import { mutated } from '../mutants.js'
import { type Controller, type ControllerKit, enqueueSelf, type Settled } from './controller.js'
import { claimable, claimIndexes, dependentHandler, namespaceIndexes } from './dependent-handler.js'
import { claim, controllerOf, controllerReference } from './ownership.js'
import { pace } from './pace.js'
import { createPods, deletePods } from './pod-control.js'
import { availableInMs, isPodActive, podFromTemplate } from './pods.js'
import { planReplicas, type ReplicaPlan, type Replicated, replicaSetStatus } from './replicas.js'
import { matcherOf } from './selector.js'

export interface ReplicaKind<T extends Replicated> extends Pick<Controller, 'name' | 'component'> {
  readonly resource: ResourceType<T>
  readonly selectorOf: (owner: T) => LabelSelector | undefined
  /** The status as the kind has it. */
  readonly statusOf: (status: ReplicaSetStatus) => T['status']
}

interface Caches<T extends Replicated> {
  readonly kind: ReplicaKind<T>
  readonly replicaSets: Informer<T>
  readonly pods: Informer<Pod>
}

export function replicaController<T extends Replicated>(kind: ReplicaKind<T>): Controller {
  return {
    name: kind.name,
    ...(kind.component === undefined ? {} : { component: kind.component }),
    start(kit) {
      const caches: Caches<T> = {
        kind,
        replicaSets: kit.watch(kind.resource, { indexes: { ...namespaceIndexes, ...claimIndexes } }),
        pods: kit.watch(podsResource, {
          indexes: claimIndexes,
          // Of what they run, only the sidecars' names are of interest: their restarts count.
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
      return (key) => reconcile(kit, caches, key)
    },
  }
}

async function reconcile<T extends Replicated>(kit: ControllerKit, caches: Caches<T>, key: string): Promise<Settled | undefined> {
  const replicaSet = caches.replicaSets.cache.get(key)
  if (!replicaSet) {
    kit.writes.forget(key)
    return undefined
  }
  // Pods that have ended are nobody's replicas; they are neither adopted nor released.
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
  if (!replicaSet.metadata.deletionTimestamp)
    failure = await manage(kit, caches.pods, replicaSet, planReplicas(replicaSet, pods, relatedPods(caches, replicaSet), kit.now()))
  // Read before the status write: a pod that becomes available during the write still needs another reconcile.
  const observedAt = kit.now()
  // The status is of what was observed, before the changes just made: they will be observed in their turn.
  const updated = await reportStatus(kit, caches, replicaSet, pods, failure)
  if (failure !== undefined) throw failure
  const settled = requeueForAvailability(updated, pods, observedAt)
  if ((updated.status?.replicas ?? 0) === (updated.spec?.replicas ?? 1)) await pace(kit, pods.length)
  return settled
}

/** Pods of all ReplicaSets with this one's owner (of a Deployment: its other revisions). */
function relatedPods<T extends Replicated>({ replicaSets, pods }: Caches<T>, replicaSet: T): Pod[] {
  const owner = controllerOf(replicaSet)
  const family = owner ? replicaSets.cache.byIndex('claim', owner.uid) : [replicaSet]
  return family.flatMap(({ metadata }) => pods.cache.byIndex('claim', metadata.uid ?? ''))
}

/** Carries the plan out; returns the first failure. */
async function manage(
  kit: ControllerKit,
  pods: Informer<Pod>,
  replicaSet: Replicated,
  { create: needed, remove: surplus }: ReplicaPlan,
): Promise<unknown> {
  const create = mutated(kit.settings.mutants, 'one-pod-short') ? Math.max(0, needed - 1) : needed
  const remove = mutated(kit.settings.mutants, 'surplus-kept') ? [] : surplus
  const { namespace = '', name } = replicaSet.metadata
  const podOf = () => podFromTemplate(replicaSet.spec?.template ?? {}, namespace, `${name}-`, controllerReference(replicaSet))
  return (await createPods(kit, pods, replicaSet, create, podOf)) ?? deletePods(kit, pods, replicaSet, remove)
}

async function reportStatus<T extends Replicated>(
  kit: ControllerKit,
  caches: Caches<T>,
  replicaSet: T,
  pods: readonly Pod[],
  failure: unknown,
): Promise<T> {
  const observed = replicaSetStatus(replicaSet, pods, failure === undefined ? undefined : { message: messageOf(failure) }, kit.now())
  const status = caches.kind.statusOf(observed)
  const seen = mutated(kit.settings.mutants, 'rewritten-at-start') ? { 'seen-by': String(kit.context.self.incarnation) } : undefined
  if (!seen && semanticallyEqual(withZeroes(replicaSet.status), withZeroes(status))) return replicaSet
  try {
    const updated = await kit.client.updateStatus(caches.kind.resource, {
      ...replicaSet,
      ...(seen ? { metadata: { ...replicaSet.metadata, annotations: { ...replicaSet.metadata.annotations, ...seen } } } : {}),
      status,
    })
    kit.writes.wrote(keyOf(replicaSet), caches.replicaSets, updated)
    return updated
  } catch (error) {
    if (isNotFound(error)) return replicaSet
    throw error
  }
}

/** Counts of 0 are left out of what is stored by encoders that omit them; either form means the same. */
function withZeroes(status: Replicated['status']): object {
  return Object.fromEntries(Object.entries(status ?? {}).filter(([, value]) => value !== 0))
}

/** A ready pod becomes available by the passing of time alone: nobody tells us. */
function requeueForAvailability({ spec, status }: Replicated, pods: readonly Pod[], now: number): Settled | undefined {
  const minReadySeconds = spec?.minReadySeconds ?? 0
  if (minReadySeconds === 0 || (status?.availableReplicas ?? 0) === (status?.readyReplicas ?? 0)) return undefined
  const waits = pods.map((pod) => availableInMs(pod, minReadySeconds, now) ?? 0).filter((ms) => ms > 0)
  return waits.length > 0 ? { againAfterMs: Math.min(...waits) + 1 } : undefined
}
