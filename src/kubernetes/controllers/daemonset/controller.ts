/**
 * The DaemonSet controller (pkg/controller/daemon) runs one pod on every eligible node. reconcile.ts computes the plan and history.ts
 * manages the revisions. The scheduler binds the pods.
 */

import { assert } from '../../../base/assert.js'
import { minOf } from '../../../base/lists.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import type { ControllerRevision, DaemonSet, DaemonSetStatus } from '../../api/types/apps-v1.js'
import type { Node, Pod } from '../../api/types/core-v1.js'
import { because } from '../../client/causes.js'
import type { Informer } from '../../client/informer.js'
import { controllerRevisions, daemonSets as daemonSetsResource, keyOf, nodes as nodesResource } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import { dueToAvailability, failKeepingTimer } from '../framework/availability.js'
import { type Controller, type ControllerKit, enqueueSelf, type ReconcileResult } from '../framework/controller.js'
import { claimable, claimIndexes, dependentHandler, namespaceIndexes } from '../framework/dependent-handler.js'
import { claim, controllerOf } from '../framework/ownership.js'
import { pace } from '../framework/pace.js'
import { createPods, deletePods } from '../framework/pod-control.js'
import { availabilityTime, availableInMs } from '../framework/pods.js'
import { assertListed, type SelectedPods, watchClaimablePods } from '../framework/selected-pods.js'
import { isEmptySelector, matcherOf } from '../framework/selector.js'
import { daemonSetDefinition } from './definition.js'
import { constructHistory, trimHistory } from './history.js'
import { nodeOf, nodeShouldRunPod, podFor } from './placement.js'
import { daemonSetStatus, type Observed, type Plan, planDaemonSet } from './reconcile.js'

/** The most pods to create, and to delete, in one reconcile (daemon_controller.go BurstReplicas). */
const burst = 250
const backoffMsMin = 1_000
const backoffMsMax = 900_000

interface State {
  readonly sets: Informer<DaemonSet>
  readonly pods: SelectedPods<DaemonSet>
  readonly revisions: Informer<ControllerRevision>
  readonly nodes: Informer<Node>
  /** Backoff for deleting failed pods, keyed by DaemonSet, generation and node: the last deletion and the delay before the next. */
  readonly failures: Map<string, { readonly at: number; readonly delayMs: number }>
}

export const daemonSetController: Controller = {
  name: daemonSetDefinition.name,
  // Upstream's --concurrent-daemonset-syncs.
  workers: 2,
  start(kit) {
    const sets = kit.watch(daemonSetsResource, { indexes: namespaceIndexes })
    const state: State = {
      sets,
      pods: watchClaimablePods(kit, sets, ({ spec }) => spec?.selector, {
        // Of a pod's spec, only the target node is read.
        trim: (pod) => {
          const { nodeName, affinity } = pod.spec ?? {}
          pod.spec = { containers: [], nodeName, ...(nodeName ? {} : { affinity }) }
        },
      }),
      revisions: kit.watch(controllerRevisions, { indexes: claimIndexes }),
      nodes: kit.watch(nodesResource, {
        trim: (node) => {
          delete node.status
        },
      }),
      failures: new Map(),
    }
    const { pods, revisions, nodes } = state
    const options = {
      owners: sets,
      selectorOf: ({ spec }: DaemonSet) => spec?.selector,
      enqueue: (owner: DaemonSet) => kit.queue.add(keyOf(owner)),
    }
    const ofRevisions = dependentHandler<DaemonSet, ControllerRevision>(options)
    sets.addHandler(enqueueSelf(kit.queue))
    pods.addHandler(dependentHandler<DaemonSet, Pod>(options))
    // Ignore a new revision that has a controller: this controller created it, or it belongs to another owner.
    revisions.addHandler({ ...ofRevisions, add: (revision) => (controllerOf(revision) ? undefined : ofRevisions.add?.(revision)) })
    const enqueueIf = (isAffected: (set: DaemonSet) => boolean): void => {
      for (const set of sets.cache.list()) if (isAffected(set)) options.enqueue(set)
    }
    const mayRunOn = (node: Node): void => enqueueIf((set) => nodeShouldRunPod(set, node).stay)
    nodes.addHandler({
      add: mayRunOn,
      delete: mayRunOn,
      update(old, node) {
        if (!semanticallyEqual([old.metadata.labels, old.spec?.taints], [node.metadata.labels, node.spec?.taints]))
          enqueueIf((set) => isAffectedByChange(state, set, old, node))
      },
    })
    return (key, kit) => reconcile(kit, state, key)
  },
}

/** As upstream, a NoSchedule taint on a node that has the pod changes the counts only when something else causes a reconcile. */
function isAffectedByChange({ pods }: State, set: DaemonSet, old: Node, node: Node): boolean {
  const before = nodeShouldRunPod(set, old)
  const after = nodeShouldRunPod(set, node)
  const hasPod = (): boolean => pods.cache.byIndex('claim', set.metadata.uid ?? '').some((pod) => nodeOf(pod) === node.metadata.name)
  if (before.stay !== after.stay) return true
  if (set.status?.numberMisscheduled) return before.start !== after.start || hasPod()
  return before.start !== after.start && !hasPod()
}

async function reconcile(kit: ControllerKit, state: State, key: string): Promise<ReconcileResult | undefined> {
  const set = state.sets.cache.get(key)
  if (!set) {
    kit.writes.forget(key)
    return undefined
  }
  if (isEmptySelector(set.spec?.selector)) {
    kit.events.event(set, 'Warning', 'SelectingAll', 'This daemon set is selecting all pods. A non-empty selector is required.')
    return undefined
  }
  // The revisions may be deleted before the DaemonSet, and without them the status cannot be computed.
  if (set.metadata.deletionTimestamp) return undefined
  const matches = matcherOf(set.spec?.selector)
  const owned = { client: kit.client, writes: kit.writes, owner: set, ownerResource: daemonSetsResource, matches }
  await state.pods.listedFor(set)
  assertListed(state.pods, set)
  const revisions = await claim({ ...owned, informer: state.revisions, candidates: claimable(state.revisions.cache, set) })
  const pods = await claim({ ...owned, informer: state.pods, candidates: claimable(state.pods.cache, set) })
  const history = await constructHistory(kit, state, set, revisions, pods)
  const waitMs = (node: string) => {
    const failure = state.failures.get(failureKey(set, node))
    return failure ? Math.max(0, failure.at + failure.delayMs - kit.context.clock.monotonic()) : 0
  }
  const observed: Observed = {
    set,
    pods,
    nodes: state.nodes.cache.list(),
    hash: history.hash,
    now: availabilityTime(kit.now(), kit.settings),
    waitMs,
  }
  const plan = planDaemonSet(observed)
  const status = daemonSetStatus(observed)
  const counted = set.status?.numberAvailable ?? 0
  // A node can have two available pods during a surge, and counts once.
  const caused = (status.numberAvailable ?? 0) > counted ? dueToAvailability(kit, set, pods, counted) : kit
  const failure = await applyPlan(caused, state, set, plan, history.hash)
  if (failure === undefined) await trimHistory(kit, state, set, history, pods)
  await updateStatus(caused, state, set, status)
  const waits = pods.flatMap((pod) => availableInMs(pod, set.spec?.minReadySeconds ?? 0, observed.now) || [])
  if (plan.requeueAfterMs !== undefined) waits.push(plan.requeueAfterMs)
  if (failure !== undefined) failKeepingTimer(kit, key, failure, waits.length > 0 ? minOf(waits) + 1 : undefined)
  await pace(kit, pods.length + observed.nodes.length)
  return waits.length > 0 ? { requeueAfterMs: minOf(waits) + 1 } : undefined
}

function failureKey({ metadata, status }: DaemonSet, node: string): string {
  return `${metadata.uid}/${status?.observedGeneration ?? 0}/${node}`
}

/** Creates and deletes the plan's pods. Returns an error if any request failed. */
async function applyPlan(kit: ControllerKit, state: State, set: DaemonSet, plan: Plan, hash: string): Promise<unknown> {
  assert(!set.metadata.deletionTimestamp, 'a deleted DaemonSet changes no pod')
  for (const pod of plan.ended) {
    const { namespace, name } = pod.metadata
    const node = nodeOf(pod) ?? ''
    const what = `daemon pod ${namespace}/${name} on node ${node}, will try to`
    if (pod.status?.phase !== 'Failed') kit.events.event(set, 'Normal', 'SucceededDaemonPod', `Found succeeded ${what} delete it`)
    else {
      recordFailure(state, failureKey(set, node), kit.context.clock.monotonic())
      kit.events.event(set, 'Warning', 'FailedDaemonPod', `Found failed ${what} kill it`)
    }
  }
  const create = plan.create.slice(0, burst)
  const remove = plan.remove.slice(0, burst)
  const made = await createPods(because(kit, 'an eligible node lacked a current pod'), state.pods, set, create.length, (ordinal) =>
    podFor(set, create[ordinal] ?? '', hash),
  )
  return (await deletePods(because(kit, 'it was outdated, finished or not wanted on its node'), state.pods, set, remove)) ?? made
}

/** Doubles the backoff for a node on which pods keep failing. */
function recordFailure({ failures }: State, key: string, now: number): void {
  const before = failures.get(key)
  for (const [old, { at }] of failures) if (now - at > 2 * backoffMsMax) failures.delete(old)
  const isExpired = !before || now - before.at > 2 * backoffMsMax
  failures.set(key, { at: now, delayMs: isExpired ? backoffMsMin : Math.min(backoffMsMax, 2 * before.delayMs) })
}

const statusCounts = [
  'desiredNumberScheduled',
  'currentNumberScheduled',
  'numberMisscheduled',
  'numberReady',
  'updatedNumberScheduled',
  'numberAvailable',
  'numberUnavailable',
] as const

async function updateStatus(kit: ControllerKit, { sets }: State, set: DaemonSet, status: DaemonSetStatus): Promise<void> {
  const isKnown = (set.status?.observedGeneration ?? 0) >= (status.observedGeneration ?? 0)
  if (isKnown && statusCounts.every((count) => (set.status?.[count] ?? 0) === (status[count] ?? 0))) return
  try {
    kit.writes.wrote(keyOf(set), sets, await kit.client.updateStatus(daemonSetsResource, { ...set, status }))
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
}
