/**
 * Counts the ready pods of each group during one phase of a simulated run, and records when a group has too few. A group is a Service, a
 * disruption budget or a workload, together with its pods. Create the watch before the phase and call finish() after it. outage-problems.ts
 * decides what is then reported.
 */

import { ofKind } from '../../../faults/verdicts/invariants/kinds.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { Explanation } from '../../../kubernetes/why/explanation.js'
import type { Problem } from '../ledger.js'
import { identityOf, replicasOf } from '../objects.js'
import { type TrackedPod, wasPreempted } from '../pod-tracker.js'
import type { Rehearsal, Watcher } from '../rehearsal.js'
import { budgetKind, type Group, groupsOf, hasSelector, isServing, selectorOf, workloadsOf } from './groups.js'
import { budgetProblem, type Disruption, isInvoluntary, outageProblem } from './outage-problems.js'

/** A period in which a group had fewer ready pods than it needs. */
interface Dip {
  readonly fromMs: number
  toMs?: number
  /** When the group last had all its pods before the dip. The events that the finding shows start at this time. */
  readonly wholeMs: number
  /** The lowest number of ready pods. */
  lowest: number
  why?: Promise<Explanation | undefined>
}

interface Watched extends Group {
  readonly needed: number
  selects: (pod: TrackedPod) => boolean
  ready: Set<TrackedPod>
  /** When the group last had all its pods. */
  wholeMs: number
  /** Whether the Service lost its ready pods through a change of its selector. */
  isRetargeted?: boolean
  /** The first dip of the phase. Later ones only update its `lowest`. */
  dip?: Dip
}

/** The time until the API shows that a node has stopped. */
export const detectionMs = 60_000
/** The time until the controllers have updated their status after a change of a pod. */
const statusDelayMs = 20
/** A finding shows events until this long after the start of its dip, so that they include the cluster's first reactions. */
const storyTailMs = 500

/** The number of ready pods that a group needs: what a budget asks for, and otherwise one. */
function neededBy(object: KubeObject): number {
  const budget = ofKind(budgetKind, object)
  return budget ? (budget.status?.desiredHealthy ?? 0) : 1
}

export class AvailabilityWatch implements Watcher {
  readonly #run: Rehearsal
  readonly #disruption: Disruption
  #groups: readonly Watched[]

  constructor(run: Rehearsal, disruption: Disruption) {
    this.#run = run
    this.#disruption = disruption
    this.#groups = groupsOf(run)
      .map((one) => ({ ...one, needed: neededBy(one.object), selects: selectorOf(one.object), ready: new Set(one.members), wholeMs: 0 }))
      // A budget that needs all its pods blocks every drain, and the drain phase reports that.
      .filter(({ object, needed, members }) => !ofKind(budgetKind, object) || needed < members.length)
    run.watchers.add(this)
  }

  onPod(pod: TrackedPod): void {
    for (const group of this.#groups) {
      const before = group.ready.size
      if (isServing(pod) && group.selects(pod)) group.ready.add(pod)
      else if (!group.ready.delete(pod)) continue
      // preemption.ts reports a preempted pod, so the outage that follows is not reported again.
      if (wasPreempted(pod)) this.excuse([pod.workload])
      else this.#updateDip(group, before)
    }
  }

  /** Recounts the pods of a Service that has changed, because an upgrade can give it another selector. */
  onObject(object: KubeObject): void {
    const group = object.kind === 'Service' ? this.#groups.find((one) => identityOf(one.object) === identityOf(object)) : undefined
    if (!group) return
    const before = group.ready.size
    group.selects = selectorOf(object)
    group.ready = new Set(this.#run.pods.present().filter(isServing).filter(group.selects))
    group.isRetargeted = before > 0 && group.ready.size === 0
    this.#updateDip(group, before)
  }

  /** Ignores what happens to these workloads from now on. */
  excuse(workloads: readonly string[]): void {
    for (const workload of workloads) this.#run.ledger.hidden.add('follow-on-outage', workload)
    this.#groups = this.#groups.filter(({ members, dip }) => dip || !members.some(({ workload }) => workloads.includes(workload)))
  }

  /** Stops watching, and reports the dips. `excuseOf` can return a sentence on why a group's outage is only a note. */
  async finish(excuseOf: (group: Group) => string | undefined = () => undefined): Promise<void> {
    this.#run.watchers.delete(this)
    for (const group of this.#groups) {
      const { dip, members } = group
      const problem = dip && this.#problemOf(group, dip, excuseOf(group))
      if (!problem) continue
      const period = { fromMs: dip.wholeMs, toMs: dip.fromMs + storyTailMs }
      this.#run.ledger.add({ ...problem, ...period, workloads: workloadsOf(members), why: await dip.why })
    }
  }

  #problemOf({ object, members, needed, isRetargeted = false }: Watched, dip: Dip, excuse: string | undefined): Problem | undefined {
    const run = this.#run
    const { lowest, fromMs, toMs } = dip
    const current = run.live(object)
    const owners = members.map(({ owner }) => run.live(owner) ?? owner)
    const workload = owners.find((one) => replicasOf(one) > 1) ?? owners.find((one) => replicasOf(one) > 0)
    // An upgrade may have deleted the object, removed its selector, lowered its budget or scaled its workloads to zero.
    const isIntended = !current || !hasSelector(current) || lowest >= neededBy(current) || !workload
    if (isIntended) return undefined
    const durationMs = toMs === undefined ? undefined : toMs - fromMs
    const outage = { object, members, disruption: this.#disruption, workload, needed, lowest, durationMs, isRetargeted }
    return ofKind(budgetKind, object) ? budgetProblem(run, outage) : outageProblem(run, outage, excuse)
  }

  /** Starts, deepens or ends a group's dip after a change of its ready pods. */
  #updateDip(group: Watched, readyBefore: number): void {
    const now = this.#run.ledger.now()
    const { ready, dip } = group
    if (readyBefore >= group.members.length) group.wholeMs = now
    if (ready.size >= group.needed) {
      if (dip) dip.toMs ??= now
    } else if (dip) {
      dip.lowest = Math.min(dip.lowest, ready.size)
    } else {
      group.dip = { fromMs: now, wholeMs: group.wholeMs, lowest: ready.size }
      this.#explain(group, group.dip)
    }
  }

  /** Runs `troupe why` as soon as the API shows the dip. By the end of the phase, its cause would be gone. */
  #explain({ object, members }: Watched, dip: Dip): void {
    const run = this.#run
    const hasLostNode = isInvoluntary(this.#disruption)
    const isExpected = members.length === 1 || (hasLostNode && ofKind(budgetKind, object))
    if (isExpected) return
    dip.why = run.sleep(hasLostNode ? detectionMs : statusDelayMs).then(() => run.ledger.why(object))
    dip.why.catch(run.sim.context.crash)
  }
}
