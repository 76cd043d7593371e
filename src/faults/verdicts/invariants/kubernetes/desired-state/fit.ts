/**
 * Decides where a pod may run. It shares no matching with the scheduler, so that it can find a bug there. It models the fields that generated
 * workloads set: for example, every term of pod affinity applies to its own namespace.
 */
import { defined } from '../../../../../base/assert.js'
import { isPodTerminal } from '../../../../../kubernetes/api/pods/phase.js'
import { podRequests, resourcesOf } from '../../../../../kubernetes/api/scheduling/resources.js'
import type {
  Node,
  NodeSelector,
  NodeSelectorRequirement,
  NodeSelectorTerm,
  Pod,
  PodAffinityTerm,
  Taint,
  Toleration,
} from '../../../../../kubernetes/api/types/core-v1.js'
import type { LabelSelector } from '../../../../../kubernetes/api/types/meta-v1.js'
import type { ClusterState } from '../../cluster-state.js'
import { isTerminating, nameOf } from './rule.js'

type Labels = Readonly<Record<string, string>>
type Scheduled = Pick<Pod, 'spec'>

/** A node, and the pods that take room on it. */
export interface Host {
  readonly node: Node
  readonly pods: readonly Pod[]
}

function meets({ key, operator, values = [] }: NodeSelectorRequirement, labels: Labels): boolean {
  const isListed = values.some((value) => value === labels[key])
  const results: Record<string, boolean> = { In: isListed, NotIn: !isListed, Exists: key in labels, DoesNotExist: !(key in labels) }
  return defined(results[operator], 'generated selectors compare no numbers')
}

const hasAll = (wanted: Labels, labels: Labels): boolean => Object.entries(wanted).every(([key, value]) => labels[key] === value)

/** Whether a term or a constraint of `owner` selects `other`. */
export function selects({ labelSelector }: { readonly labelSelector?: LabelSelector | undefined }, owner: Pod, other: Pod): boolean {
  const { namespace, labels = {} } = other.metadata
  if (!labelSelector || namespace !== owner.metadata.namespace) return false
  const { matchLabels = {}, matchExpressions = [] } = labelSelector
  return hasAll(matchLabels, labels) && matchExpressions.every((one) => meets(one, labels))
}

export function meetsTerm({ matchExpressions = [], matchFields = [] }: NodeSelectorTerm, node: Node): boolean {
  const results = [
    ...matchExpressions.map((one) => meets(one, node.metadata.labels ?? {})),
    ...matchFields.map((one) => meets(one, { 'metadata.name': nameOf(node) })),
  ]
  return results.length > 0 && results.every(Boolean)
}

/** An absent selector allows every node. */
export const allows = (selector: NodeSelector | undefined, node: Node): boolean =>
  !selector || selector.nodeSelectorTerms.some((term) => meetsTerm(term, node))

export const wantsNode = ({ spec }: Scheduled, node: Node): boolean =>
  hasAll(spec?.nodeSelector ?? {}, node.metadata.labels ?? {}) &&
  allows(spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution, node)

export const tolerationFor = ({ spec }: Scheduled, taint: Taint): Toleration | undefined =>
  spec?.tolerations?.find(({ key, effect, operator, value = '' }) => {
    const isInScope = (key || taint.key) === taint.key && (effect || taint.effect) === taint.effect
    return isInScope && (operator === 'Exists' || value === (taint.value ?? ''))
  })

export const untolerated = (pod: Scheduled, { spec }: Node, ...effects: readonly string[]): Taint[] =>
  (spec?.taints ?? []).filter((taint) => effects.includes(taint.effect) && !tolerationFor(pod, taint))

/** Whether the node's cordon, taints and labels let the pod in. */
export function admits(pod: Pod, node: Node): boolean {
  const isClosed = node.spec?.unschedulable && !tolerationFor(pod, { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' })
  return !isClosed && untolerated(pod, node, 'NoSchedule', 'NoExecute').length === 0 && wantsNode(pod, node)
}

const hostPortsOf = ({ spec }: Pod): number[] =>
  (spec?.containers ?? []).flatMap(({ ports = [] }) => ports.flatMap((port) => port.hostPort ?? []))

export const sharesPort = (a: Pod, b: Pod): boolean => hostPortsOf(a).some((port) => hostPortsOf(b).includes(port))

export const requiredTerms = ({ spec }: Pod, kind: 'podAffinity' | 'podAntiAffinity'): readonly PodAffinityTerm[] =>
  spec?.affinity?.[kind]?.requiredDuringSchedulingIgnoredDuringExecution ?? []

/** Whether two nodes are in the same domain. A node without the label is in none. */
export function areNear({ topologyKey }: { readonly topologyKey: string }, a: Node, b: Node | undefined): boolean {
  const domain = a.metadata.labels?.[topologyKey]
  return domain !== undefined && domain === b?.metadata.labels?.[topologyKey]
}

export function hostsOf(pods: readonly Pod[], cluster: ClusterState): Host[] {
  const podsOn = (node: Node): Pod[] => pods.filter((pod) => pod.spec?.nodeName === nameOf(node) && !isPodTerminal(pod))
  return cluster.all<Node>('Node').map((node) => ({ node, pods: podsOn(node) }))
}

/** The share of a node's CPU or memory that the pods request. */
export function usedShare(resource: string, node: Node, pods: readonly Pod[], options?: Parameters<typeof podRequests>[1]): number {
  const total = pods.reduce((sum, pod) => sum + (podRequests(pod, options).get(resource) ?? 0), 0)
  return total && total / (resourcesOf(node.status?.allocatable).get(resource) ?? 0)
}

function hasRoom(pod: Pod, { node, pods }: Host): boolean {
  const isShort = (resource: string): boolean => usedShare(resource, node, [pod]) > 0 && usedShare(resource, node, [pod, ...pods]) > 1
  return !isShort('cpu') && !isShort('memory') && !pods.some((other) => sharesPort(pod, other))
}

function meetsAffinities(pod: Pod, node: Node, hosts: readonly Host[]): boolean {
  const placed = hosts.flatMap((host) => host.pods.map((other) => ({ other, host: host.node })))
  const repels = (from: Pod, to: Pod, host: Node): boolean =>
    requiredTerms(from, 'podAntiAffinity').some((term) => areNear(term, node, host) && selects(term, from, to))
  if (placed.some(({ other, host }) => repels(pod, other, host) || repels(other, pod, host))) return false
  const terms = requiredTerms(pod, 'podAffinity')
  const isPartner = (other: Pod): boolean => terms.every((term) => selects(term, pod, other))
  const partners = placed.filter(({ other }) => isPartner(other))
  // The first of a group of pods with an affinity to each other can go to any domain.
  const isFirst = partners.length === 0 && isPartner(pod)
  return terms.every((term) => (isFirst ? areNear(term, node, node) : partners.some(({ host }) => areNear(term, node, host))))
}

function keepsSpread(pod: Pod, node: Node, hosts: readonly Host[]): boolean {
  const constraints = (pod.spec?.topologySpreadConstraints ?? []).filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule')
  const hasDomains = (one: Node): boolean => constraints.every((constraint) => areNear(constraint, one, one))
  if (!hasDomains(node)) return false
  const eligible = hosts.filter((host) => hasDomains(host.node) && wantsNode(pod, host.node))
  return constraints.every((constraint) => {
    const countNear = (one: Node): number =>
      eligible
        .flatMap((host) => (areNear(constraint, one, host.node) ? host.pods : []))
        .filter((other) => !isTerminating(other) && selects(constraint, pod, other)).length
    const least = Math.min(...eligible.map((host) => countNear(host.node)))
    return countNear(node) + Number(selects(constraint, pod, pod)) - least <= constraint.maxSkew
  })
}

/** It leaves out volumes and devices. `host` is one of `hosts`. */
export const fits = (pod: Pod, host: Host, hosts: readonly Host[]): boolean =>
  admits(pod, host.node) && hasRoom(pod, host) && meetsAffinities(pod, host.node, hosts) && keepsSpread(pod, host.node, hosts)
