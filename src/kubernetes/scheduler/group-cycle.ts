/**
 * The scheduling cycle of a whole PodGroup, for the feature gates TopologyAwareWorkloadScheduling and WorkloadAwarePreemption
 * (schedule_one_podgroup.go). It tries the group's pods in each candidate placement and picks the best. If none fits, it preempts for the
 * whole group. Every trial releases its reservations, and gangs.ts applies the result.
 */

import type { Random } from '../../base/random.js'
import type { PodInfo } from '../api/scheduling/pod-info.js'
import { assumeAndReserve, type BindingOptions, type Placement, unreserve } from './binding.js'
import { type Decision, failureFromStatus, type Search } from './cycle.js'
import type { GroupAssignments, GroupView } from './framework/plugin.js'
import type { Framework } from './framework/runtime.js'
import { failed, isRejected, messageOfStatus, type Status, success, unschedulable } from './framework/status.js'
import type { Nominator } from './nominator.js'
import { gangSchedulingName } from './plugins/gang-scheduling.js'
import { topologyKeyOf, topologyPlacementGeneratorName } from './plugins/topology-placement-generator.js'
import type { QueuedPod } from './queue.js'

export interface GroupDecision {
  /** Success means that enough of the group's pods fit. */
  readonly status: Status
  /** Each pod's own decision, in order, regardless of the group's status. The list ends at the first error. */
  readonly decisions: readonly Decision[]
  /** The group is waiting for a preemption. */
  readonly waits?: true
}

export interface GroupCycle {
  /** Reports whether the group uses this cycle instead of one cycle for each pod. `view` is undefined if the group does not exist. */
  isFor(view: GroupView | undefined): boolean
  schedule(framework: Framework, entries: readonly QueuedPod[], view: GroupView | undefined): GroupDecision
  /** Runs preemption for an unschedulable group and returns the updated decision. Returns undefined if preemption does not apply. */
  preempt(
    framework: Framework,
    entries: readonly QueuedPod[],
    view: GroupView | undefined,
    found: GroupDecision,
  ): Promise<GroupDecision> | undefined
}

export interface GroupCycleOptions {
  readonly gatesOn: readonly string[]
  readonly random: Random
  readonly binding: Pick<BindingOptions, 'cache'>
  readonly nominator: Nominator
  readonly decide: (entry: QueuedPod, search?: Search) => Decision
}

/** The result of trying the group in one placement. */
interface PlacementResult extends GroupDecision, GroupAssignments {}

type Unschedulable = Extract<Decision, { type: 'unschedulable' }>

/** Fewer pods fit than the group needs. */
export const groupUnschedulable = unschedulable('pod group is unschedulable')

/** The decision for a pod that fits, in a group that does not. */
export const groupNotPlaced: Unschedulable = {
  type: 'unschedulable',
  message: messageOfStatus(groupUnschedulable),
  rejectors: new Set([gangSchedulingName]),
  pending: new Set(),
  nominatedNode: '',
}

export function createGroupCycle({ gatesOn, random, binding, nominator, decide }: GroupCycleOptions): GroupCycle {
  const isTopologyAware = gatesOn.includes('TopologyAwareWorkloadScheduling')
  const preemptsForGroups = gatesOn.includes('WorkloadAwarePreemption')
  const isConstrained = ({ group }: GroupView): boolean => isTopologyAware && topologyKeyOf(group) !== undefined

  /** Tries the pods in order, each with the earlier ones assumed on their nodes. Stops at the first error. */
  function attempt(framework: Framework, entries: readonly QueuedPod[], search?: Search): GroupDecision {
    const held: Placement[] = []
    const nominations: (readonly [PodInfo, string])[] = []
    const decisions: Decision[] = []
    for (const entry of entries) {
      let decision = decide(entry, search)
      if (decision.type === 'node') {
        nominations.push([entry.pod, nominator.nodeOf(entry.pod.uid) ?? ''])
        nominator.forget(entry.pod.uid)
        const placement = { framework, entry, state: decision.state, node: decision.node }
        const status = assumeAndReserve(binding, placement)
        if (status.code === 'Success') held.push(placement)
        else decision = failureFromStatus(status)
      }
      decisions.push(decision)
      if (decision.type === 'failed') break
    }
    const isEnough = held.some((placement) => !waitsForGang(placement))
    for (const placement of held) releasePod(binding, placement)
    for (const [pod, node] of nominations) nominator.nominate(pod, node)
    const last = decisions.at(-1)
    if (last?.type === 'failed') return { status: failed(`failed to schedule other pod from a pod group: ${last.message}`), decisions }
    return { status: isEnough ? success : groupUnschedulable, decisions }
  }

  /** Tries the group in each generated placement, and picks the best. */
  function choosePlacement(framework: Framework, entries: readonly QueuedPod[], view: GroupView): GroupDecision {
    const { status, placements } = framework.generatePlacements(view, binding.cache.snapshot().nodes)
    if (status.code !== 'Success') return { status, decisions: [] }
    const results: PlacementResult[] = []
    for (const nodes of placements) {
      const byName = new Map(nodes.map((node) => [node.name, node]))
      const found = attempt(framework, entries, { among: { nodes, get: (name) => byName.get(name) } })
      if (found.status.code === 'Error') return found
      const pods = entries.flatMap(({ pod }, i) => (found.decisions[i]?.type === 'node' ? [pod] : []))
      results.push({ ...found, nodes, pods })
    }
    const best = bestOf(framework, view, results)
    const chosen = best ?? (results[0] as PlacementResult)
    const failureOf = (decision: Decision | undefined) => (decision?.type === 'unschedulable' ? decision : groupNotPlaced)
    // An event for a plugin that rejected the pod in any placement may make it fit there.
    const rejectorsOf = (i: number) =>
      new Set([topologyPlacementGeneratorName, ...results.flatMap((one) => [...failureOf(one.decisions[i]).rejectors])])
    return {
      status:
        best?.status ??
        unschedulable(`0/${results.length} placements are available, first placement status: ${messageOfStatus(chosen.status)}`),
      decisions: chosen.decisions.map((decision, i) =>
        best && decision.type === 'node' ? decision : { ...failureOf(decision), rejectors: rejectorsOf(i) },
      ),
    }
  }

  function bestOf(framework: Framework, view: GroupView, results: readonly PlacementResult[]): PlacementResult | undefined {
    const fitting = results.filter(({ status }) => status.code === 'Success')
    if (fitting.length <= 1) return fitting[0]
    const totals = framework.scorePlacements(view, fitting)
    const most = Math.max(...totals)
    return random.pick(fitting.filter((_one, i) => totals[i] === most))
  }

  async function preempt(
    framework: Framework,
    entries: readonly QueuedPod[],
    view: GroupView,
    { status, decisions }: GroupDecision,
  ): Promise<GroupDecision> {
    const pods = entries.map(({ pod }) => pod)
    const preemption = isConstrained(view)
      ? unschedulable('workload aware preemption is not supported for pod groups with scheduling constraints')
      : await framework.podGroupPostFilter(view, pods, () => {
          // Some pods may have been deleted meanwhile.
          const waiting = entries.filter(({ state }) => state === 'in-flight')
          return attempt(framework, waiting, { withoutPostFilter: true }).status
        })
    if (preemption.code === 'Success') return { status, decisions, waits: true }
    return {
      status: isRejected(preemption) ? { ...status, reasons: [...status.reasons, messageOfStatus(preemption)] } : preemption,
      decisions,
    }
  }

  return {
    isFor: (view) => preemptsForGroups || (view ? isConstrained(view) : isTopologyAware),
    schedule(framework, entries, view) {
      if (view) return isConstrained(view) ? choosePlacement(framework, entries, view) : attempt(framework, entries)
      const name = entries[0]?.pod.pod.spec?.schedulingGroup?.podGroupName
      return { status: failed(`podgroup.scheduling.k8s.io ${JSON.stringify(name)} not found`), decisions: [] }
    },
    preempt: (framework, entries, view, found) =>
      preemptsForGroups && view && found.status.code === 'Unschedulable' ? preempt(framework, entries, view, found) : undefined,
  }
}

/** Returns the final decision for the pod at this index in the group. */
export function decisionFor({ status, decisions, waits }: GroupDecision, index: number): Decision {
  const decision = decisions[index]
  const message = messageOfStatus(status)
  if (status.code === 'Error') return decision?.type === 'failed' ? decision : { type: 'failed', message }
  if (!decision) return { ...groupNotPlaced, message, rejectors: new Set([status.plugin ?? '']) }
  if (status.code === 'Success' || decision.type !== 'node') return decision
  return waits ? { ...groupNotPlaced, nominatedNode: decision.node } : groupNotPlaced
}

/** Reports whether the pod is waiting at Permit for the rest of its gang. */
export function waitsForGang({ framework, entry }: Placement): boolean {
  return framework.waitingPod(entry.pod.uid)?.pending.includes(gangSchedulingName) ?? false
}

/** Rejects the pod at Permit and releases its node. */
export function releasePod(binding: Pick<BindingOptions, 'cache'>, placement: Placement): void {
  const { framework, entry } = placement
  framework.waitingPod(entry.pod.uid)?.reject(gangSchedulingName, messageOfStatus(groupUnschedulable))
  unreserve(binding, placement)
}
