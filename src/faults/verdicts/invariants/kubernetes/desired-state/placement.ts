/**
 * Checks the writes that put a pod on a node or take it off: bindings, preemptions, taint evictions and a kubelet's rejections. The
 * scheduler decides from its cache, and binds several pods at once. So a pod counts against a binding only if the scheduler must have
 * known it, and in its favour if it may have.
 */
import { findCondition } from '../../../../../kubernetes/api/meta/conditions.js'
import { isPodTerminal } from '../../../../../kubernetes/api/pods/phase.js'
import { podRequests, resourcesOf } from '../../../../../kubernetes/api/scheduling/resources.js'
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod, PodAffinityTerm } from '../../../../../kubernetes/api/types/core-v1.js'
import { claimNames } from '../../../../../kubernetes/api/volumes/claim-users.js'
import { isSame } from '../same.js'
import { admits, allows, areNear, requiredTerms, selects, sharesPort, tolerationFor, untolerated, wantsNode } from './fit.js'
import { type History, type Life, lagMsMax } from './history.js'
import { ignoredPreferences } from './preferences.js'
import { isTerminating, nameOf, unless } from './rule.js'

const boundMs = (life: Life<Pod>): number => life.firstMs(({ spec }) => spec?.nodeName)

const nodeLifeOf = ({ spec }: Pod, cluster: History): Life<Node> | undefined =>
  cluster.lives<Node>('Node').findLast(({ first }) => nameOf(first) === spec?.nodeName)

/** One binding, and what the scheduler can have seen since `sinceMs`, when it may first have looked at the pod. */
interface Binding {
  readonly pod: Pod
  readonly node: Node
  readonly nodes: readonly Node[]
  readonly sinceMs: number
  /** The other pods that have not ended for all of that time, and that the scheduler has bound or had seen bound. */
  readonly certain: readonly Life<Pod>[]
  /** The other pods that have existed at some time since then. */
  readonly possible: readonly Life<Pod>[]
}

const domainOf = (name: string | undefined, key: string, nodes: readonly Node[]): string | undefined =>
  nodes.find((one) => nameOf(one) === name)?.metadata.labels?.[key]

function* affinities({ pod, node, nodes, sinceMs, certain, possible }: Binding): Iterable<string> {
  const isNear = (term: PodAffinityTerm, { spec }: Pod): boolean =>
    areNear(
      term,
      node,
      nodes.find((one) => nameOf(one) === spec?.nodeName),
    )
  for (const life of certain) {
    const { last } = life
    const isAlwaysSelected = (term: PodAffinityTerm): boolean => life.since(sinceMs).every((one) => selects(term, pod, one))
    const isRepelled = requiredTerms(pod, 'podAntiAffinity').some((term) => isNear(term, last) && isAlwaysSelected(term))
    const repels = requiredTerms(last, 'podAntiAffinity').some((term) => isNear(term, last) && selects(term, last, pod))
    if (isRepelled || repels) yield `is bound beside ${nameOf(last)}, against an anti-affinity`
  }
  const terms = requiredTerms(pod, 'podAffinity')
  const meetsTerms = (other: Pod): boolean => terms.every((term) => selects(term, pod, other))
  if (meetsTerms(pod)) return
  const partners = possible.filter((life) => life.since(sinceMs).some(meetsTerms)).map(({ last }) => last)
  if (!terms.every((term) => partners.some((other) => !other.spec?.nodeName || isNear(term, other))))
    yield 'is bound away from the pods of its affinity'
}

/** Of pods with the same constraint, the one that was decided last has seen all the others. */
function* spread({ pod, node, nodes, sinceMs, certain, possible }: Binding): Iterable<string> {
  const constraints = (pod.spec?.topologySpreadConstraints ?? []).filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule')
  const isTwin = ({ first }: Life<Pod>): boolean =>
    isSame({ ...first.spec, nodeName: pod.spec?.nodeName }, pod.spec) && !first.spec?.nodeName
  for (const { topologyKey, labelSelector, maxSkew } of constraints) {
    const own = node.metadata.labels?.[topologyKey]
    if (own === undefined) yield `is bound to a node without the label ${topologyKey}`
    const isCounted = (other: Pod): boolean => selects({ labelSelector }, pod, other)
    const eligible = nodes.filter((one) => admits(pod, one) && constraints.every((each) => one.metadata.labels?.[each.topologyKey]))
    const isIn = (domain: string | undefined, { last }: Life<Pod>): boolean => domainOf(last.spec?.nodeName, topologyKey, nodes) === domain
    const here = certain
      .filter((life) => isIn(own, life) && eligible.some((one) => nameOf(one) === life.last.spec?.nodeName))
      .filter((life) => boundMs(life) < sinceMs || (isTwin(life) && life.createdMs >= sinceMs))
      .filter((life) => life.since(sinceMs).every((one) => isCounted(one) && !isTerminating(one)))
    const mostIn = (domain: string | undefined): number =>
      possible.filter((life) => (!life.last.spec?.nodeName || isIn(domain, life)) && life.versions.some(isCounted)).length
    const otherDomains = eligible.map((one) => one.metadata.labels?.[topologyKey]).filter((domain) => domain !== own)
    const least = Math.min(...otherDomains.map(mostIn))
    if (here.length + Number(isCounted(pod)) - least > maxSkew) yield `is bound beyond the maxSkew of ${topologyKey}`
  }
}

function* volumes({ pod, node, sinceMs, certain }: Binding, cluster: History): Iterable<string> {
  const { namespace } = pod.metadata
  for (const name of claimNames(pod)) {
    const claims = cluster
      .lives<PersistentVolumeClaim>('PersistentVolumeClaim')
      .filter(({ first }) => nameOf(first) === name && first.metadata.namespace === namespace)
      .flatMap((life) => life.since(sinceMs))
      .filter(({ spec }) => spec?.volumeName)
    const reaches = ({ first, versions }: Life<PersistentVolume>): boolean =>
      claims.some(({ spec }) => spec?.volumeName === nameOf(first)) &&
      versions.some(({ spec }) => allows(spec?.nodeAffinity?.required, node))
    const isExclusive = claims.every(({ spec }) => spec?.accessModes?.includes('ReadWriteOncePod'))
    const isInUse = certain.some(({ last }) => last.metadata.namespace === namespace && claimNames(last).includes(name))
    yield* unless({
      [`is bound, but its claim ${name} has no volume that the node can reach`]: cluster
        .lives<PersistentVolume>('PersistentVolume')
        .some(reaches),
      [`is bound, but another pod uses its claim ${name}`]: !isExclusive || !isInUse,
    })
  }
}

/** Checks the write that gives a pod its node. The rules are exact only after the faults. */
export function* wrongPlacement(pod: Pod, cluster: History): Iterable<string> {
  const life = cluster.lifeOf(pod)
  // The binding of volumes and devices can take long after the decision.
  const isSlow = claimNames(pod).length > 0 || pod.spec?.resourceClaims || pod.status?.extendedResourceClaimStatus
  const sinceMs = (isSlow ? life.createdMs : cluster.timeMs) - lagMsMax
  const versions = nodeLifeOf(pod, cluster)?.since(sinceMs) ?? []
  const node = versions.at(-1)
  if (sinceMs < cluster.recoveredMs || !node) return
  if (!versions.some((one) => admits(pod, one))) yield `is bound to ${nameOf(node)}, against its taints, its cordon or a node affinity`
  const possible = cluster.lives<Pod>('Pod').filter((other) => other !== life && other.goneMs >= sinceMs - lagMsMax)
  const certain = possible.filter(
    (other) =>
      other.goneMs > cluster.timeMs && !isPodTerminal(other.last) && boundMs(other) < (other.first.spec?.nodeName ? sinceMs : Infinity),
  )
  const rival = certain.find(({ last }) => last.spec?.nodeName === nameOf(node) && sharesPort(pod, last))
  if (rival) yield `is bound beside ${nameOf(rival.last)}, which has the same host port`
  const nodeLives = cluster.lives<Node>('Node')
  const binding = { pod, node, nodes: nodeLives.map(({ last }) => last), sinceMs, certain, possible }
  const isSteady = (one: Life<Node>): boolean =>
    one.since(sinceMs - lagMsMax).every(({ metadata, spec }) => isSame([metadata.labels, spec], [one.last.metadata.labels, one.last.spec]))
  // The binding itself adds the labels of the node's topology.
  const labels = life.since(sinceMs).map(({ metadata }) => JSON.stringify(metadata.labels))
  if (!nodeLives.every(isSteady) || new Set(labels.slice(0, -1)).size > 1) return
  yield* volumes(binding, cluster)
  yield* affinities(binding)
  yield* spread(binding)
  if (!isSlow && cluster.hasKubelets) yield* ignoredPreferences(pod, cluster)
}

/** Checks that a new DisruptionTarget condition, or a kubelet's rejection, has a cause anywhere in the past. */
export function* wrongRemoval(pod: Pod, before: Pod, cluster: History): Iterable<string> {
  const reasonOf = ({ status }: Pod): string | undefined => status?.reason ?? findCondition(status?.conditions, 'DisruptionTarget')?.reason
  const reason = reasonOf(pod)
  if (!reason || reason === reasonOf(before)) return
  const life = cluster.lifeOf(pod)
  const sinceMs = cluster.isCalm(pod) ? life.createdMs - lagMsMax : 0
  const nodes = nodeLifeOf(pod, cluster)?.since(sinceMs) ?? []
  const others = cluster.lives<Pod>('Pod').filter((other) => other !== life && other.goneMs >= sinceMs - 20 * lagMsMax)
  const neighbours = others.filter(({ last }) => last.spec?.nodeName === pod.spec?.nodeName)
  const isEvicting = (node: Node): boolean =>
    (node.spec?.taints ?? []).some((taint) => {
      const seconds = life.versions.map((one) => Number((tolerationFor(one, taint) ?? { tolerationSeconds: 0 }).tolerationSeconds))
      const isExact = cluster.isCalm(pod) && cluster.hasTrueClocks
      return (
        taint.effect === 'NoExecute' && seconds.some((one) => (isExact ? cluster.timeMs - life.createdMs : Infinity) >= 1000 * (one - 1))
      )
    })
  const isShort = (resource: string) => (): boolean => {
    const mostOf = ({ versions }: Life<Pod>): number => Math.max(...versions.map((one) => podRequests(one).get(resource) ?? 0))
    const total = [life, ...neighbours].reduce((sum, one) => sum + mostOf(one), 0)
    return nodes.some((node) => total > (resourcesOf(node.status?.allocatable).get(resource) ?? 0))
  }
  const causes: Readonly<Record<string, () => boolean>> = {
    PreemptionByScheduler: () =>
      others.some(
        ({ first: { spec } }) => !spec?.nodeName && spec?.preemptionPolicy !== 'Never' && (spec?.priority ?? 0) > (pod.spec?.priority ?? 0),
      ),
    DeletionByTaintManager: () => nodes.some(isEvicting),
    TaintToleration: () => nodes.some((node) => untolerated(life.first, node, 'NoExecute').length > 0),
    NodeAffinity: () => nodes.some((node) => !wantsNode(pod, node)),
    NodePorts: () => neighbours.some(({ last }) => sharesPort(pod, last)),
    OutOfcpu: isShort('cpu'),
    OutOfmemory: isShort('memory'),
    OutOfpods: () => neighbours.length >= 100,
  }
  if (causes[reason]?.() === false) yield `is removed from its node for the reason ${reason}, which nothing explains`
}
