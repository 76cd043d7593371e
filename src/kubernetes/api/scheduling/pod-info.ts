/** PodInfo holds a Pod and the derived values that plugins need, computed once for each version of the Pod. */
import { type LabelQuery, type Labels, labelSelectorQuery, matchesLabels, requirement } from '../meta/labels.js'
import { parseTime } from '../meta/time.js'
import type { Pod, PodAffinityTerm, WeightedPodAffinityTerm } from '../types/core-v1.js'
import type { LabelSelector } from '../types/meta-v1.js'
import { type HostPort, hostPortsOf } from './host-ports.js'
import { podRequests, type Resources } from './resources.js'

/** A parsed PodAffinityTerm. */
export interface AffinityTerm {
  readonly topologyKey: string
  readonly weight: number
  readonly query: LabelQuery
  /** Reports whether the term selects `pod`. `namespaceLabels` are the labels of that pod's namespace. */
  matches(pod: PodInfo, namespaceLabels: Labels | undefined): boolean
}

export interface PodInfo {
  readonly pod: Pod
  /** namespace/name. */
  readonly key: string
  readonly uid: string
  readonly name: string
  readonly namespace: string
  readonly labels: Labels
  /** Whether the pod has a deletion timestamp. Scoring reads this for every node, and is slowed by going through `pod`. */
  readonly terminating: boolean
  /** Equal for pods that selectors and pod affinity terms cannot tell apart, such as the replicas of a ReplicaSet. */
  readonly signature: string
  /** namespace/name of the PersistentVolumeClaims of its volumes. */
  readonly claims: readonly string[]
  readonly priority: number
  readonly requests: Resources
  /** The requests with defaults for containers that request no CPU or memory. Used only for scoring. */
  readonly nonZeroRequests: Resources
  readonly hostPorts: readonly HostPort[]
  readonly requiredAffinity: readonly AffinityTerm[]
  readonly requiredAntiAffinity: readonly AffinityTerm[]
  readonly preferredAffinity: readonly AffinityTerm[]
  readonly preferredAntiAffinity: readonly AffinityTerm[]
}

/** Returns the `namespace/name` of the pod's PodGroup, if it has one. */
export function groupKeyOf({ metadata, spec }: Pod): string | undefined {
  const name = spec?.schedulingGroup?.podGroupName
  return name === undefined ? undefined : `${metadata.namespace}/${name}`
}

const none: readonly AffinityTerm[] = []

export function podInfoOf(pod: Pod): PodInfo {
  const { podAffinity, podAntiAffinity } = pod.spec?.affinity ?? {}
  const hard = (terms: readonly PodAffinityTerm[] | undefined) => (terms?.length ? terms.map((term) => affinityTerm(pod, term, 1)) : none)
  const soft = (terms: readonly WeightedPodAffinityTerm[] | undefined) =>
    terms?.length ? terms.map(({ podAffinityTerm, weight }) => affinityTerm(pod, podAffinityTerm, weight)) : none
  return {
    pod,
    key: pod.metadata.namespace ? `${pod.metadata.namespace}/${pod.metadata.name}` : pod.metadata.name,
    uid: pod.metadata.uid ?? '',
    name: pod.metadata.name,
    namespace: pod.metadata.namespace ?? '',
    labels: pod.metadata.labels ?? {},
    terminating: pod.metadata.deletionTimestamp !== undefined,
    signature: JSON.stringify([pod.metadata.namespace, pod.metadata.labels, !pod.metadata.deletionTimestamp, podAffinity, podAntiAffinity]),
    claims: claimNames(pod).map(({ name }) => `${pod.metadata.namespace}/${name}`),
    priority: pod.spec?.priority ?? 0,
    requests: podRequests(pod),
    nonZeroRequests: podRequests(pod, { nonZero: true }),
    hostPorts: hostPortsOf(pod.spec),
    requiredAffinity: hard(podAffinity?.requiredDuringSchedulingIgnoredDuringExecution),
    requiredAntiAffinity: hard(podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution),
    preferredAffinity: soft(podAffinity?.preferredDuringSchedulingIgnoredDuringExecution),
    preferredAntiAffinity: soft(podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution),
  }
}

/** Returns status.startTime in milliseconds since the epoch, or undefined if the kubelet has not set it. */
export function podStartTime({ pod }: PodInfo): number | undefined {
  return parseTime(pod.status?.startTime ?? '')
}

/** Reports whether the pod is in the namespace and matches the selector. Topology spreading and disruption budgets use it. */
export function podMatches(pod: PodInfo, namespace: string, query: LabelQuery): boolean {
  return pod.namespace === namespace && matchesLabels(query, pod.labels)
}

function affinityTerm(owner: Pod, term: PodAffinityTerm, weight: number): AffinityTerm {
  const query = termQuery(owner, term)
  const named = term.namespaces ?? []
  // Without namespaces or a namespace selector, the term applies to the pod's own namespace. An empty selector matches all namespaces.
  const namespaces = new Set(named.length === 0 && !term.namespaceSelector ? [owner.metadata.namespace ?? ''] : named)
  const namespaceQuery = queryOf(term.namespaceSelector)
  return {
    topologyKey: term.topologyKey,
    weight,
    query,
    matches: (pod, namespaceLabels) =>
      (namespaces.has(pod.namespace) || matchesLabels(namespaceQuery, namespaceLabels)) && matchesLabels(query, pod.labels),
  }
}

/**
 * Merges matchLabelKeys and mismatchLabelKeys into the term's selector. The API server does the same (KEP-3633), and the merge is
 * idempotent.
 */
function termQuery(owner: Pod, { labelSelector, matchLabelKeys = [], mismatchLabelKeys = [] }: PodAffinityTerm): LabelQuery {
  const query = queryOf(labelSelector)
  if (query === 'nothing') return query
  const labels = owner.metadata.labels ?? {}
  const have = (key: string) => Object.hasOwn(labels, key)
  return [
    ...query,
    ...matchLabelKeys.filter(have).map((key) => requirement(key, 'in', [labels[key] ?? ''])),
    ...mismatchLabelKeys.filter(have).map((key) => requirement(key, 'notin', [labels[key] ?? ''])),
  ]
}

/** Parses a LabelSelector. A malformed one, which the API server would have rejected, selects nothing. */
export function queryOf(selector: LabelSelector | undefined): LabelQuery {
  try {
    return labelSelectorQuery(selector)
  } catch {
    return 'nothing'
  }
}

interface ClaimName {
  readonly name: string
  /** Whether the claim belongs to one of the pod's ephemeral volumes. */
  readonly isOwn: boolean
}

export function claimNames({ metadata, spec }: Pick<Pod, 'metadata' | 'spec'>): ClaimName[] {
  return (spec?.volumes ?? []).flatMap(({ name, persistentVolumeClaim, ephemeral }): ClaimName[] => {
    if (persistentVolumeClaim) return [{ name: persistentVolumeClaim.claimName, isOwn: false }]
    return ephemeral ? [{ name: `${metadata.name}-${name}`, isOwn: true }] : []
  })
}

/** Whether there are terms, and each selects the pod. */
export function meetsAll(terms: readonly AffinityTerm[], pod: PodInfo, namespaceLabels: Labels | undefined): boolean {
  return terms.length > 0 && terms.every((term) => term.matches(pod, namespaceLabels))
}
