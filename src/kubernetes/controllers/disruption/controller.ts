/**
 * The disruption controller (pkg/controller/disruption) maintains the status of PodDisruptionBudgets, which the eviction API checks.
 * budget.ts computes the status, and scales.ts gets the expected pod count.
 */

import { rethrowInvariant } from '../../../base/assert.js'
import { messageOf } from '../../../base/errors.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import { formatTime } from '../../api/meta/time.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { PodDisruptionBudget, PodDisruptionBudgetStatus } from '../../api/types/policy-v1.js'
import type { Informer } from '../../client/informer.js'
import { keyOf, podDisruptionBudgets, pods as podsResource, splitKey } from '../../client/resources.js'
import { isConflict, isNotFound } from '../../client/status-error.js'
import { type Controller, type ControllerKit, enqueueSelf, type ReconcileResult } from '../framework/controller.js'
import { namespaceIndexes } from '../framework/dependent-handler.js'
import { pace } from '../framework/pace.js'
import { goSelector, matcherOf } from '../framework/selector.js'
import { computeStatus, expectationOf, failedStatus, needsScale, staleDisruptionMs } from './budget.js'
import { disruptionDefinition } from './definition.js'
import { type CachedOwner, scalesOf, watchOwners } from './scales.js'

interface Caches {
  readonly budgets: Informer<PodDisruptionBudget>
  readonly pods: Informer<Pod>
  readonly owners: CachedOwner
}

/** Delay before retrying a budget whose status could not be computed. */
const retryMs = 30_000
/** Marks the queue key of a pod with a DisruptionTarget condition. Budget keys contain no colon. */
const podPrefix = 'pod:'

export const disruptionController: Controller = {
  name: disruptionDefinition.name,
  component: 'controllermanager',
  // Upstream has one worker.
  workers: 1,
  start(kit) {
    const caches: Caches = {
      // The pods' events can all arrive before the owner's, and the budget would then keep the old scale.
      owners: watchOwners(kit, (namespace) => {
        for (const budget of caches.budgets.cache.byIndex('namespace', namespace)) if (needsScale(budget)) kit.queue.add(keyOf(budget))
      }),
      budgets: kit.watch(podDisruptionBudgets, { indexes: namespaceIndexes }),
      pods: kit.watch(podsResource, {
        indexes: namespaceIndexes,
        trim: (pod) => {
          delete pod.spec
        },
      }),
    }
    const changed = (pod: Pod) => {
      const { namespace = '', name, labels } = pod.metadata
      const budgets = caches.budgets.cache.byIndex('namespace', namespace).filter(({ spec }) => matcherOf(spec?.selector)(labels))
      for (const budget of budgets) kit.queue.add(keyOf(budget))
      if (budgets.length > 1) {
        const message = `Pod "${namespace}"/"${name}" matches multiple PodDisruptionBudgets.  Chose "${budgets[0]?.metadata.name}" arbitrarily.`
        kit.events.event(pod, 'Warning', 'MultiplePodDisruptionBudgets', message)
      }
      if (staleDisruptionMs(pod, kit.now()) !== undefined) kit.queue.add(podPrefix + keyOf(pod))
    }
    caches.budgets.addHandler(enqueueSelf(kit.queue))
    // As upstream, a budget does not notice that a pod's labels have stopped matching until something else changes.
    caches.pods.addHandler({ add: changed, update: (_old, pod) => changed(pod), delete: changed })
    return (key, kit) => (key.startsWith(podPrefix) ? clearStaleDisruption(kit, caches, key) : reconcile(kit, caches, key))
  },
}

async function reconcile(kit: ControllerKit, caches: Caches, key: string): Promise<ReconcileResult | undefined> {
  const budget = caches.budgets.cache.get(key)
  if (!budget) {
    kit.writes.forget(key)
    return undefined
  }
  // As upstream, the budget is not queued when a pod stops matching, or when a custom resource that owns the selected pods is scaled. So
  // a later reconcile may write a new status although no event has queued the budget for it.
  kit.queue.mayWriteAgain(key)
  try {
    return await syncBudget(kit, caches, budget)
  } catch (error) {
    rethrowInvariant(error)
    // A conflict means that another write, such as an eviction, came first. Retry without marking the budget as failed.
    if (isConflict(error)) throw error
    await updateStatus(kit, caches, budget, failedStatus(budget, messageOf(error), kit.now()))
    return { requeueAfterMs: retryMs }
  }
}

async function syncBudget(kit: ControllerKit, caches: Caches, budget: PodDisruptionBudget): Promise<ReconcileResult | undefined> {
  const { namespace = '', name } = budget.metadata
  const matches = matcherOf(budget.spec?.selector)
  const pods = caches.pods.cache.byIndex('namespace', namespace).filter(({ metadata }) => matches(metadata.labels))
  if (pods.length === 0) kit.events.event(budget, 'Normal', 'NoPods', 'No matching pods found')
  let total = pods.length
  if (needsScale(budget)) {
    const scales = await scalesOf(kit.client, caches.owners, pods).catch((error: unknown) => {
      const message = `Failed to calculate the number of expected pods: ${messageOf(error)}`
      kit.events.event(budget, 'Warning', 'CalculateExpectedPodCountFailed', message)
      throw error
    })
    total = scales.count
    if (scales.unmanaged.length > 0)
      kit.events.event(
        budget,
        'Warning',
        'UnmanagedPods',
        `Pods selected by this PodDisruptionBudget (selector: ${goSelector(budget.spec?.selector)}) were found to be unmanaged. As a result, the status of the PDB cannot be calculated correctly, which may result in undefined behavior. To account for these pods please set ".spec.minAvailable" field of the PDB to an integer value.`,
      )
  }
  const { status, lingering, requeueAfterMs } = computeStatus(budget, pods, expectationOf(budget, total), kit.now())
  for (const pod of lingering)
    kit.events.event(pod, 'Warning', 'NotDeleted', `Pod was expected by PDB ${namespace}/${name} to be deleted but it wasn't`)
  await updateStatus(kit, caches, budget, status)
  await pace(kit, pods.length)
  return requeueAfterMs === undefined ? undefined : { requeueAfterMs }
}

async function updateStatus(
  kit: ControllerKit,
  { budgets }: Caches,
  budget: PodDisruptionBudget,
  status: PodDisruptionBudgetStatus,
): Promise<void> {
  if (semanticallyEqual(budget.status, status)) return
  try {
    // The update carries the resourceVersion, so it cannot overwrite an eviction that was charged to the budget meanwhile.
    kit.writes.wrote(keyOf(budget), budgets, await kit.client.updateStatus(podDisruptionBudgets, { ...budget, status }))
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
}

/** Sets DisruptionTarget to False on a pod that was marked for disruption but never deleted. */
async function clearStaleDisruption(kit: ControllerKit, { pods }: Caches, key: string): Promise<ReconcileResult | undefined> {
  const pod = pods.cache.get(key.slice(podPrefix.length))
  const left = pod && staleDisruptionMs(pod, kit.now())
  if (left === undefined) return undefined
  if (left > 0) return { requeueAfterMs: left }
  const { namespace, name } = splitKey(key.slice(podPrefix.length))
  const condition = {
    type: 'DisruptionTarget',
    status: 'False',
    reason: null,
    message: null,
    observedGeneration: pod?.metadata.generation,
    lastTransitionTime: formatTime(kit.now()),
  }
  const patch = { metadata: { uid: pod?.metadata.uid }, status: { conditions: [condition] } }
  const updated = await kit.client.patch(podsResource, name, 'strategic', patch, { namespace, subresource: 'status' })
  kit.writes.wrote(key, pods, updated)
  return undefined
}
