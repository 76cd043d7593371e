/**
 * The disruption controller (pkg/controller/disruption): keeps the status of PodDisruptionBudgets, by which the eviction API judges.
 * budget.ts counts, scales.ts asks how many pods there are meant to be.
 */

import { semanticallyEqual } from '../../api/meta/equality.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { PodDisruptionBudget, PodDisruptionBudgetStatus } from '../../api/types/policy-v1.js'
import { messageOf } from '../../base/errors.js'
import type { Informer } from '../../client/informer.js'
import { keyOf, podDisruptionBudgets, pods as podsResource, splitKey } from '../../client/resources.js'
import { isConflict, isNotFound } from '../../client/status-error.js'
import { formatTime } from '../../client/time.js'
import { type Controller, type ControllerKit, enqueueSelf, type Settled } from '../framework/controller.js'
import { namespaceIndexes } from '../framework/dependent-handler.js'
import { pace } from '../framework/pace.js'
import { matcherOf } from '../framework/selector.js'
import { expectationOf, failedStatus, judge, needsScale, staleDisruptionMs } from './budget.js'
import { scalesOf } from './scales.js'

interface Caches {
  readonly budgets: Informer<PodDisruptionBudget>
  readonly pods: Informer<Pod>
}

/** How soon a budget that could not be counted is counted again. */
const retryMs = 30_000
/** Keys of pods that were told to go; no budget's key has a colon. */
const podPrefix = 'pod:'

export const disruptionController: Controller = {
  name: 'disruption-controller',
  component: 'controllermanager',
  // Upstream has one worker.
  workers: 1,
  start(kit) {
    const caches: Caches = {
      budgets: kit.watch(podDisruptionBudgets, { indexes: namespaceIndexes }),
      pods: kit.watch(podsResource, {
        indexes: namespaceIndexes,
        trim: (pod) => {
          delete pod.spec
        },
      }),
    }
    const changed = (pod: Pod) => {
      for (const budget of caches.budgets.cache.byIndex('namespace', pod.metadata.namespace ?? ''))
        if (matcherOf(budget.spec?.selector)(pod.metadata.labels)) kit.queue.add(keyOf(budget))
      if (staleDisruptionMs(pod, kit.now()) !== undefined) kit.queue.add(podPrefix + keyOf(pod))
    }
    caches.budgets.addHandler(enqueueSelf(kit.queue))
    caches.pods.addHandler({
      add: changed,
      delete: changed,
      update(old, pod) {
        if (!semanticallyEqual(old.metadata.labels, pod.metadata.labels)) changed(old)
        changed(pod)
      },
    })
    return (key) => (key.startsWith(podPrefix) ? forgetDisruption(kit, caches, key) : reconcile(kit, caches, key))
  },
}

async function reconcile(kit: ControllerKit, caches: Caches, key: string): Promise<Settled | undefined> {
  const budget = caches.budgets.cache.get(key)
  if (!budget) {
    kit.writes.forget(key)
    return undefined
  }
  try {
    return await count(kit, caches, budget)
  } catch (error) {
    // An eviction was quicker, or there is no answer: nothing is known to be wrong with the budget.
    if (isConflict(error)) throw error
    await report(kit, caches, budget, failedStatus(budget, messageOf(error), kit.now()))
    return { againAfterMs: retryMs }
  }
}

async function count(kit: ControllerKit, caches: Caches, budget: PodDisruptionBudget): Promise<Settled | undefined> {
  const { namespace = '', name } = budget.metadata
  const matches = matcherOf(budget.spec?.selector)
  const pods = caches.pods.cache.byIndex('namespace', namespace).filter(({ metadata }) => matches(metadata.labels))
  if (pods.length === 0) kit.events.event(budget, 'Normal', 'NoPods', 'No matching pods found')
  let total = pods.length
  if (needsScale(budget)) {
    const scales = await scalesOf(kit.client, pods).catch((error: unknown) => {
      const what = `Failed to calculate the number of expected pods: ${messageOf(error)}`
      kit.events.event(budget, 'Warning', 'CalculateExpectedPodCountFailed', what)
      throw error
    })
    total = scales.count
    if (scales.unmanaged.length > 0)
      kit.events.event(
        budget,
        'Warning',
        'UnmanagedPods',
        `Pods selected by this PodDisruptionBudget (selector: ${JSON.stringify(budget.spec?.selector)}) were found to be unmanaged. As a result, the status of the PDB cannot be calculated correctly, which may result in undefined behavior. To account for these pods please set ".spec.minAvailable" field of the PDB to an integer value.`,
      )
  }
  const { status, lingering, againAfterMs } = judge(budget, pods, expectationOf(budget, total), kit.now())
  for (const pod of lingering)
    kit.events.event(pod, 'Warning', 'NotDeleted', `Pod was expected by PDB ${namespace}/${name} to be deleted but it wasn't`)
  await report(kit, caches, budget, status)
  await pace(kit, pods.length)
  return againAfterMs === undefined ? undefined : { againAfterMs }
}

async function report(
  kit: ControllerKit,
  { budgets }: Caches,
  budget: PodDisruptionBudget,
  status: PodDisruptionBudgetStatus,
): Promise<void> {
  if (semanticallyEqual(budget.status, status)) return
  try {
    // With its resourceVersion: an eviction that was paid for meanwhile must not be forgotten.
    kit.writes.wrote(keyOf(budget), budgets, await kit.client.updateStatus(podDisruptionBudgets, { ...budget, status }))
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
}

/** A pod that was to be disrupted and still runs long after is told that it may stay. */
async function forgetDisruption(kit: ControllerKit, { pods }: Caches, key: string): Promise<Settled | undefined> {
  const pod = pods.cache.get(key.slice(podPrefix.length))
  const left = pod && staleDisruptionMs(pod, kit.now())
  if (left === undefined) return undefined
  if (left > 0) return { againAfterMs: left }
  const { namespace, name } = splitKey(key.slice(podPrefix.length))
  const condition = { type: 'DisruptionTarget', status: 'False', reason: null, message: null, lastTransitionTime: formatTime(kit.now()) }
  const patch = { metadata: { uid: pod?.metadata.uid }, status: { conditions: [condition] } }
  const updated = await kit.client.patch(podsResource, name, 'strategic', patch, { namespace, subresource: 'status' })
  kit.writes.wrote(key, pods, updated)
  return undefined
}
