/**
 * Selects the victims to evict so that a whole PodGroup fits (framework/preemption/podgrouppreemption.go). Victims can be on any node. The
 * pods of a group with disruptionMode PodGroup are evicted together or not at all.
 */

import { sleep } from '../../../base/clock.js'
import type { NodeInfo } from '../../api/scheduling/node-info.js'
import { groupKeyOf, type PodInfo, podStartTime } from '../../api/scheduling/pod-info.js'
import type { PodGroup } from '../../api/types/scheduling-v1alpha2.js'
import type { Handle } from '../framework/plugin.js'
import { failed, type Status, unresolvable } from '../framework/status.js'
import { budgetsOf, splitByBudgets } from './budgets.js'

/** The pods that are evicted as a unit. */
interface Victim {
  readonly priority: number
  readonly isOfGroup: boolean
  readonly pods: PodInfo[]
  /** The node of each pod, in the same order. */
  readonly nodes: string[]
}

export interface GroupVictims {
  readonly status: Status
  /** Most important first. */
  readonly pods: readonly PodInfo[]
}

/** How long to run before yielding to the actor's other messages. There can be thousands of pods to check. */
const turnMsMax = 10

/**
 * Removes all pods of lower priority, then restores as many as `fits` allows, most important first. It changes the snapshot's nodes in
 * place, because `fits` reads them, and restores them before every await and on return.
 */
export async function selectGroupVictims(handle: Handle, priority: number, fits: () => Status): Promise<GroupVictims> {
  const { clock, signal } = handle
  const lowerPriority = victimsOn(handle).filter((victim) => victim.priority < priority)
  if (lowerPriority.length === 0) return { status: unresolvable('No preemption victims found for incoming preemptor'), pods: [] }
  const removed = new Set<Victim>()
  /** The node of each removed pod, by pod UID. */
  const origins = new Map<string, { readonly node: NodeInfo; readonly pod: PodInfo }>()
  function removeVictims(victims: readonly Victim[]): void {
    const snapshot = handle.snapshot()
    for (const victim of victims) {
      removed.add(victim)
      for (const [i, { uid }] of victim.pods.entries()) {
        const node = snapshot.get(victim.nodes[i] ?? '')
        const pod = node?.pods.get(uid)
        if (!node || !pod) continue
        node.remove(uid)
        origins.set(uid, { node, pod })
      }
    }
  }
  function restoreVictims(victims: readonly Victim[]): void {
    for (const victim of victims) {
      removed.delete(victim)
      for (const { uid } of victim.pods) {
        const origin = origins.get(uid)
        origin?.node.add(origin.pod)
        origins.delete(uid)
      }
    }
  }
  try {
    removeVictims(lowerPriority)
    let status = fits()
    let startedAt = clock.monotonic()
    const important = byImportance(clock.now())
    const { violating, sparing } = splitByBudgets(lowerPriority.sort(important), ({ pods }) => pods, budgetsOf(handle))
    // Equivalent to restoring the victims one by one, but by bisection: if the group fits with a batch restored, it fits with each of them.
    // This needs a few trials for each victim, instead of one for each pod in the cluster.
    const left = [[...violating, ...sparing]]
    for (let some = left.pop(); some && status.code === 'Success'; some = left.pop()) {
      restoreVictims(some)
      if (fits().code === 'Success') continue
      removeVictims(some)
      const half = Math.ceil(some.length / 2)
      if (some.length > 1) left.push(some.slice(half), some.slice(0, half))
      if (clock.monotonic() - startedAt < turnMsMax) continue
      const removedSoFar = [...removed]
      restoreVictims(removedSoFar)
      await sleep(clock, 0, signal)
      removeVictims(removedSoFar)
      startedAt = clock.monotonic()
      if (fits().code !== 'Success') status = failed('the cluster changed during victim selection')
    }
    if (status.code !== 'Success') return { status, pods: [] }
    return { status, pods: [...removed].sort(important).flatMap(({ pods }) => pods.flatMap(({ uid }) => origins.get(uid)?.pod ?? [])) }
  } finally {
    restoreVictims([...removed])
  }
}

function victimsOn(handle: Handle): Victim[] {
  const victims: Victim[] = []
  /** The victim of each group that is evicted as a unit, or undefined if the group's pods are evicted separately. */
  const groupVictims = new Map<string, Victim | undefined>()
  for (const { name, pods } of handle.snapshot().nodes)
    for (const pod of pods.values()) {
      const key = groupKeyOf(pod.pod)
      if (key !== undefined && !groupVictims.has(key)) groupVictims.set(key, victimOfGroup(handle.podGroup(key)?.group))
      const groupVictim = groupVictims.get(key ?? '')
      if (!groupVictim) {
        victims.push({ priority: pod.priority, isOfGroup: key !== undefined, pods: [pod], nodes: [name] })
        continue
      }
      if (groupVictim.pods.length === 0) victims.push(groupVictim)
      groupVictim.pods.push(pod)
      groupVictim.nodes.push(name)
    }
  return victims
}

function victimOfGroup(group: PodGroup | undefined): Victim | undefined {
  const { disruptionMode, priority = 0 } = group?.spec ?? {}
  return disruptionMode === 'PodGroup' ? { priority, isOfGroup: true, pods: [], nodes: [] } : undefined
}

/** Sorts by higher priority, then group members first, then larger groups, then earlier start time. */
function byImportance(now: number): (a: Victim, b: Victim) => number {
  const startOf = ({ pods }: Victim) => Math.min(...pods.map((pod) => podStartTime(pod) ?? now))
  return (a, b) =>
    b.priority - a.priority || Number(b.isOfGroup) - Number(a.isOfGroup) || b.pods.length - a.pods.length || startOf(a) - startOf(b)
}
