/**
 * The step `drain`: drains one node after another, as an upgrade of the nodes does. It finds budgets that block a drain, and Services that
 * lose all their pods. Where a lucky order of the nodes could hide a problem, it also tries the worse order.
 */
import { evict, evictionRetryMs, staysOnDrainedNode } from '../../../faults/operations/drain.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { isActive } from '../../../faults/verdicts/invariants/kubernetes/pods.js'
import * as api from '../../../kubernetes/client/resources.js'
import { isKind, numberAt } from '../objects.js'
import { nodeOf, type TrackedPod } from '../pod-tracker.js'
import type { Rehearsal } from '../rehearsal.js'
import { AvailabilityWatch } from '../rules/availability.js'
import { type Budget, cannotCount, unblock } from '../rules/blocked-drain.js'
import { budgetKind, type Group, groupsOf, selectorOf, workloadsOf } from '../rules/groups.js'
import { drainRemedy } from '../rules/outage-problems.js'
import type { PodState } from '../types.js'
import { runPhase } from './phase.js'
import { restorePlacement } from './restore.js'

/** The pause between two drains. */
const pauseMs = 5_000
/** The minimum duration of a drain, without the pause. */
const shortestDrainMs = 1_000
const phase = { step: 'drain', occasion: 'when a node is drained' }

const unfinished = (node: string): string => `the drain of ${node} did not finish, although no budget refused it`

export async function drain(run: Rehearsal): Promise<void> {
  const { ledger, spec } = run
  const nodes = spec.nodes.map(({ name }) => name).filter((name) => spec.steps.includes(`drain:${name}`))
  if (nodes.length === 0) return
  ledger.assumed.assume('drain-pace', `A drained node is uncordoned at once, and the next drain starts ${pauseMs / 1_000} s later`)
  await run.stopAutoscaling()
  const groups = groupsOf(run)
  const watch = new AvailabilityWatch(run, 'drain')
  await runPhase(run, phase, async () => {
    if (spec.nodes.length > 1) for (const node of nodes) await tryAsFirst(run, node, watch)
    for (const node of bareFirst(run, nodes)) {
      await drainNode(run, node, watch)
      await run.sleep(pauseMs)
    }
  })
  await watch.finish(() => (spec.nodes.length === 1 ? 'The cluster has only one node.' : undefined))
  // These Services stayed up although no budget protects them, which may have been luck.
  const survivors = unprotected(groups).filter(({ members }) => !members.some(({ owner }) => ledger.has('drain-outage', owner)))
  const slowSurvivors = survivors.filter(({ members }) => members.some((pod) => startMsOf(pod) > pauseMs + shortestDrainMs))
  await drainAlone(run, slowSurvivors, nodes)
  noteUnprotected(run, survivors)
}

/** Returns the Services that select several pods of a single workload, have no disruption budget, and had all those pods evicted. */
function unprotected(groups: readonly Group[]): Group[] {
  const budgeted = groups.filter(({ object }) => isKind(object, budgetKind)).flatMap(({ members }) => members)
  return groups.filter(
    ({ object, members }) =>
      object.kind === 'Service' &&
      members.length > 1 &&
      workloadsOf(members).length === 1 &&
      members.every((pod) => pod.state === 'gone' && !budgeted.includes(pod)),
  )
}

/** Returns how long a pod took to become ready. A StatefulSet's minReadySeconds is added, because it delays the next pod. */
function startMsOf({ states, owner }: TrackedPod): number {
  const timeOf = (wanted: PodState): number => states.find(({ state }) => state === wanted)?.atMs ?? 0
  const minReadySeconds = owner.kind === 'StatefulSet' ? (numberAt(owner, 'spec', 'minReadySeconds') ?? 0) : 0
  return timeOf('ready') - timeOf('starting') + minReadySeconds * 1_000
}

/**
 * Drains the nodes of each slow workload again, and evicts only its own pods. In the first round, other pods and other nodes may have
 * delayed the drains just enough for its replacements to become ready.
 */
async function drainAlone(run: Rehearsal, groups: readonly Group[], selected: readonly string[]): Promise<void> {
  const workloads = workloadsOf(groups.flatMap(({ members }) => members)).filter((name) => !run.broken.has(name))
  if (workloads.length === 0) return
  await restorePlacement(run, 'drain')
  const watch = new AvailabilityWatch(run, 'drain')
  await runPhase(run, { ...phase, title: 'drain again' }, async () => {
    for (const workload of workloads) await drainOwnNodes(run, workload, selected)
  })
  await watch.finish()
}

/** Drains a workload's nodes in the order of its pods' names, and then one more node that has received a replacement. */
async function drainOwnNodes(run: Rehearsal, workload: string, selected: readonly string[]): Promise<void> {
  const ownNodes = (): string[] => {
    const pods = run.pods.present(workload).toSorted((a, b) => (a.pod.metadata.name < b.pod.metadata.name ? -1 : 1))
    return pods.map(nodeOf).filter((node) => selected.includes(node))
  }
  const first = new Set(ownNodes())
  for (const node of first) await evictFrom(run, node, workload)
  const further = ownNodes().find((node) => !first.has(node))
  if (further) await evictFrom(run, further, workload)
}

/** Cordons a node, evicts one workload's pods from it, and restores the node. */
async function evictFrom(run: Rehearsal, node: string, workload: string): Promise<void> {
  const { client, faultTarget, context } = run.sim
  const leaving = leavingPods(run, node).filter((one) => one.workload === workload)
  const { spec } = await client.get(api.nodes, node)
  run.ledger.act(`A drain of ${node} starts`, leaving[0]?.owner)
  await client.patch(api.nodes, node, 'merge', { spec: { unschedulable: true } })
  for (const { pod } of leaving) await evict(faultTarget, pod, context.signal)
  if (!(await run.rest.wait(() => leaving.every(({ state }) => state === 'gone')))) run.ledger.doubts.add(unfinished(node))
  await client.patch(api.nodes, node, 'merge', { spec: { unschedulable: spec?.unschedulable ?? null } })
  await run.sleep(pauseMs)
}

/** Adds a note for each Service that stayed up without a budget. Its real pods may start more slowly than the simulated ones. */
function noteUnprotected(run: Rehearsal, groups: readonly Group[]): void {
  for (const { object, members } of groups) {
    const { owner } = members[0] as TrackedPod
    const message = `${describeObject(object)} has no disruption budget, and outlasts the drains only if its pods start within seconds.`
    run.ledger.add({
      rule: 'drain-outage',
      isNote: true,
      object: owner,
      field: ['spec', 'replicas'],
      message,
      remedy: drainRemedy(run, owner),
    })
  }
}

/** The pods that a drain of the node would evict. */
const leavingPods = (run: Rehearsal, node: string): TrackedPod[] =>
  run.pods.present().filter((one) => nodeOf(one) === node && isActive(one.pod) && !staysOnDrainedNode(one.pod))

/** Whether a pod has no controller, and so does not come back after an eviction. */
const isBare = ({ owner }: TrackedPod): boolean => owner.kind === 'Pod'

/** Puts the nodes with a bare pod first. That is the worse order: the pod never returns, so its budget allows fewer evictions later. */
function bareFirst(run: Rehearsal, nodes: readonly string[]): string[] {
  const hasBarePod = (node: string): boolean => leavingPods(run, node).some(isBare)
  return [...nodes.filter(hasBarePod), ...nodes.filter((node) => !hasBarePod(node))]
}

/**
 * Tests with dry runs whether the node's drain would be blocked if it came first. A budget that selects a Job's finished pod can refuse
 * every eviction, and an earlier drain that happened to delete that pod would hide this.
 */
async function tryAsFirst(run: Rehearsal, node: string, watch: AvailabilityWatch): Promise<void> {
  const finished = run.pods.present().filter(({ state }) => state === 'finished')
  const budgets = run.cluster.all<Budget>(budgetKind).filter((one) => cannotCount(one) && finished.some(selectorOf(one)))
  const { faultTarget, context } = run.sim
  const held: TrackedPod[] = []
  const covered = leavingPods(run, node).filter((pod) => budgets.some((budget) => selectorOf(budget)(pod)))
  for (const one of covered) {
    const dryRunRefusal = await evict(faultTarget, one.pod, context.signal, true)
    if (dryRunRefusal) held.push(one)
  }
  if (held.length === 0) return
  run.ledger.act(`A drain of ${node} starts, while the finished pod of a Job remains`)
  await unblock(run, node, held, watch)
  await run.settle()
}

function noteBarePod({ ledger }: Rehearsal, { owner, workload }: TrackedPod): void {
  const message = `${workload} has no controller, so kubectl drain needs --force, and the pod does not come back.`
  const remedy = 'Run it from a Deployment or a Job.'
  ledger.add({ rule: 'bare-pod', isNote: true, object: owner, field: ['kind'], message, remedy, fromMs: ledger.now() })
}

async function drainNode(run: Rehearsal, node: string, watch: AvailabilityWatch): Promise<void> {
  const step = `drain:${node}`
  const leaving = leavingPods(run, node)
  run.ledger.act(`A drain of ${node} starts`)
  for (const pod of leaving.filter(isBare)) noteBarePod(run, pod)
  let changesAtLastRetry: number | undefined
  const onRest = async (): Promise<void> => {
    // The last refused eviction may predate the last change of a workload. So the drain counts as blocked only if one more retry has
    // changed nothing.
    const isBlocked = changesAtLastRetry === run.changesOf()
    const remaining = leaving.filter(({ state }) => state !== 'gone')
    if (isBlocked) await unblock(run, node, remaining, watch)
    changesAtLastRetry = run.changesOf()
    await run.sleep(evictionRetryMs)
  }
  const operation = { type: 'drain', nodes: [node], mode: 'all', hold: 0, force: true, deleteEmptyDirData: true } as const
  if (!(await run.operate(step, operation, undefined, onRest))) run.ledger.doubts.add(unfinished(node))
}
