/**
 * Of two nodes that fit, the scheduler chooses the one with the higher score, by the weights of kube-scheduler's default profile. The rule
 * applies only if the scheduler's view is known: the pod was bound at once, and no other pod moved meanwhile.
 */
import { conditionIs } from '../../../../../kubernetes/api/meta/conditions.js'
import { matchesLabels } from '../../../../../kubernetes/api/meta/labels.js'
import { matchesNodeSelectorTerm } from '../../../../../kubernetes/api/meta/node-selector.js'
import { controllerOf } from '../../../../../kubernetes/api/meta/owner-references.js'
import { tolerationOf } from '../../../../../kubernetes/api/meta/tolerations.js'
import { isPodTerminal } from '../../../../../kubernetes/api/pods/phase.js'
import type { NodeInfo } from '../../../../../kubernetes/api/scheduling/node-info.js'
import { type AffinityTerm, type PodInfo, podInfoOf, queryOf } from '../../../../../kubernetes/api/scheduling/pod-info.js'
import type { ReplicaSet } from '../../../../../kubernetes/api/types/apps-v1.js'
import type { Pod, TopologySpreadConstraint } from '../../../../../kubernetes/api/types/core-v1.js'
import { type History, type Life, lagMsMax } from './history.js'
import { fits, nodesWith } from './pods.js'
import { isTerminating } from './rule.js'

/** Each plugin rounds its score. */
const roundingMax = 6

type Constraint = Pick<TopologySpreadConstraint, 'labelSelector' | 'maxSkew'>

function affinityOf(pod: PodInfo, node: NodeInfo, nodes: readonly NodeInfo[]): number {
  let sum = 0
  for (const host of nodes) {
    const weightOf = (terms: readonly AffinityTerm[], to: PodInfo): number =>
      terms
        .filter(
          (term) =>
            node.labels[term.topologyKey] && host.labels[term.topologyKey] === node.labels[term.topologyKey] && term.matches(to, {}),
        )
        .reduce((total, { weight }) => total + weight, 0)
    for (const other of host.pods.values()) {
      sum += weightOf(pod.preferredAffinity, other) + weightOf([...other.preferredAffinity, ...other.requiredAffinity], pod)
      sum -= weightOf(pod.preferredAntiAffinity, other) + weightOf(other.preferredAntiAffinity, pod)
    }
  }
  return sum
}

/** Each of the two nodes is a domain of its own. */
function crowdingOf(pod: PodInfo, node: NodeInfo, constraints: readonly Constraint[]): number {
  const others = [...node.pods.values()].filter(({ namespace, terminating }) => namespace === pod.namespace && !terminating)
  const countOf = ({ labelSelector }: Constraint): number =>
    others.filter(({ labels }) => matchesLabels(queryOf(labelSelector), labels)).length
  return Math.round(constraints.reduce((sum, one) => sum + countOf(one) * Math.log(4) + one.maxSkew - 1, 0))
}

/** The free share of CPU and memory, and half of the change in their balance. */
function roomOf(pod: PodInfo, node: NodeInfo): number {
  const sharesOf = (...lists: ReadonlyMap<string, number>[]): number[] =>
    ['cpu', 'memory'].map((name) =>
      Math.min(1, lists.reduce((sum, list) => sum + (list.get(name) ?? 0), 0) / (node.allocatable.get(name) ?? 1)),
    )
  const imbalanceOf = ([cpu = 0, memory = 0]: readonly number[]): number => Math.abs(cpu - memory) / 2
  const [cpu = 0, memory = 0] = sharesOf(node.nonZeroRequested, pod.nonZeroRequests)
  return 100 * (1 - (cpu + memory) / 2) + 50 * (imbalanceOf(sharesOf(node.requested)) - imbalanceOf(sharesOf(node.requested, pod.requests)))
}

/** Returns undefined if the rule cannot tell which constraints apply. Without its own, a pod is spread by its owner's selector. */
function softConstraintsOf(pod: Pod, cluster: History): Constraint[] | undefined {
  const own = pod.spec?.topologySpreadConstraints?.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'ScheduleAnyway')
  if (own) return own.some(({ topologyKey }) => topologyKey === 'app') ? undefined : own
  const { kind = '', uid } = controllerOf(pod) ?? {}
  if (kind === 'ReplicationController' || cluster.lives('Service').some(({ first }) => first.metadata.namespace === pod.metadata.namespace))
    return undefined
  if (kind !== 'ReplicaSet' && kind !== 'StatefulSet') return []
  const owner = cluster.lifeByUid<ReplicaSet>(uid)
  if (!owner || owner.createdMs > cluster.timeMs - lagMsMax || Number.isFinite(owner.goneMs)) return undefined
  return [3, 5].map((maxSkew) => ({ maxSkew, labelSelector: owner.last.spec?.selector }))
}

function isViewKnown(life: Life<Pod>, nodes: readonly NodeInfo[], cluster: History): boolean {
  const placementOf = (pod: Pod): string =>
    JSON.stringify([pod.spec, pod.metadata.labels, isPodTerminal(pod), isTerminating(pod), pod.status?.resources])
  const isStill = (other: Life<Pod>): boolean => {
    const { spec, status } = other.last
    const hasMoved =
      other.createdMs >= life.createdMs || other.goneMs <= cluster.timeMs || new Set(other.since(life.createdMs).map(placementOf)).size > 1
    const isRefused = conditionIs(status?.conditions, 'PodScheduled', 'False') && !status?.nominatedNodeName
    return !hasMoved && (spec?.nodeName !== undefined || (isRefused && !nodes.some((node) => fits(podInfoOf(other.last), node, nodes))))
  }
  const others = cluster
    .lives<Pod>('Pod')
    .filter((other) => other !== life && other.goneMs >= life.createdMs - (other.last.spec?.nodeName ? 0 : lagMsMax))
  return life.versions.length === 2 && cluster.timeMs - life.createdMs < lagMsMax && others.every(isStill)
}

/** Checks the write that binds a pod without claims, while the nodes do not change. */
export function* ignoredPreferences(bound: Pod, cluster: History): Iterable<string> {
  const pod = podInfoOf(bound)
  const nodes = nodesWith(
    cluster.all<Pod>('Pod').filter((other) => other !== bound),
    cluster,
  )
  const [chosen, other] = nodes[0]?.name === bound.spec?.nodeName ? nodes : nodes.toReversed()
  const constraints = softConstraintsOf(bound, cluster)
  if (
    !chosen ||
    !other ||
    nodes.length > 2 ||
    !constraints ||
    !fits(pod, other, nodes) ||
    !isViewKnown(cluster.lifeOf(bound), nodes, cluster)
  )
    return
  const { tolerations, affinity } = bound.spec ?? {}
  const lead = (value: (node: NodeInfo) => number): number =>
    (100 * (value(other) - value(chosen))) / (Math.max(value(other), value(chosen)) || 1)
  const preferred = affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []
  const leads = [
    -3 *
      lead(
        ({ node }) => node.spec?.taints?.filter((one) => one.effect === 'PreferNoSchedule' && !tolerationOf(tolerations, one)).length ?? 0,
      ),
    2 * lead(({ node }) => preferred.reduce((sum, one) => sum + (matchesNodeSelectorTerm(one.preference, node) ? one.weight : 0), 0)),
    200 * Math.sign(affinityOf(pod, other, nodes) - affinityOf(pod, chosen, nodes)),
    -2 * lead((node) => crowdingOf(pod, node, constraints)),
    roomOf(pod, other) - roomOf(pod, chosen),
  ]
  const total = Math.round(leads.reduce((sum, one) => sum + one))
  if (total > roundingMax) yield `is bound to ${chosen.name}, although ${other.name} scores ${total} more`
}
