/** Watches one phase for groups that lose all their ready pods, and for budgets that get fewer than they ask for. */
import type { Explanation } from '../../../api/causes/explanation.js'
import type { KubeObject } from '../../../api/meta/object.js'
import { formatDuration } from '../../../checks/duration.js'
import { describeObject } from '../../../checks/invariants/cluster-state.js'
import { ofKind } from '../../../checks/invariants/kinds.js'
import { count } from '../../../checks/report/parts.js'
import type { Problem } from '../ledger.js'
import { identityOf, podSpecOf, podSpecPath, replicasOf } from '../objects.js'
import { type TrackedPod, wasPreempted } from '../pod-tracker.js'
import type { Rehearsal, Watcher } from '../rehearsal.js'
import type { FieldPath } from '../types.js'
import { budgetKind, type Group, groupsOf, hasSelector, isServing, selectorOf, workloadsOf } from './groups.js'

export type Disruption = 'rollout' | 'drain' | 'node' | 'zone'

interface Dip {
  readonly fromMs: number
  toMs?: number
  /** When the group last had all its pods. */
  readonly wholeMs: number
  lowest: number
  why?: Promise<Explanation | undefined>
}

interface Watched extends Group {
  readonly needed: number
  selects: (pod: TrackedPod) => boolean
  ready: Set<TrackedPod>
  wholeMs: number
  isRetargeted?: boolean
  /** The first only. */
  dip?: Dip
}

const occasions: Readonly<Record<Disruption, string>> = {
  rollout: 'during a rollout',
  drain: 'when the nodes are drained in turn',
  node: 'when one node stops',
  zone: 'when one zone stops',
}

export const remedies: Readonly<Record<Disruption, string>> = {
  rollout: 'Use the strategy RollingUpdate, with a maxUnavailable that leaves enough pods.',
  drain: 'Add a PodDisruptionBudget with maxUnavailable: 1 that selects these pods.',
  node: 'Let the pods use several nodes, and spread them over kubernetes.io/hostname.',
  zone: 'Let the pods use several zones, and spread them over topology.kubernetes.io/zone.',
}

/** The API shows a stopped node by then. */
export const detectionMs = 60_000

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
      // A budget that allows nothing is reported by the drain.
      .filter(({ object, needed, members }) => !ofKind(budgetKind, object) || needed < members.length)
    run.watchers.add(this)
  }

  onPod(pod: TrackedPod): void {
    for (const group of this.#groups) {
      const before = group.ready.size
      if (isServing(pod) && group.selects(pod)) group.ready.add(pod)
      else if (!group.ready.delete(pod)) continue
      // The preemption is the finding.
      if (wasPreempted(pod)) this.excuse([pod.workload])
      else this.#review(group, before)
    }
  }

  onObject(object: KubeObject): void {
    const group = object.kind === 'Service' ? this.#groups.find((one) => identityOf(one.object) === identityOf(object)) : undefined
    if (!group) return
    const before = group.ready.size
    group.selects = selectorOf(object)
    group.ready = new Set(this.#run.pods.present().filter(isServing).filter(group.selects))
    group.isRetargeted = before > 0 && group.ready.size === 0
    this.#review(group, before)
  }

  /** Ignores what happens to these workloads from now on. */
  excuse(workloads: readonly string[]): void {
    for (const workload of workloads) this.#run.ledger.hidden.add('follow-on-outage', workload)
    this.#groups = this.#groups.filter(({ members, dip }) => dip || !members.some(({ workload }) => workloads.includes(workload)))
  }

  /** `excuseOf` returns a sentence if a group's outage is only a note. */
  async finish(excuseOf: (group: Group) => string | undefined = () => undefined): Promise<void> {
    const run = this.#run
    run.watchers.delete(this)
    for (const group of this.#groups) {
      const [{ dip, members }, current] = [group, run.live(group.object)]
      const owners = members.map(({ owner }) => run.live(owner) ?? owner)
      const workload = owners.find((one) => replicasOf(one) > 1) ?? owners.find((one) => replicasOf(one) > 0)
      if (!dip || !current || !workload || !hasSelector(current) || dip.lowest >= neededBy(current)) continue
      const problem = ofKind(budgetKind, current)
        ? this.#brokenBudget(group, dip, workload)
        : this.#outage(group, dip, workload, excuseOf(group))
      const period = { fromMs: dip.wholeMs, toMs: dip.fromMs + 500 }
      if (problem) run.ledger.add({ ...problem, ...period, workloads: workloadsOf(members), why: await dip.why })
    }
  }

  get #isLoss(): boolean {
    return this.#disruption === 'node' || this.#disruption === 'zone'
  }

  #review(group: Watched, before: number): void {
    const { ledger } = this.#run
    const {
      ready: { size },
      dip,
      members,
      object,
    } = group
    if (before >= members.length) group.wholeMs = ledger.now()
    if (dip && size >= group.needed) dip.toMs ??= ledger.now()
    else if (dip) dip.lowest = Math.min(dip.lowest, size)
    else if (size < group.needed) {
      group.dip = { fromMs: ledger.now(), wholeMs: group.wholeMs, lowest: size }
      if (members.length === 1 || (this.#isLoss && ofKind(budgetKind, object))) return
      group.dip.why = this.#run.sleep(this.#isLoss ? detectionMs : 20).then(() => ledger.why(object))
      group.dip.why.catch(this.#run.sim.context.crash)
    }
  }

  #brokenBudget({ object, needed, members }: Watched, { lowest }: Dip, workload: KubeObject): Problem | undefined {
    const disruption = this.#disruption
    // A budget does not count on surviving a failure, but the loss of a majority may be that of a quorum.
    if (this.#run.ledger.has(`${disruption}-outage`, workload) || (this.#isLoss && 2 * lowest > members.length)) return undefined
    return {
      rule: 'budget-broken',
      object: workload,
      isNote: this.#isLoss,
      field: fieldOf(disruption, workload),
      message: `${describeObject(object)} asks for ${count(needed, 'ready pod')}, but has only ${lowest} ${occasions[disruption]}.`,
      remedy: `A budget limits only evictions. ${remedies[disruption]}`,
    }
  }

  #outage({ object, members, isRetargeted }: Watched, dip: Dip, workload: KubeObject, excuse: string | undefined): Problem | undefined {
    const [{ spec, ledger, pods }, disruption] = [this.#run, this.#disruption]
    const name = describeObject(object)
    const isOrphaned =
      disruption === 'rollout' && object.kind === 'Service' && !pods.present().some(selectorOf(this.#run.live(object) ?? object))
    if (isOrphaned || isRetargeted) {
      const message = `${name} ${isOrphaned ? 'selects no pod after' : 'loses all its ready pods in'} the upgrade.`
      return {
        rule: 'rollout-outage',
        object,
        field: ['spec', 'selector'],
        message,
        remedy: 'Use a selector that matches both the old and the new pods.',
      }
    }
    if (members.length === 1) ledger.hidden.add('unserved-outage', name)
    if (workload.kind === 'Pod' && members.length === 1) return undefined
    if (members.length === 1) {
      // A Service can select one pod of a StatefulSet.
      if (workload.kind === 'DaemonSet' || replicasOf(workload) > 1) return undefined
      const message = `${describeObject(workload)} has one replica, so it has no ready pod ${occasions[disruption]}.`
      return {
        rule: 'single-replica',
        isNote: true,
        object: workload,
        field: ['spec', 'replicas'],
        message,
        remedy: 'If that matters, run two or more.',
      }
    }
    if (disruption === 'zone' && ledger.has('node-outage', workload) && new Set(members.map(({ pod }) => pod.spec?.nodeName)).size === 1)
      return undefined
    const lasted =
      dip.toMs === undefined || this.#isLoss ? '' : `, for ${formatDuration(Math.ceil((dip.toMs - dip.fromMs) / 1_000) * 1_000)}`
    const isServed = object.kind === 'Service' || (spec.served.includes(name) && workload.kind !== 'DaemonSet')
    const isReplicated = workloadsOf(members).length < members.length
    const reason =
      excuse ??
      (isServed ? (isReplicated ? undefined : 'Each is the only replica of its workload.') : 'No Service in the input selects them.')
    if (reason) ledger.hidden.add(excuse ? 'placement-outage' : 'unserved-outage', name)
    return {
      rule: `${disruption}-outage`,
      object: workload,
      isNote: reason !== undefined,
      field: fieldOf(disruption, workload),
      message: `${name} has none of its ${members.length} pods ready ${occasions[disruption]}${lasted}.${reason ? ` ${reason}` : ''}`,
      remedy: remedies[disruption],
    }
  }
}

function fieldOf(disruption: Disruption, workload: KubeObject): FieldPath {
  if (disruption === 'rollout') return ['spec', workload.kind === 'Deployment' ? 'strategy' : 'updateStrategy']
  if (disruption === 'drain') return ['spec', 'replicas']
  const pinning = (['nodeName', 'affinity', 'nodeSelector'] as const).find((field) => podSpecOf(workload)[field])
  return [...podSpecPath(workload), pinning ?? 'topologySpreadConstraints']
}
