/**
 * Of two nodes that fit, the scheduler chooses the one with the higher score, by the weights of kube-scheduler's default profile. The rule
 * applies only if the scheduler's view is known: the pod was bound at once, and no other pod moved meanwhile.
 */
import { conditionIs } from '../../../../../kubernetes/api/meta/conditions.js'
import { controllerOf } from '../../../../../kubernetes/api/meta/owner-references.js'
import { isPodTerminal } from '../../../../../kubernetes/api/pods/phase.js'
import type { ReplicaSet } from '../../../../../kubernetes/api/types/apps-v1.js'
import type {
  Pod,
  PodAffinityTerm,
  TopologySpreadConstraint,
  WeightedPodAffinityTerm,
} from '../../../../../kubernetes/api/types/core-v1.js'
import { areNear, fits, type Host, hostsOf, meetsTerm, requiredTerms, selects, untolerated, usedShare } from './fit.js'
import { type History, type Life, lagMsMax } from './history.js'
import { isTerminating, nameOf } from './rule.js'

/** Each plugin rounds its score. */
const roundingMax = 6

type Constraint = Pick<TopologySpreadConstraint, 'labelSelector' | 'maxSkew'>

/** How strongly `owner` prefers to be near `other`. Only a pod that is already placed counts its required terms. */
function attractionOf(owner: Pod, other: Pod, isNear: (term: PodAffinityTerm) => boolean, isPlaced: boolean): number {
  const { podAffinity, podAntiAffinity } = owner.spec?.affinity ?? {}
  const required = isPlaced ? requiredTerms(owner, 'podAffinity').map((podAffinityTerm) => ({ podAffinityTerm, weight: 1 })) : []
  const weightOf = (terms: readonly WeightedPodAffinityTerm[] = []): number =>
    terms.reduce((sum, { podAffinityTerm: term, weight }) => sum + (isNear(term) && selects(term, owner, other) ? weight : 0), 0)
  const forIt = weightOf(podAffinity?.preferredDuringSchedulingIgnoredDuringExecution) + weightOf(required)
  return forIt - weightOf(podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution)
}

function affinityOf(pod: Pod, { node }: Host, hosts: readonly Host[]): number {
  let sum = 0
  for (const host of hosts) {
    const isNear = (term: PodAffinityTerm): boolean => areNear(term, node, host.node)
    for (const other of host.pods) sum += attractionOf(pod, other, isNear, false) + attractionOf(other, pod, isNear, true)
  }
  return sum
}

/** Each of the two nodes is a domain of its own. */
function crowdingOf(pod: Pod, { pods }: Host, constraints: readonly Constraint[]): number {
  const countOf = (constraint: Constraint): number =>
    pods.filter((other) => !isTerminating(other) && selects(constraint, pod, other)).length
  return Math.round(constraints.reduce((sum, one) => sum + countOf(one) * Math.log(4) + one.maxSkew - 1, 0))
}

/** The free share of CPU and memory, and half of the change in their balance. */
function roomOf(pod: Pod, { node, pods }: Host): number {
  const sharesOf = (some: readonly Pod[], nonZero = false): number[] =>
    ['cpu', 'memory'].map((resource) => Math.min(1, usedShare(resource, node, some, { nonZero })))
  const imbalanceOf = ([cpu = 0, memory = 0]: readonly number[]): number => Math.abs(cpu - memory) / 2
  const [cpu = 0, memory = 0] = sharesOf([pod, ...pods], true)
  return 100 * (1 - (cpu + memory) / 2) + 50 * (imbalanceOf(sharesOf(pods)) - imbalanceOf(sharesOf([pod, ...pods])))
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

function isViewKnown(life: Life<Pod>, hosts: readonly Host[], cluster: History): boolean {
  const placementOf = (pod: Pod): string =>
    JSON.stringify([pod.spec, pod.metadata.labels, isPodTerminal(pod), isTerminating(pod), pod.status?.resources])
  const isStill = (other: Life<Pod>): boolean => {
    const { spec, status } = other.last
    const hasMoved =
      other.createdMs >= life.createdMs || other.goneMs <= cluster.timeMs || new Set(other.since(life.createdMs).map(placementOf)).size > 1
    const isRefused = conditionIs(status?.conditions, 'PodScheduled', 'False') && !status?.nominatedNodeName
    return !hasMoved && (spec?.nodeName !== undefined || (isRefused && !hosts.some((host) => fits(other.last, host, hosts))))
  }
  const others = cluster
    .lives<Pod>('Pod')
    .filter((other) => other !== life && other.goneMs >= life.createdMs - (other.last.spec?.nodeName ? 0 : lagMsMax))
  return life.versions.length === 2 && cluster.timeMs - life.createdMs < lagMsMax && others.every(isStill)
}

/** Checks the write that binds a pod without claims, while the nodes do not change. */
export function* ignoredPreferences(pod: Pod, cluster: History): Iterable<string> {
  const others = cluster.all<Pod>('Pod').filter((one) => one !== pod)
  const hosts = hostsOf(others, cluster)
  const [chosen, other] = hosts[0]?.node.metadata.name === pod.spec?.nodeName ? hosts : hosts.toReversed()
  const constraints = softConstraintsOf(pod, cluster)
  if (!chosen || !other || hosts.length > 2 || !constraints) return
  if (!fits(pod, other, hosts) || !isViewKnown(cluster.lifeOf(pod), hosts, cluster)) return
  const lead = (value: (host: Host) => number): number =>
    (100 * (value(other) - value(chosen))) / (Math.max(value(other), value(chosen)) || 1)
  const preferred = pod.spec?.affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []
  const leads = [
    -3 * lead(({ node }) => untolerated(pod, node, 'PreferNoSchedule').length),
    2 * lead(({ node }) => preferred.reduce((sum, one) => sum + (meetsTerm(one.preference, node) ? one.weight : 0), 0)),
    200 * Math.sign(affinityOf(pod, other, hosts) - affinityOf(pod, chosen, hosts)),
    -2 * lead((host) => crowdingOf(pod, host, constraints)),
    roomOf(pod, other) - roomOf(pod, chosen),
  ]
  const total = Math.round(leads.reduce((sum, one) => sum + one))
  if (total > roundingMax) yield `is bound to ${nameOf(chosen.node)}, although ${nameOf(other.node)} scores ${total} more`
}
