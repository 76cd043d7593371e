/**
 * DefaultPreemption evicts pods of lower priority from one node so that an unschedulable pod fits (plugins/defaultpreemption,
 * framework/preemption). The cycle chooses the node and victims on cloned state. The eviction runs in the background, and the pod is gated
 * until it is done (../preemption/executor.ts). The victims of a PodGroup can be on any node.
 */

import type { NodeInfo } from '../../api/scheduling/node-info.js'
import { groupKeyOf, type PodInfo, podStartTime } from '../../api/scheduling/pod-info.js'
import type { Pod } from '../../api/types/core-v1.js'
import { keyOf } from '../../client/resources.js'
import { type Candidate, candidateReview } from '../framework/candidates.js'
import type { CycleState } from '../framework/cycle-state.js'
import { Diagnosis } from '../framework/fit-error.js'
import type { Handle, NodeStatuses, Plugin, PluginFactory, PostFilterResult } from '../framework/plugin.js'
import { type Status, success, unresolvable, unschedulable } from '../framework/status.js'
import { budgetsOf, splitByBudgets } from '../preemption/budgets.js'
import { createPreemptionExecutor, disruptionReason } from '../preemption/executor.js'
import { selectGroupVictims } from '../preemption/group-victims.js'

export const defaultPreemption: PluginFactory = (handle) => {
  const attempts = handle.metrics.counter('scheduler_preemption_attempts_total', 'Total preemption attempts in the cluster till now')
  const executor = createPreemptionExecutor(handle)
  /** The victims of each preempting group, by the group's UID. */
  const pendingVictims = new Map<string, readonly PodInfo[]>()
  const isStillTerminating = ({ key, uid }: PodInfo): boolean => {
    const now = handle.pod(key)
    return now?.uid === uid && now.terminating
  }
  const plugin: Plugin = {
    name: 'DefaultPreemption',
    // The plugins that rejected the pod decide when to retry it.
    events: [{ type: 'AssignedPod', actions: ['Delete'], hint: () => false }],
    preEnqueue({ pod, uid }) {
      const group = handle.gatesOn.includes('WorkloadAwarePreemption') ? groupKeyOf(pod) : undefined
      const preemptor = group === undefined ? uid : (handle.podGroup(group)?.group.metadata.uid ?? '')
      return executor.holdsBack(preemptor)
        ? unresolvable(`waiting for the preemption for this pod${group === undefined ? '' : ' group'} to be finished`)
        : success
    },
    postFilter(state, pod, statuses): PostFilterResult {
      attempts.add()
      const newest = handle.pod(pod.key)
      if (!newest || newest.uid !== pod.uid) return { status: prefixed(unschedulable(`pod "${pod.name}" not found`)) }
      const ineligible = notEligibleInGroup(handle, newest) ?? notEligible(handle, newest, statuses)
      if (ineligible !== undefined) return { status: prefixed(unschedulable(ineligible)) }
      const { candidates, diagnosis } = findCandidates(handle, state, newest, statuses)
      const best = pickCandidate(state.read(candidateReview)?.(candidates) ?? candidates, handle.clock.now())
      if (!best) return { status: prefixed(unschedulable(diagnosis.message())), nominatedNode: '', rejectors: diagnosis.rejectors }
      const { uid, key, priority } = newest
      executor.start({ type: 'pod', object: newest.pod, uid, key, priority, pods: [newest] }, best.victims, best.node)
      return { status: success, nominatedNode: best.node }
    },
    async podGroupPostFilter({ group }, pods, fits) {
      if (pods.some(({ pod }) => pod.spec?.preemptionPolicy === 'Never'))
        return unschedulable('not eligible due to preemptionPolicy=Never.')
      const { uid = '' } = group.metadata
      const { priority = 0 } = group.spec
      // Each victim's deletion requeues the group. Do not select new victims while earlier ones are still terminating.
      for (const [preemptor, victims] of pendingVictims) if (!victims.some(isStillTerminating)) pendingVictims.delete(preemptor)
      if (pendingVictims.has(uid)) return success
      const victims = await selectGroupVictims(handle, priority, fits)
      if (victims.status.code !== 'Success') return victims.status
      pendingVictims.set(uid, victims.pods)
      executor.start({ type: 'podgroup', object: group, uid, key: keyOf(group), priority, pods }, victims.pods, 'cluster')
      // The group fits without victims, so no deletion will requeue it.
      if (victims.pods.length === 0) for (const { key } of pods) handle.activate(key)
      return success
    },
  }
  return plugin
}

/** Returns why a member of a PodGroup cannot preempt on its own, or undefined if it can. */
function notEligibleInGroup({ gatesOn, podGroup }: Handle, { pod }: PodInfo): string | undefined {
  const key = groupKeyOf(pod)
  if (key === undefined) return undefined
  if (gatesOn.includes('TopologyAwareWorkloadScheduling')) {
    const view = podGroup(key)
    if (!view) return 'pod group for pod not found'
    // The pod would preempt in every placement that its group is tried in.
    if (view.group.spec.schedulingConstraints) return 'not eligible due to placement-based pod group scheduling limitation'
  }
  return gatesOn.includes('WorkloadAwarePreemption') ? 'not eligible due to workload aware preemption enabled' : undefined
}

function prefixed({ code, reasons }: Status): Status {
  return { code, reasons: reasons.map((reason) => `preemption: ${reason}`) }
}

/** Returns why the pod cannot preempt now, or undefined if it can. */
function notEligible(handle: Handle, pod: PodInfo, statuses: NodeStatuses): string | undefined {
  if (pod.pod.spec?.preemptionPolicy === 'Never') return 'not eligible due to preemptionPolicy=Never.'
  const nominated = pod.pod.status?.nominatedNodeName
  if (!nominated || statuses.get(nominated).code === 'UnschedulableAndUnresolvable') return undefined
  for (const other of handle.snapshot().get(nominated)?.pods.values() ?? [])
    if (other.priority < pod.priority && other.terminating && isDisrupted(other.pod))
      return 'not eligible due to a terminating pod on the nominated node.'
  return undefined
}

function isDisrupted(pod: Pod): boolean {
  return (pod.status?.conditions ?? []).some(
    ({ type, status, reason }) => type === 'DisruptionTarget' && status === 'True' && reason === disruptionReason,
  )
}

/** Tries nodes from a random offset until there are enough candidates. */
function findCandidates(
  handle: Handle,
  state: CycleState,
  pod: PodInfo,
  statuses: NodeStatuses,
): { candidates: Candidate[]; diagnosis: Diagnosis } {
  const snapshot = handle.snapshot()
  const diagnosis = new Diagnosis(snapshot)
  diagnosis.absent = unresolvable('Preemption is not helpful for scheduling')
  const nodes = statuses.withCode('Unschedulable')
  const { minCandidateNodesPercentage = 10, minCandidateNodesAbsolute = 100 } = handle.args?.DefaultPreemption ?? {}
  const wanted = Math.min(nodes.length, Math.max(Math.floor((nodes.length * minCandidateNodesPercentage) / 100), minCandidateNodesAbsolute))
  const offset = nodes.length > 0 ? handle.random.below(nodes.length) : 0
  const sparing: Candidate[] = []
  const violating: Candidate[] = []
  for (let i = 0; i < nodes.length; i++) {
    const node = snapshot.get(nodes[(offset + i) % nodes.length]?.name ?? '')
    if (!node) continue
    const found = selectVictims(handle, state, pod, node)
    if ('code' in found) diagnosis.set(node.name, found)
    else if (found.violations === 0) sparing.push(found)
    else violating.push(found)
    if (sparing.length > 0 && sparing.length + violating.length >= wanted) break
  }
  return { candidates: [...sparing, ...violating], diagnosis }
}

/** Removes all pods of lower priority, then adds back as many as fit with the pod, most important first. */
function selectVictims(handle: Handle, cycleState: CycleState, pod: PodInfo, original: NodeInfo): Candidate | Status {
  const lowerPriority = [...original.pods.values()].filter(({ priority }) => priority < pod.priority)
  if (lowerPriority.length === 0) return unresolvable('No preemption victims found for incoming pod')
  const state = cycleState.clone()
  const node = original.clone()
  const budgets = budgetsOf(handle)
  const removePod = (other: PodInfo) => {
    node.remove(other.uid)
    handle.removePod(state, pod, other, node)
  }
  for (const other of lowerPriority) removePod(other)
  const status = handle.filterWithNominated(state, pod, node)
  if (status.code !== 'Success') return status
  const now = handle.clock.now()
  const important = byImportance(now)
  const victims: PodInfo[] = []
  const reprieve = (other: PodInfo): boolean => {
    node.add(other)
    handle.addPod(state, pod, other, node)
    if (handle.filterWithNominated(state, pod, node).code === 'Success') return true
    removePod(other)
    victims.push(other)
    return false
  }
  const { violating, sparing } = splitByBudgets(lowerPriority.sort(important), (other) => [other], budgets)
  const violations = violating.filter((other) => !reprieve(other)).length
  for (const other of sparing) reprieve(other)
  if (victims.length === 0) return unresolvable('Preemption is not helpful for scheduling')
  return { node: node.name, victims: victims.sort(important), violations }
}

/** Sorts by higher priority, then by earlier start time. */
function byImportance(now: number): (a: PodInfo, b: PodInfo) => number {
  return (a, b) => b.priority - a.priority || (podStartTime(a) ?? now) - (podStartTime(b) ?? now)
}

/**
 * Picks the candidate with the fewest budget violations, then the lowest top victim priority, the lowest sum of priorities, the fewest
 * victims, and the latest start time.
 */
function pickCandidate(candidates: readonly Candidate[], now: number): Candidate | undefined {
  const costs: ((candidate: Candidate) => number)[] = [
    ({ violations }) => violations,
    ({ victims }) => victims[0]?.priority ?? Number.NEGATIVE_INFINITY,
    // The offset makes each term non-negative, so that more victims with negative priorities do not cost less.
    ({ victims }) => victims.reduce((sum, { priority }) => sum + priority + 2 ** 31, 0),
    ({ victims }) => victims.length,
    ({ victims }) =>
      -Math.min(...victims.filter(({ priority }) => priority === victims[0]?.priority).map((victim) => podStartTime(victim) ?? now)),
  ]
  let left = candidates
  for (const cost of costs) {
    if (left.length <= 1) break
    const least = Math.min(...left.map(cost))
    left = left.filter((candidate) => cost(candidate) === least)
  }
  return left[0]
}
