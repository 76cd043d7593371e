/** Drains one node after another, as an upgrade of the nodes does. */
import { findCondition } from '../../../api/meta/conditions.js'
import type { KubeObject } from '../../../api/meta/object.js'
import type { PodDisruptionBudget } from '../../../api/types/policy-v1.js'
import { evict, evictionRetryMs, staysOnDrainedNode } from '../../../chaos/operations/drain.js'
import { describeObject } from '../../../checks/invariants/cluster-state.js'
import { isActive } from '../../../checks/invariants/kubernetes/pods.js'
import { count } from '../../../checks/report/parts.js'
import * as api from '../../../client/resources.js'
import { AvailabilityWatch, remedies } from '../checks/availability.js'
import { budgetKind, type Group, groupsOf, selectorOf, workloadsOf } from '../checks/groups.js'
import { diagnose, tooLarge } from '../checks/stuck.js'
import type { Problem } from '../ledger.js'
import { isKind, numberAt } from '../objects.js'
import { nodeOf, type TrackedPod } from '../pod-tracker.js'
import { type Rehearsal, Stalled } from '../rehearsal.js'
import type { PodState } from '../types.js'
import { runPhase } from './phase.js'
import { restorePlacement } from './restore.js'

type Budget = KubeObject & PodDisruptionBudget

const pauseMs = 5_000
const shortestDrainMs = 1_000
const phase = { step: 'drain', occasion: 'when a node is drained' }

const unfinished = (node: string): string => `the drain of ${node} did not finish, although no budget refused it`

export async function drain(run: Rehearsal): Promise<void> {
  const { ledger, spec } = run
  const nodes = spec.nodes.map(({ name }) => name).filter((name) => spec.steps.includes(`drain:${name}`))
  if (nodes.length === 0) return
  ledger.assumed.add(`A drained node is uncordoned at once, and the next drain starts ${pauseMs / 1_000} s later`)
  await run.stopAutoscaling()
  const groups = groupsOf(run)
  const watch = new AvailabilityWatch(run, 'drain')
  await runPhase(run, phase, async () => {
    if (spec.nodes.length > 1) for (const node of nodes) await tryAsFirst(run, node, watch)
    for (const node of bareFirst(run, nodes)) await drainNode(run, node, watch).then(() => run.sleep(pauseMs))
  })
  await watch.finish(() => (spec.nodes.length === 1 ? 'The cluster has only one node.' : undefined))
  const survivors = unprotected(groups).filter(({ members }) => !members.some(({ owner }) => ledger.has('drain-outage', owner)))
  await drainAlone(
    run,
    survivors.filter(({ members }) => members.some((pod) => startMsOf(pod) > pauseMs + shortestDrainMs)),
    nodes,
  )
  noteUnprotected(run, survivors)
}

/** The Services of one replicated workload without a budget, whose pods were all evicted. */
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

/** A StatefulSet creates a pod only when the ones before it have been ready for minReadySeconds. */
function startMsOf({ states, owner }: TrackedPod): number {
  const timeOf = (wanted: PodState): number => states.find(({ state }) => state === wanted)?.atMs ?? 0
  const minReadySeconds = owner.kind === 'StatefulSet' ? (numberAt(owner, 'spec', 'minReadySeconds') ?? 0) : 0
  return timeOf('ready') - timeOf('starting') + minReadySeconds * 1_000
}

/**
 * A slow workload may have stayed up only because other pods, or nodes without its pods, happened to delay the drains. So its own nodes are
 * drained again, as if they had no other pods.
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

/** Follows the order of the pods, and then drains one node that has received a replacement. */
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

/** The real time that a pod needs to start is unknown. */
function noteUnprotected({ ledger }: Rehearsal, groups: readonly Group[]): void {
  for (const { object, members } of groups) {
    const { owner } = members[0] as TrackedPod
    const message = `${describeObject(object)} has no disruption budget, and outlasts the drains only if its pods start within seconds.`
    ledger.add({ rule: 'drain-outage', isNote: true, object: owner, field: ['spec', 'replicas'], message, remedy: remedies.drain })
  }
}

const leavingPods = (run: Rehearsal, node: string): TrackedPod[] =>
  run.pods.present().filter((one) => nodeOf(one) === node && isActive(one.pod) && !staysOnDrainedNode(one.pod))

const cannotCount = ({ status }: Budget): boolean =>
  findCondition(status?.conditions, 'DisruptionAllowed')?.reason === 'SyncFailed' || status?.expectedPods === 0

/** A pod without a controller does not come back, so its budget has less to spare in the later drains. */
function bareFirst(run: Rehearsal, nodes: readonly string[]): string[] {
  return [...new Set([...nodes.filter((node) => leavingPods(run, node).some(({ owner }) => owner.kind === 'Pod')), ...nodes])]
}

/**
 * A Job's finished pod keeps a budget from counting, until a drain happens to delete that pod. It could be on any node, so the evictions
 * under such a budget are tried before the first drain, as dry runs.
 */
async function tryAsFirst(run: Rehearsal, node: string, watch: AvailabilityWatch): Promise<void> {
  const finished = run.pods.present().filter(({ state }) => state === 'finished')
  const budgets = run.cluster.all<Budget>(budgetKind).filter((one) => cannotCount(one) && finished.some(selectorOf(one)))
  const { faultTarget, context } = run.sim
  const held: TrackedPod[] = []
  for (const one of leavingPods(run, node))
    if (budgets.some((budget) => selectorOf(budget)(one)) && (await evict(faultTarget, one.pod, context.signal, true))) held.push(one)
  if (held.length === 0) return
  run.ledger.act(`A drain of ${node} starts, while the finished pod of a Job remains`)
  await unblock(run, node, held, watch)
  await run.settle()
}

async function drainNode(run: Rehearsal, node: string, watch: AvailabilityWatch): Promise<void> {
  const step = `drain:${node}`
  const leaving = leavingPods(run, node)
  run.ledger.act(`A drain of ${node} starts`)
  for (const { owner: object, workload } of leaving.filter(({ owner }) => owner.kind === 'Pod')) {
    const message = `${workload} has no controller, so kubectl drain needs --force, and the pod does not come back.`
    run.ledger.add({
      rule: 'bare-pod',
      isNote: true,
      object,
      field: ['kind'],
      message,
      remedy: 'Run it from a Deployment or a Job.',
      fromMs: run.ledger.now(),
    })
  }
  let retriedAt = -1
  const onRest = async (): Promise<void> => {
    // The last eviction may have been refused before the last change.
    if (retriedAt === run.changesOf())
      await unblock(
        run,
        node,
        leaving.filter(({ state }) => state !== 'gone'),
        watch,
      )
    retriedAt = run.changesOf()
    await run.sleep(evictionRetryMs)
  }
  const operation = { type: 'drain', nodes: [node], mode: 'all', hold: 0, force: true, deleteEmptyDirData: true } as const
  if (!(await run.operate(step, operation, undefined, onRest))) run.ledger.doubts.add(unfinished(node))
}

/** Reports the budgets that hold the pods, and deletes them so that the other drains can be tried. */
async function unblock(run: Rehearsal, node: string, held: readonly TrackedPod[], watch: AvailabilityWatch): Promise<void> {
  const blocking = new Set<Budget>()
  for (const pod of held) {
    const budgets = run.cluster.all<Budget>(budgetKind).filter((one) => selectorOf(one)(pod))
    const [budget] = budgets
    if (!budget || budgets.every((one) => blocking.has(one))) continue
    for (const one of budgets) blocking.add(one)
    const members = run.pods.present().filter((member) => budgets.some((one) => selectorOf(one)(member)))
    const workloads = workloadsOf(members)
    watch.excuse(workloads)
    if (workloads.some((name) => run.broken.has(name))) continue
    const { message, ...problem } = await explain(run, budget, budgets[1], members)
    const common = { rule: 'drain-blocked', object: budget, workloads, fromMs: run.ledger.now() } as const
    run.ledger.observe(`The eviction of pod ${pod.pod.metadata.name} is still refused, and nothing else changes`, pod.owner)
    run.ledger.add({
      ...common,
      ...problem,
      message: `The drain of ${node} never finishes, because ${message}.`,
      why: await run.ledger.why(pod.pod),
    })
  }
  if (blocking.size === 0) throw new Stalled()
  for (const budget of blocking) {
    run.ledger.assumed.add('After they had blocked a drain, these were deleted so that it could go on', describeObject(budget))
    await run.installer.delete(budget)
  }
}

async function explain(
  run: Rehearsal,
  budget: Budget,
  other: Budget | undefined,
  members: readonly TrackedPod[],
): Promise<Pick<Problem, 'message' | 'field' | 'remedy' | 'isNote'>> {
  const name = describeObject(budget)
  const selector = ['spec', 'selector']
  if (other)
    return {
      field: selector,
      message: `${name} and ${describeObject(other)} select the same pod`,
      remedy: 'Give each pod one budget at most.',
    }
  if (cannotCount(budget))
    return {
      field: selector,
      message: `${name} cannot count its pods: some have no controller that can be scaled`,
      remedy: 'Narrow the selector so that it leaves out the pods of Jobs and DaemonSets, or use a number for minAvailable.',
    }
  const field = ['spec', budget.spec?.maxUnavailable === undefined ? 'minAvailable' : 'maxUnavailable']
  const waiting = members.find((one) => one.state === 'pending' || run.disks.isWaiting(one))
  if (!waiting)
    return {
      field,
      message: `${name} needs ${count(budget.status?.desiredHealthy ?? 0, 'ready pod')} of the ${budget.status?.currentHealthy} that it has`,
      remedy: 'Use maxUnavailable: 1, or run more replicas than minAvailable.',
    }
  const { because, remedy, isGuess } = await diagnose(run, waiting.owner)
  if (isGuess) run.ledger.doubts.add(tooLarge(waiting.workload))
  return { field, isNote: isGuess, message: `${name} waits for an evicted pod's replacement, and ${because}`, remedy }
}
