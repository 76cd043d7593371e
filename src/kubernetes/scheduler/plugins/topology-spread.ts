/**
 * PodTopologySpread spreads matching pods evenly across topology domains (plugins/podtopologyspread; KEP-895, KEP-3022 for minDomains,
 * KEP-3094 for inclusion policies, KEP-3243 for matchLabelKeys). A DoNotSchedule constraint rejects a node if its domain would exceed the
 * emptiest by more than maxSkew. A ScheduleAnyway constraint lowers its score. A pod without constraints gets defaults, with the selector
 * of its Services and controller.
 */
import { type LabelQuery, labelsQuery, matchesLabels } from '../../api/meta/labels.js'
import type { NodeView } from '../../api/scheduling/node-info.js'
import { type PodInfo, queryOf } from '../../api/scheduling/pod-info.js'
import {
  bump,
  type Constraint,
  constraint,
  countSpreads,
  hasKeys,
  hasRoom,
  includes,
  matching,
  type Spread,
} from '../../api/scheduling/spread.js'
import type { TopologySpreadConstraint } from '../../api/types/core-v1.js'
import type { StateKey } from '../framework/cycle-state.js'
import type { ClusterEvent } from '../framework/events.js'
import { type Handle, type NodeScore, type Plugin, type PluginFactory, scoreMax } from '../framework/plugin.js'
import { skip, success, unresolvable, unschedulable } from '../framework/status.js'

const hostname = 'kubernetes.io/hostname'
const missingLabel = unresolvable("node(s) didn't match pod topology spread constraints (missing required label)")
const skewExceeded = unschedulable("node(s) didn't match pod topology spread constraints")
/** The default constraints for defaultingType System. */
const systemDefaults: readonly TopologySpreadConstraint[] = [
  { maxSkew: 3, topologyKey: hostname, whenUnsatisfiable: 'ScheduleAnyway' },
  { maxSkew: 5, topologyKey: 'topology.kubernetes.io/zone', whenUnsatisfiable: 'ScheduleAnyway' },
]

interface SoftSpread {
  readonly constraints: readonly Constraint[]
  /** Nodes that lack a topology key. They score 0. */
  readonly ignored: ReadonlySet<string>
  /** For each constraint, the number of matching pods by domain. The hostname key is counted in Score instead. */
  readonly pods: readonly Map<string, number>[]
  /** For each constraint, a weight that grows with the number of domains, because many domains have fewer pods each. */
  readonly weights: readonly number[]
}

const hard: StateKey<readonly Spread[]> = {
  name: 'PodTopologySpread/PreFilter',
  clone: (spreads) => spreads.map(({ constraint, pods, least }) => ({ constraint, pods: new Map(pods), least })),
}
const soft: StateKey<SoftSpread> = { name: 'PodTopologySpread/PreScore' }

export const topologySpread: PluginFactory = (handle) => {
  const plugin: Plugin = {
    name: 'PodTopologySpread',
    events: [
      {
        type: 'AssignedPod',
        actions: ['Add', 'UpdateLabel', 'UpdateTerminating', 'Delete'],
        hint: (pod, event) => podMayHelp(handle, pod, event),
      },
      { type: 'UnscheduledPod', actions: ['UpdateLabel', 'UpdateToleration'] },
      { type: 'Node', actions: ['Add', 'Delete', 'UpdateLabel', 'UpdateTaint'], hint: (pod, event) => nodeMayHelp(handle, pod, event) },
    ],
    preFilter(state, pod, snapshot) {
      const constraints = constraintsOf(handle, pod, 'DoNotSchedule')
      if (constraints.length === 0) return { status: skip }
      state.write(hard, countSpreads(constraints, pod, snapshot.nodes))
      return { status: success }
    },
    addPod: (state, pod, other, node) => shift(state.read(hard), pod, other, node, 1),
    removePod: (state, pod, other, node) => shift(state.read(hard), pod, other, node, -1),
    filter(state, pod, { labels }) {
      for (const spread of state.read(hard) ?? []) {
        const domain = labels[spread.constraint.key]
        if (domain === undefined) return missingLabel
        if (!hasRoom(spread, pod, domain)) return skewExceeded
      }
      return success
    },
    preScore(state, pod, nodes) {
      const own = (pod.pod.spec?.topologySpreadConstraints ?? []).length > 0
      const constraints = constraintsOf(handle, pod, 'ScheduleAnyway')
      if (constraints.length === 0) return skip
      state.write(soft, softSpread(handle, pod, nodes, constraints, own || handle.args?.PodTopologySpread?.defaultingType === 'List'))
      return success
    },
    score(state, pod, node) {
      const spread = state.read(soft)
      if (!spread || spread.ignored.has(node.name)) return 0
      let score = 0
      for (const [i, constraint] of spread.constraints.entries()) {
        const domain = node.labels[constraint.key]
        if (domain === undefined) continue
        const pods = constraint.key === hostname ? matching(node, pod, constraint) : (spread.pods[i]?.get(domain) ?? 0)
        score += pods * (spread.weights[i] ?? 0) + constraint.maxSkew - 1
      }
      return Math.round(score)
    },
    normalizeScores: (state, _pod, scores) => invert(scores, state.read(soft)?.ignored ?? new Set()),
  }
  return plugin
}

function softSpread(
  handle: Handle,
  pod: PodInfo,
  nodes: readonly NodeView[],
  constraints: readonly Constraint[],
  requiresAllKeys: boolean,
): SoftSpread {
  // With the system defaults, a node without a zone label still takes part in spreading by hostname.
  const complete = ({ labels }: NodeView) => !requiresAllKeys || hasKeys(labels, constraints)
  const ignored = new Set(nodes.filter((node) => !complete(node)).map(({ name }) => name))
  const scored = ignored.size === 0 ? nodes : nodes.filter(complete)
  const pods = constraints.map((constraint) => {
    const counts = new Map<string, number>()
    if (constraint.key === hostname) return counts
    for (const { labels } of scored) counts.set(labels[constraint.key] ?? '', 0)
    for (const node of handle.snapshot().nodes) {
      const domain = node.labels[constraint.key]
      if (domain !== undefined && counts.has(domain) && complete(node) && includes(constraint, pod, node.node))
        bump(counts, domain, matching(node, pod, constraint))
    }
    return counts
  })
  const weights = constraints.map(({ key }, i) => Math.log((key === hostname ? scored.length : (pods[i]?.size ?? 0)) + 2))
  return { constraints, ignored, pods, weights }
}

/** Normalizes the scores so that the node with the fewest matching pods scores highest. */
function invert(scores: NodeScore[], ignored: ReadonlySet<string>): void {
  const counted = scores.filter(({ name }) => !ignored.has(name))
  const least = counted.reduce((min, { score }) => Math.min(min, score), Number.MAX_SAFE_INTEGER)
  const most = counted.reduce((max, { score }) => Math.max(max, score), 0)
  for (const one of scores)
    if (ignored.has(one.name)) one.score = 0
    else one.score = most === 0 ? scoreMax : Math.floor((scoreMax * (most + least - one.score)) / most)
}

/** Returns the pod's constraints with this action, or the profile's defaults if the pod has no constraints at all. */
function constraintsOf(handle: Handle, pod: PodInfo, action: 'DoNotSchedule' | 'ScheduleAnyway'): Constraint[] {
  const hasAction = ({ whenUnsatisfiable }: TopologySpreadConstraint) => whenUnsatisfiable === action
  const own = pod.pod.spec?.topologySpreadConstraints ?? []
  if (own.length > 0) return own.filter(hasAction).map((one) => constraint(one, pod.labels))
  const { defaultingType, defaultConstraints = [] } = handle.args?.PodTopologySpread ?? {}
  const defaults = (defaultingType === 'List' ? defaultConstraints : systemDefaults).filter(hasAction)
  const query = defaults.length > 0 ? ownersQuery(handle, pod) : undefined
  return query === undefined ? [] : defaults.map((one) => constraint(one, {}, query))
}

/**
 * Merges the selectors of the pod's Services and controller (plugins/helper/spread.go DefaultSelector). Returns undefined if there are
 * none.
 */
function ownersQuery(handle: Handle, pod: PodInfo): LabelQuery | undefined {
  const { namespace, labels = {} } = pod
  const pairs: Record<string, string> = {}
  for (const { spec } of handle.services(namespace)) {
    const selector = Object.entries(spec?.selector ?? {})
    if (selector.length > 0 && selector.every(([key, value]) => labels[key] === value)) Object.assign(pairs, spec?.selector)
  }
  const owner = pod.pod.metadata.ownerReferences?.find(({ controller }) => controller)
  let more: LabelQuery = []
  if (owner?.kind === 'ReplicationController' && owner.apiVersion === 'v1')
    Object.assign(pairs, handle.replicationController(namespace, owner.name)?.spec?.selector)
  else if (owner?.kind === 'ReplicaSet' && owner.apiVersion === 'apps/v1') more = selectorOf(handle.replicaSet(namespace, owner.name))
  else if (owner?.kind === 'StatefulSet' && owner.apiVersion === 'apps/v1') more = selectorOf(handle.statefulSet(namespace, owner.name))
  const query = [...labelsQuery(pairs), ...(more === 'nothing' ? [] : more)]
  return query.length === 0 ? undefined : query
}

function selectorOf(set: { readonly spec?: { readonly selector?: Parameters<typeof queryOf>[0] } | undefined } | undefined): LabelQuery {
  return set ? queryOf(set.spec?.selector) : []
}

function shift(spreads: readonly Spread[] | undefined, pod: PodInfo, other: PodInfo, node: NodeView, by: number): void {
  if (!spreads || other.terminating || other.namespace !== pod.namespace) return
  if (
    !hasKeys(
      node.labels,
      spreads.map(({ constraint: one }) => one),
    )
  )
    return
  for (const spread of spreads) {
    const { query, key } = spread.constraint
    if (!matchesLabels(query, other.labels) || !includes(spread.constraint, pod, node.node)) continue
    bump(spread.pods, node.labels[key] ?? '', by)
    spread.least = undefined
  }
}

/** The queueing hint for pod events: a pod started or stopped matching a constraint, or one that matches began to terminate. */
function podMayHelp(handle: Handle, pod: PodInfo, event: ClusterEvent): boolean {
  if (event.type !== 'AssignedPod') return false
  const other = event.pod ?? event.old
  if (!other || (other.metadata.namespace ?? '') !== pod.namespace) return false
  return constraintsOf(handle, pod, 'DoNotSchedule').some(({ query }) => {
    const was = event.old && matchesLabels(query, event.old.metadata.labels)
    const is = event.pod && matchesLabels(query, event.pod.metadata.labels)
    return event.action === 'UpdateTerminating' ? is : (was ?? false) !== (is ?? false)
  })
}

/** The queueing hint for node events: a node with the topology keys was added or deleted, or changed its domain, its taints or whether it counts. */
function nodeMayHelp(handle: Handle, pod: PodInfo, event: ClusterEvent): boolean {
  if (event.type !== 'Node') return false
  const constraints = constraintsOf(handle, pod, 'DoNotSchedule')
  const old = event.old?.metadata.labels ?? {}
  const now = event.node?.metadata.labels ?? {}
  const hadKeys = event.old !== undefined && hasKeys(old, constraints)
  const hasAllKeys = event.node !== undefined && hasKeys(now, constraints)
  const { old: before, node } = event
  if (!before || !node) return hadKeys || hasAllKeys
  const isChanged = (one: Constraint): boolean => old[one.key] !== now[one.key] || includes(one, pod, before) !== includes(one, pod, node)
  return event.action === 'UpdateTaint' || hadKeys !== hasAllKeys || (hasAllKeys && constraints.some(isChanged))
}
