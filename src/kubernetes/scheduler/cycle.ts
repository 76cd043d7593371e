/**
 * The scheduling cycle of one pod (kube-scheduler schedule_one.go): filters and scores nodes, and returns the chosen node or the reason for
 * failure. It is synchronous, so the cluster state cannot change during it.
 */

import { assert } from '../../base/assert.js'
import { areDistinct } from '../../base/lists.js'
import type { Random } from '../../base/random.js'
import type { NodeInfo } from '../api/scheduling/node-info.js'
import type { PodInfo } from '../api/scheduling/pod-info.js'
import type { Pod } from '../api/types/core-v1.js'
import { type CandidateReview, candidateReview } from './framework/candidates.js'
import { bindCause } from './framework/cause.js'
import { CycleState } from './framework/cycle-state.js'
import { Diagnosis } from './framework/fit-error.js'
import type { PostFilterResult, Snapshot } from './framework/plugin.js'
import type { Framework, Scoring } from './framework/runtime.js'
import { isRejected, messageOfStatus, type Status, success, unresolvable } from './framework/status.js'

/** The minimum number of feasible nodes to find before scoring, and the minimum percentage of a large cluster. */
const feasibleNodesMin = 100
const feasiblePercentMin = 5

/** The filter and score results behind a decision, for explanations.ts. */
export interface Evidence {
  readonly framework: Framework
  readonly state: CycleState
  readonly diagnosis: Diagnosis
  readonly feasible: readonly NodeInfo[]
  scoring?: Scoring
}

export type Decision = { readonly type: 'node'; readonly node: string; readonly state: CycleState; readonly evidence?: Evidence } | Failure

export type Failure =
  /** No node fits. `nominatedNode` is the node that preemption chose, or '' to clear an earlier nomination. */
  | {
      readonly type: 'unschedulable'
      readonly message: string
      readonly rejectors: ReadonlySet<string>
      readonly pending: ReadonlySet<string>
      readonly nominatedNode?: string
      readonly evidence?: Evidence
      /** The rejection, if it came after a node was chosen. */
      readonly lateStatus?: Status
    }
  /** A plugin returned an error. */
  | { readonly type: 'failed'; readonly message: string }

/** Options for PodGroup scheduling and extenders. By default a pod is tried on all nodes, and PostFilter may preempt for it. */
export interface Search {
  /** The candidate nodes. Defaults to all. */
  readonly among?: Pick<Snapshot, 'nodes' | 'get'>
  /** Skip PostFilter, so that nothing is preempted. */
  readonly withoutPostFilter?: boolean
  /** The extenders' result for a node that passed the Filter plugins. */
  readonly extraFilter?: (node: string) => Status
  /** Added to the plugins' scores, by node. */
  readonly extraScores?: ReadonlyMap<string, number>
  readonly reviewCandidates?: CandidateReview
}

export interface CycleOptions {
  readonly random: Random
  /** 0 adapts the percentage to the number of nodes. */
  readonly percentageOfNodesToScore: number
  /** Overrides, by scheduler name. */
  readonly profilePercentages?: ReadonlyMap<string, number | undefined>
  /** Lets a simulation narrow the feasible nodes before they are scored. */
  readonly preferNodes?: ((pod: Pod, feasible: readonly NodeInfo[]) => readonly NodeInfo[]) | undefined
}

export interface Scheduler {
  schedule(framework: Framework, pod: PodInfo, snapshot: Snapshot, search?: Search): Decision
  /** The nodes that pass the Filter plugins, as many as schedule() would score. */
  feasibleNodes(framework: Framework, pod: PodInfo, snapshot: Snapshot): readonly NodeInfo[]
}

/** Creates the scheduling algorithm. Its only state is the index at which the next node search starts. */
export function createCycle({ random, percentageOfNodesToScore, profilePercentages, preferNodes }: CycleOptions): Scheduler {
  let startIndex = 0

  /** Filters nodes, starting where the last search ended, until enough are feasible. */
  function findFeasible(attempt: Attempt): NodeInfo[] | Status {
    const nodes = preFilter(attempt)
    if ('code' in nodes) return nodes
    const { framework, pod, among, diagnosis, stopsAtNominated } = attempt
    const nominated = nodes.length > 0 ? among.get(pod.pod.status?.nominatedNodeName ?? '') : undefined
    const onNominated = nominated && filter(attempt, nominated)
    const feasible = nominated && onNominated?.code === 'Success' ? [nominated] : []
    // Upstream also names the plugin that has rejected the nominated node.
    if (onNominated?.plugin && isRejected(onNominated) && diagnosis.excluded)
      diagnosis.absent = leftOutBy([...new Set([...diagnosis.rejectors, onNominated.plugin])].sort())
    if (feasible.length > 0 && stopsAtNominated) return feasible
    const wanted = feasibleNodesToFind(nodes.length, profilePercentages?.get(framework.schedulerName) ?? percentageOfNodesToScore)
    for (let i = 0; i < nodes.length && feasible.length < wanted; i++) {
      const node = nodes[(startIndex + i) % nodes.length]
      if (!node || node === feasible[0]) continue
      const status = filter(attempt, node)
      if (status.code === 'Success') feasible.push(node)
      else if (isRejected(status)) diagnosis.set(node.name, status)
      else return status
    }
    assert(areDistinct(feasible), 'a node is found once')
    assert(feasible.length > 0 || diagnosis.size === nodes.length, 'a pod is unschedulable only if every node has rejected it')
    // After feasibleNodes() has moved the start, the run with the extenders' results must not move it again.
    if (!attempt.extraFilter) startIndex = (startIndex + feasible.length + diagnosis.size) % Math.max(1, among.nodes.length)
    return feasible
  }

  return {
    feasibleNodes(framework, pod, snapshot) {
      const found = findFeasible({ framework, pod, snapshot, among: snapshot, state: new CycleState(), diagnosis: new Diagnosis(snapshot) })
      return 'code' in found ? [] : found
    },
    schedule(framework, pod, snapshot, { among = snapshot, withoutPostFilter = false, extraFilter, extraScores, reviewCandidates } = {}) {
      if (among.nodes.length === 0) return noNodes(framework)
      const state = new CycleState()
      if (reviewCandidates) state.write(candidateReview, reviewCandidates)
      const diagnosis = new Diagnosis(among)
      const found = findFeasible({ framework, pod, snapshot, among, state, diagnosis, extraFilter, stopsAtNominated: true })
      if ('code' in found) return { type: 'failed', message: messageOfStatus(found) }
      const feasible = preferNodes?.(pod.pod, found) ?? found
      const [first] = feasible
      const evidence: Evidence = { framework, state, diagnosis, feasible }
      if (!first) return fitFailure(evidence, withoutPostFilter ? { status: success } : framework.postFilter(state, pod, diagnosis))
      const only = found.length === 1 ? 'the only node that fit' : `one of ${found.length} nodes that fit`
      state.write(bindCause, { reason: first.name === pod.pod.status?.nominatedNodeName ? 'its nominated node' : only })
      if (feasible.length === 1) return { type: 'node', node: first.name, state, evidence }
      const scoring = framework.score(state, pod, feasible)
      if (scoring.status.code !== 'Success') return { type: 'failed', message: messageOfStatus(scoring.status) }
      evidence.scoring = extraScores?.size ? withExtraScores(scoring, feasible, extraScores) : scoring
      const { totals } = evidence.scoring
      const most = Math.max(...totals)
      const best = feasible.filter((_node, i) => totals[i] === most)
      const tie = best.length > 1 ? `, tied with ${best.length - 1}` : ''
      state.write(bindCause, { reason: `highest score of ${feasible.length} nodes${tie}` })
      return { type: 'node', node: random.pick(best).name, state, evidence }
    },
  }
}

function withExtraScores({ totals, byPlugin }: Scoring, nodes: readonly NodeInfo[], extra: ReadonlyMap<string, number>): Scoring {
  const scores = nodes.map(({ name }) => ({ name, score: extra.get(name) ?? 0 }))
  return {
    totals: scores.map(({ score }, i) => score + (totals[i] ?? 0)),
    byPlugin: [...byPlugin, { plugin: 'Extenders', weight: 1, scores }],
  }
}

/** One search for the feasible nodes of a pod. */
interface Attempt {
  readonly framework: Framework
  readonly pod: PodInfo
  readonly snapshot: Snapshot
  readonly among: Pick<Snapshot, 'nodes' | 'get'>
  readonly state: CycleState
  readonly diagnosis: Diagnosis
  readonly extraFilter?: Search['extraFilter'] | undefined
  /** If the pod fits on its nominated node, no other node is tried. */
  readonly stopsAtNominated?: boolean
}

/** Runs PreFilter. Returns the nodes left to filter, or a plugin's error. */
function preFilter({ framework, pod, snapshot, among, state, diagnosis }: Attempt): readonly NodeInfo[] | Status {
  const { status, nodes: only, narrowedBy } = framework.preFilter(state, pod, snapshot)
  for (const plugin of narrowedBy) diagnosis.rejectors.add(plugin)
  if (status.code !== 'Success') {
    if (!isRejected(status)) return status
    diagnosis.absent = status
    diagnosis.preFilterMessage = messageOfStatus(status)
    diagnosis.addRejector(status)
    diagnosis.excluded = { plugin: status.plugin ?? narrowedBy.join(', '), count: among.nodes.length }
    return []
  }
  if (!only) return among.nodes
  diagnosis.absent = leftOutBy(narrowedBy)
  const left = [...only].flatMap((name) => among.get(name) ?? [])
  diagnosis.excluded = { plugin: narrowedBy.join(', '), count: among.nodes.length - left.length }
  return left
}

const leftOutBy = (plugins: readonly string[]): Status => unresolvable(`node(s) didn't satisfy plugin(s) [${plugins.join(' ')}]`)

function filter({ framework, state, pod, extraFilter }: Attempt, node: NodeInfo): Status {
  const status = framework.filterWithNominated(state, pod, node)
  return extraFilter && status.code === 'Success' ? extraFilter(node.name) : status
}

/** Every Filter plugin counts as rejecting the pod, so their queueing hints decide whether a new node requeues it. */
function noNodes(framework: Framework): Failure {
  const rejectors = new Set(framework.filterNames())
  return { type: 'unschedulable', message: 'no nodes available to schedule pods', rejectors, pending: new Set(), nominatedNode: '' }
}

function fitFailure(evidence: Evidence, { status, nominatedNode, rejectors: ofPreemption }: PostFilterResult): Failure {
  const { diagnosis } = evidence
  diagnosis.postFilterMessage = messageOfStatus(status)
  const { rejectors, pending } = diagnosis
  return {
    type: 'unschedulable',
    message: diagnosis.message(),
    rejectors: ofPreemption?.size ? new Set([...rejectors, ...ofPreemption]) : rejectors,
    pending,
    evidence,
    ...(nominatedNode === undefined ? {} : { nominatedNode }),
  }
}

/** Converts a status from after node selection, such as that of Reserve or Permit, into a failure. */
export function failureFromStatus(status: Status): Failure {
  const { plugin } = status
  if (!isRejected(status)) return { type: 'failed', message: messageOfStatus(status) }
  const rejectors = new Set(plugin ? [plugin] : [])
  return {
    type: 'unschedulable',
    message: `0/1 nodes are available: 1 ${messageOfStatus(status)}.`,
    rejectors,
    pending: status.code === 'Pending' ? rejectors : new Set(),
    nominatedNode: '',
    lateStatus: status,
  }
}

/** Returns how many feasible nodes are enough: all in a small cluster, and a percentage that decreases as the cluster grows. */
export function feasibleNodesToFind(nodes: number, percentage: number): number {
  if (nodes < feasibleNodesMin) return nodes
  const share = percentage > 0 ? percentage : Math.max(feasiblePercentMin, 50 - Math.trunc(nodes / 125))
  return Math.max(feasibleNodesMin, Math.trunc((nodes * share) / 100))
}
