/**
 * Schedules the pods of a PodGroup together (schedule_one_podgroup.go). Popping one member takes all the queued members. If fewer fit than
 * the group needs (plugins/gang-scheduling.ts), all release their nodes before any other pod is scheduled. Two gangs that do not fit
 * together therefore never deadlock, each with part of the cluster.
 */
import { conditionIs, setCondition } from '../api/meta/conditions.js'
import { formatTime } from '../api/meta/time.js'
import { groupKeyOf, type PodInfo } from '../api/scheduling/pod-info.js'
import type { Condition } from '../api/types/meta-v1.js'
import type { PodGroup } from '../api/types/scheduling-v1alpha2.js'
import { podGroups } from '../client/resources.js'
import type { BindingOptions, Placement } from './binding.js'
import type { Decision, Failure } from './cycle.js'
import type { GroupView, Handle } from './framework/plugin.js'
import type { Framework } from './framework/runtime.js'
import { isRejected, messageOfStatus, type Status, success } from './framework/status.js'
import {
  createGroupCycle,
  decisionFor,
  type GroupCycleOptions,
  groupNotPlaced,
  groupUnschedulable,
  releasePod,
  waitsForGang,
} from './group-cycle.js'
import type { QueuedPod, SchedulingQueue } from './queue.js'

export interface Gangs {
  /**
   * Schedules the pod and its group's queued pods. Returns the placements to bind, or none if the gang is incomplete, and updates the
   * group's status.
   */
  schedule(first: QueuedPod): readonly Placement[] | Promise<readonly Placement[]>
}

export interface GangsOptions extends GroupCycleOptions {
  readonly binding: BindingOptions
  readonly queue: SchedulingQueue
  readonly group: (key: string) => GroupView | undefined
  readonly frameworkOf: (entry: QueuedPod) => Framework
  /** Reports whether the pod is being deleted, and if so drops it from the queue. */
  readonly dropIfDeleting: (entry: QueuedPod) => boolean
  /** Reserves the chosen node and returns the placement. On failure it requeues the pod. */
  readonly applyDecision: (entry: QueuedPod, decision: Decision) => Placement | undefined
  /** Reports the failure and requeues the pod. */
  readonly handleFailure: (entry: QueuedPod, failure: Failure) => void
}

/** Reports whether these feature gates make the scheduler handle a group's pods together. */
export const hasGangs = (gatesOn: readonly string[]): boolean =>
  gatesOn.includes('GangScheduling') || gatesOn.includes('TopologyAwareWorkloadScheduling')

export function createGangs(options: GangsOptions): Gangs {
  const { binding, queue, group, frameworkOf, dropIfDeleting, decide, applyDecision, handleFailure } = options
  const cycle = createGroupCycle(options)

  /** Takes the group's other pods from the queue, and returns all of them in scheduling order. */
  function takeMembers(first: QueuedPod, members: readonly PodInfo[]): readonly QueuedPod[] {
    const others = members.flatMap(({ uid, pod }) =>
      pod.spec?.schedulerName === first.pod.pod.spec?.schedulerName ? (queue.take(uid) ?? []) : [],
    )
    return [first, ...others].sort((a, b) => b.pod.priority - a.pod.priority || a.queuedAt - b.queuedAt || a.ordinal - b.ordinal)
  }

  /** Returns the placements that can be bound. The pods of an incomplete gang release their nodes. */
  function keepCompleteGang({ handle }: Framework, view: GroupView | undefined, placements: readonly Placement[]): readonly Placement[] {
    if (!view) return placements
    const waiting = placements.filter(waitsForGang)
    for (const placement of waiting) {
      releasePod(binding, placement)
      handleFailure(placement.entry, groupNotPlaced)
    }
    const placed = placements.filter((placement) => !waiting.includes(placement))
    updateGroupStatus(handle, view.group, placed.length > 0 ? success : groupUnschedulable)
    return placed
  }

  /** Like schedule(), for a group that uses the PodGroup cycle (group-cycle.ts). */
  async function scheduleInGroupCycle(
    framework: Framework,
    entries: readonly QueuedPod[],
    view: GroupView | undefined,
  ): Promise<readonly Placement[]> {
    let found = cycle.schedule(framework, entries, view)
    // Only an unschedulable group is awaited, so nodes that were found are reserved before anything else runs.
    const preemption = cycle.preempt(framework, entries, view, found)
    if (preemption) found = await preemption
    const placements = entries.flatMap((entry, i) => applyDecision(entry, decisionFor(found, i)) ?? [])
    if (found.status.code === 'Success') return keepCompleteGang(framework, view, placements)
    if (view) updateGroupStatus(framework.handle, view.group, found.status)
    return []
  }

  return {
    schedule(first) {
      const view = group(groupKeyOf(first.pod.pod) ?? '')
      const together = takeMembers(first, view?.members ?? [])
      const framework = frameworkOf(first)
      if (cycle.isFor(view)) {
        const remaining = together.filter((entry) => !dropIfDeleting(entry))
        return remaining.length > 0 ? scheduleInGroupCycle(framework, remaining, view) : []
      }
      const placements = together.flatMap((entry) => (dropIfDeleting(entry) ? [] : (applyDecision(entry, decide(entry)) ?? [])))
      return keepCompleteGang(framework, view, placements)
    },
  }
}

/** Writes the PodGroupScheduled condition. Once it is True it stays True, even if later pods are unschedulable. */
function updateGroupStatus({ client, clock, background, signal }: Handle, { metadata, status }: PodGroup, outcome: Status): void {
  const { name, namespace = '', generation } = metadata
  const known = status?.conditions ?? []
  if (conditionIs(known, 'PodGroupScheduled', 'True')) return
  const condition: Omit<Condition, 'lastTransitionTime'> = {
    type: 'PodGroupScheduled',
    ...(outcome.code === 'Success'
      ? { status: 'True', reason: 'Scheduled', message: '' }
      : { status: 'False', reason: isRejected(outcome) ? 'Unschedulable' : 'SchedulerError', message: messageOfStatus(outcome) }),
    ...(generation === undefined ? {} : { observedGeneration: generation }),
  }
  const conditions = setCondition(known, condition, formatTime(clock.now()))
  if (conditions === known) return
  background(`status of PodGroup ${namespace}/${name}`, async () => {
    await client.patch(podGroups, name, 'strategic', { status: { conditions } }, { namespace, subresource: 'status', signal })
  })
}
