/**
 * The DaemonSet controller (pkg/controller/daemon): one pod on every node that admits it. reconcile.ts plans, history.ts keeps the
 * revisions; pods are put on their nodes by the scheduler.
 */

import type { ControllerRevision, DaemonSet, DaemonSetStatus } from '../../api/types/apps-v1.js'
import type { Node, Pod } from '../../api/types/core-v1.js'
import type { Informer } from '../../client/informer.js'
import {
  controllerRevisions,
  daemonSets as daemonSetsResource,
  keyOf,
  nodes as nodesResource,
  pods as podsResource,
} from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import { type Controller, type ControllerKit, enqueueSelf, type Settled } from '../framework/controller.js'
import { claimable, claimIndexes, dependentHandler, namespaceIndexes } from '../framework/dependent-handler.js'
import { claim, controllerOf } from '../framework/ownership.js'
import { pace } from '../framework/pace.js'
import { createPods, deletePods } from '../framework/pod-control.js'
import { availableInMs } from '../framework/pods.js'
import { isEmptySelector, matcherOf } from '../framework/selector.js'
import { mutated } from '../mutants.js'
import { presentHistory, trimHistory } from './history.js'
import { mayRun, nodeOf, podFor } from './placement.js'
import { daemonSetStatus, type Observed, type Plan, planDaemonSet } from './reconcile.js'

/** Pods made or deleted in one reconcile (daemon_controller.go BurstReplicas). */
const burst = 250
const backoffMsMin = 1_000
const backoffMsMax = 900_000

interface State {
  readonly sets: Informer<DaemonSet>
  readonly pods: Informer<Pod>
  readonly revisions: Informer<ControllerRevision>
  readonly nodes: Informer<Node>
  /** When a failed pod was last deleted, and how long the next one waits; by set, generation and node. */
  readonly failures: Map<string, { readonly at: number; readonly delayMs: number }>
}

export const daemonSetController: Controller = {
  name: 'daemonset-controller',
  // Upstream's --concurrent-daemonset-syncs.
  workers: 2,
  start(kit) {
    const state: State = {
      sets: kit.watch(daemonSetsResource, { indexes: namespaceIndexes }),
      pods: kit.watch(podsResource, {
        indexes: claimIndexes,
        // Only where they are is of interest, not what they run.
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
    const { sets, pods, revisions, nodes } = state
    const options = {
      owners: sets,
      selectorOf: ({ spec }: DaemonSet) => spec?.selector,
      enqueue: (owner: DaemonSet) => kit.queue.add(keyOf(owner)),
    }
    const ofRevisions = dependentHandler<DaemonSet, ControllerRevision>(options)
    sets.addHandler(enqueueSelf(kit.queue))
    pods.addHandler(dependentHandler<DaemonSet, Pod>(options))
    // One that is owned when it appears was made here, or is somebody's own business.
    revisions.addHandler({ ...ofRevisions, add: (revision) => (controllerOf(revision) ? undefined : ofRevisions.add?.(revision)) })
    const all = () => {
      for (const set of sets.cache.list()) options.enqueue(set)
    }
    nodes.addHandler({
      add: all,
      delete: all,
      update(old, node) {
        for (const set of sets.cache.list()) {
          const [before, after] = [mayRun(set, old), mayRun(set, node)]
          if (before.start !== after.start || before.stay !== after.stay) options.enqueue(set)
        }
      },
    })
    return (key) => reconcile(kit, state, key)
  },
}

async function reconcile(kit: ControllerKit, state: State, key: string): Promise<Settled | undefined> {
  const set = state.sets.cache.get(key)
  if (!set) {
    kit.writes.forget(key)
    return undefined
  }
  if (isEmptySelector(set.spec?.selector)) {
    kit.events.event(set, 'Warning', 'SelectingAll', 'This daemon set is selecting all pods. A non-empty selector is required.')
    return undefined
  }
  // Its revisions may be gone before it is, so that nothing could be said of its pods.
  if (set.metadata.deletionTimestamp) return undefined
  const matches = matcherOf(set.spec?.selector)
  const owned = { client: kit.client, writes: kit.writes, owner: set, ownerResource: daemonSetsResource, matches }
  const revisions = await claim({ ...owned, informer: state.revisions, candidates: claimable(state.revisions.cache, set) })
  const pods = await claim({ ...owned, informer: state.pods, candidates: claimable(state.pods.cache, set) })
  const history = await presentHistory(kit, state, set, revisions, pods)
  const waitMs = (node: string) => {
    const failure = state.failures.get(failureKey(set, node))
    return failure ? Math.max(0, failure.at + failure.delayMs - kit.now()) : 0
  }
  const observed: Observed = { set, pods, nodes: state.nodes.cache.list(), hash: history.hash, now: kit.now(), waitMs }
  const plan = planDaemonSet(observed)
  const failure = await carryOut(kit, state, set, plan, history.hash)
  if (failure === undefined) await trimHistory(kit, state, set, history, pods)
  await report(kit, state, set, daemonSetStatus(observed))
  if (failure !== undefined) throw failure
  const waits = pods.flatMap((pod) => availableInMs(pod, set.spec?.minReadySeconds ?? 0, observed.now) || [])
  if (plan.againAfterMs !== undefined) waits.push(plan.againAfterMs)
  await pace(kit, pods.length + observed.nodes.length)
  return waits.length > 0 ? { againAfterMs: Math.min(...waits) + 1 } : undefined
}

function failureKey({ metadata, status }: DaemonSet, node: string): string {
  return `${metadata.uid}/${status?.observedGeneration ?? 0}/${node}`
}

/** Returns the first failure. */
async function carryOut(kit: ControllerKit, state: State, set: DaemonSet, plan: Plan, hash: string): Promise<unknown> {
  for (const pod of plan.ended) {
    const { namespace, name } = pod.metadata
    const node = nodeOf(pod) ?? ''
    const what = `daemon pod ${namespace}/${name} on node ${node}, will try to`
    if (pod.status?.phase !== 'Failed') kit.events.event(set, 'Normal', 'SucceededDaemonPod', `Found succeeded ${what} delete it`)
    else {
      noteFailure(state, failureKey(set, node), kit.now())
      kit.events.event(set, 'Warning', 'FailedDaemonPod', `Found failed ${what} kill it`)
    }
  }
  const once = plan.create.slice(0, burst)
  const isDoubled = mutated(kit.settings.mutants, 'daemon-pods-doubled')
  const create = isDoubled ? [...once, ...once] : once
  const remove = isDoubled ? [] : plan.remove.slice(0, burst)
  const made = await createPods(kit, state.pods, set, create.length, (ordinal) => podFor(set, create[ordinal] ?? '', hash))
  return (await deletePods(kit, state.pods, set, remove)) ?? made
}

/** A node that refuses pods again and again is asked ever less often. */
function noteFailure({ failures }: State, key: string, now: number): void {
  const before = failures.get(key)
  for (const [old, { at }] of failures) if (now - at > 2 * backoffMsMax) failures.delete(old)
  const isOver = !before || now - before.at > 2 * backoffMsMax
  failures.set(key, { at: now, delayMs: isOver ? backoffMsMin : Math.min(backoffMsMax, 2 * before.delayMs) })
}

const reported = [
  'desiredNumberScheduled',
  'currentNumberScheduled',
  'numberMisscheduled',
  'numberReady',
  'updatedNumberScheduled',
  'numberAvailable',
  'numberUnavailable',
] as const

async function report(kit: ControllerKit, { sets }: State, set: DaemonSet, status: DaemonSetStatus): Promise<void> {
  const isKnown = (set.status?.observedGeneration ?? 0) >= (status.observedGeneration ?? 0)
  if (isKnown && reported.every((count) => (set.status?.[count] ?? 0) === (status[count] ?? 0))) return
  try {
    kit.writes.wrote(keyOf(set), sets, await kit.client.updateStatus(daemonSetsResource, { ...set, status }))
  } catch (error) {
    if (!isNotFound(error)) throw error
  }
}
