/**
 * Decides what to report about a group of pods that had too few ready. For a Service or a workload, the first row that applies decides:
 *
 *   an upgrade left the Service's selector without ready pods     rollout-outage, about the Service
 *   the group has one pod                                         at most the note single-replica
 *   a zone's outage only repeats that of a node                   nothing
 *   the manifests did not cause the pods' placement               a note
 *   no Service selects the pods, or none of them is replicated    a note
 *   otherwise                                                     rollout-outage, drain-outage, node-outage or zone-outage
 */

import { formatDuration } from '../../../faults/verdicts/duration.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { count } from '../../../faults/verdicts/report/parts.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { Problem } from '../ledger.js'
import { podSpecOf, podSpecPath, replicasOf } from '../objects.js'
import { nodeOf } from '../pod-tracker.js'
import type { Rehearsal } from '../rehearsal.js'
import type { FieldPath } from '../types.js'
import { budgetKind, type Group, selectorOf, workloadsOf } from './groups.js'

export type Disruption = 'rollout' | 'drain' | 'node' | 'zone'

/** A group that had fewer ready pods than it needs. */
export interface Outage extends Group {
  readonly disruption: Disruption
  /** The workload that the user should change. */
  readonly workload: KubeObject
  /** The number of ready pods that the group needs, and the lowest that it had. */
  readonly needed: number
  readonly lowest: number
  /** Undefined if the group did not recover. */
  readonly durationMs: number | undefined
  /** Whether the Service lost its ready pods through a change of its selector. */
  readonly isRetargeted: boolean
}

const occasions: Readonly<Record<Disruption, string>> = {
  rollout: 'during a rollout',
  drain: 'when the nodes are drained in turn',
  node: 'when one node stops',
  zone: 'when one zone stops',
}

const remedies: Readonly<Record<Disruption, string>> = {
  rollout: 'Use the strategy RollingUpdate, with a maxUnavailable that leaves enough pods.',
  drain: 'Add a PodDisruptionBudget with maxUnavailable: 1 that selects these pods.',
  node: 'Let the pods use several nodes, and spread them over kubernetes.io/hostname.',
  zone: 'Let the pods use several zones, and spread them over topology.kubernetes.io/zone.',
}

/** Names a budget of the input that was probably meant to protect the workload: one that selects its pods, or else no pod at all. */
export function drainRemedy(run: Rehearsal, workload: KubeObject): string {
  const budgets = run.cluster.all(budgetKind).filter(({ metadata }) => metadata.namespace === workload.metadata.namespace)
  const own = budgets.find((one) => run.pods.present(describeObject(workload)).some(selectorOf(one)))
  if (own) return `Give ${describeObject(own)} maxUnavailable: 1, and let it select only these pods.`
  const idle = budgets.find((one) => !run.pods.all.some(selectorOf(one)))
  return `${idle ? `${describeObject(idle)} selects no pod. If it is meant for these, correct its selector. Otherwise: ` : ''}${remedies.drain}`
}

export const isInvoluntary = (disruption: Disruption): boolean => disruption === 'node' || disruption === 'zone'

/** Describes a disruption budget that was not met, unless a full outage of its workload has been reported. */
export function budgetProblem({ ledger }: Rehearsal, outage: Outage): Problem | undefined {
  const { object, members, disruption, workload, needed, lowest } = outage
  if (ledger.has(`${disruption}-outage`, workload)) return undefined
  // A budget promises nothing about failed nodes. Losing the majority still gets a note, because the pods may need a quorum.
  const keptMajority = lowest > members.length / 2
  if (isInvoluntary(disruption) && keptMajority) return undefined
  return {
    rule: 'budget-broken',
    object: workload,
    cause: object.metadata.name,
    isNote: isInvoluntary(disruption),
    field: fieldToChange(outage),
    message: `${describeObject(object)} asks for ${count(needed, 'ready pod')}, but has only ${lowest} ${occasions[disruption]}.`,
    remedy: `A budget limits only evictions. ${remedies[disruption]}`,
  }
}

/** Describes a Service or workload that had no ready pod. `excuse` is a sentence on why the manifests did not cause the placement. */
export function outageProblem(run: Rehearsal, outage: Outage, excuse: string | undefined): Problem | undefined {
  const { object, members, disruption, workload } = outage
  const ofSelector = selectorProblem(run, outage)
  if (ofSelector) return ofSelector
  if (members.length === 1) return singlePodProblem(run, outage)
  const isOnOneNode = new Set(members.map(nodeOf)).size === 1
  if (disruption === 'zone' && isOnOneNode && run.ledger.has('node-outage', workload)) return undefined

  const name = describeObject(object)
  const whyOnlyNote = excuse ?? whyNotPromised(run, outage)
  if (whyOnlyNote) run.ledger.hidden.add(excuse ? 'placement-outage' : 'unserved-outage', name)
  const message = `${name} has none of its ${members.length} pods ready ${occasions[disruption]}${durationClause(outage)}.`
  return {
    rule: `${disruption}-outage`,
    object: workload,
    isNote: whyOnlyNote !== undefined,
    field: fieldToChange(outage),
    message: whyOnlyNote ? `${message} ${whyOnlyNote}` : message,
    remedy: disruption === 'drain' ? drainRemedy(run, workload) : remedies[disruption],
  }
}

/** Describes a Service whose selector matches only the pods from before an upgrade, or only those after it. */
function selectorProblem(run: Rehearsal, { object, disruption, isRetargeted }: Outage): Problem | undefined {
  if (object.kind !== 'Service') return undefined
  const selectsNoPod = disruption === 'rollout' && !run.pods.present().some(selectorOf(run.live(object) ?? object))
  if (!selectsNoPod && !isRetargeted) return undefined
  return {
    rule: 'rollout-outage',
    object,
    field: ['spec', 'selector'],
    message: `${describeObject(object)} ${selectsNoPod ? 'selects no pod after' : 'loses all its ready pods in'} the upgrade.`,
    remedy: 'Use a selector that matches both the old and the new pods.',
  }
}

function singlePodProblem({ ledger }: Rehearsal, { object, disruption, workload }: Outage): Problem | undefined {
  ledger.hidden.add('unserved-outage', describeObject(object))
  // More replicas are no remedy for these kinds, or for a Service that selects one pod of a larger StatefulSet.
  if (workload.kind === 'Pod' || workload.kind === 'DaemonSet' || replicasOf(workload) > 1) return undefined
  return {
    rule: 'single-replica',
    isNote: true,
    object: workload,
    field: ['spec', 'replicas'],
    message: `${describeObject(workload)} has one replica, so it has no ready pod ${occasions[disruption]}.`,
    remedy: 'If that matters, run two or more.',
  }
}

/** Returns the reason why the manifests do not promise that these pods stay available. Returns undefined if they do promise it. */
function whyNotPromised({ spec }: Rehearsal, { object, members, workload }: Outage): string | undefined {
  const hasAssumedService = spec.served.includes(describeObject(object)) && workload.kind !== 'DaemonSet'
  if (object.kind !== 'Service' && !hasAssumedService) return 'No Service in the input selects them.'
  const isReplicated = workloadsOf(members).length < members.length
  return isReplicated ? undefined : 'Each is the only replica of its workload.'
}

/** The clause that gives the outage's duration in whole seconds. It is empty for a stopped node, since the check chooses that duration. */
function durationClause({ durationMs, disruption }: Outage): string {
  if (durationMs === undefined || isInvoluntary(disruption)) return ''
  return `, for ${formatDuration(Math.ceil(durationMs / 1_000) * 1_000)}`
}

function fieldToChange({ disruption, workload }: Outage): FieldPath {
  if (disruption === 'rollout') return ['spec', workload.kind === 'Deployment' ? 'strategy' : 'updateStrategy']
  if (disruption === 'drain') return ['spec', 'replicas']
  const pinning = (['nodeName', 'affinity', 'nodeSelector'] as const).find((field) => podSpecOf(workload)[field])
  return [...podSpecPath(workload), pinning ?? 'topologySpreadConstraints']
}
