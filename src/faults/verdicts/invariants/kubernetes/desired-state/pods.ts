/** A pod is scheduled if it fits a node, and is evicted from a node that it does not tolerate. */
import { conditionIs } from '../../../../../kubernetes/api/meta/conditions.js'
import { matchesNodeSelector, matchesRequiredNodeAffinity } from '../../../../../kubernetes/api/meta/node-selector.js'
import type { ApiObject } from '../../../../../kubernetes/api/meta/object.js'
import { controllerOf } from '../../../../../kubernetes/api/meta/owner-references.js'
import { tolerationOf } from '../../../../../kubernetes/api/meta/tolerations.js'
import { isPodTerminal } from '../../../../../kubernetes/api/pods/phase.js'
import { isPortTaken } from '../../../../../kubernetes/api/scheduling/host-ports.js'
import { NodeInfo } from '../../../../../kubernetes/api/scheduling/node-info.js'
import { type AffinityTerm, meetsAll, type PodInfo, podInfoOf } from '../../../../../kubernetes/api/scheduling/pod-info.js'
import { constraint, countSpreads, hasKeys, hasRoom } from '../../../../../kubernetes/api/scheduling/spread.js'
import { untoleratedTaint } from '../../../../../kubernetes/api/scheduling/taints.js'
import type { Job } from '../../../../../kubernetes/api/types/batch-v1.js'
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../../../../../kubernetes/api/types/core-v1.js'
import type { StorageClass } from '../../../../../kubernetes/api/types/storage-v1.js'
import { claimNames, isOwnClaim } from '../../../../../kubernetes/api/volumes/claim-users.js'
import { selectedNodeAnnotation } from '../../../../../kubernetes/api/volumes/matching.js'
import type { ClusterState } from '../../cluster-state.js'
import { isActive, isReady } from '../pods.js'
import { extendedRequestsOf, offersDevices } from './devices.js'
import type { History } from './history.js'
import { controlledBy, isTerminating, type Rules } from './rule.js'

export const jobFinalizer = 'batch.kubernetes.io/job-tracking'

export const indexOf = ({ metadata }: ApiObject): string | undefined => metadata.annotations?.['batch.kubernetes.io/job-completion-index']

/**
 * Whether a pod that has ended or is terminating may keep the finalizer of Jobs. As upstream, it does if a controller of another kind has
 * adopted it, or if it holds the failure count of its index and has no replacement yet (canRemoveFinalizer in job_controller.go).
 */
export function mayStayTracked(pod: ApiObject, cluster: ClusterState): boolean {
  const owner = controllerOf(pod)
  if (owner?.kind !== 'Job') return owner !== undefined
  const job = cluster.byUid<Job>(owner.uid)
  if (job?.spec?.backoffLimitPerIndex === undefined || isTerminating(job) || (pod as Pod).status?.phase === 'Succeeded') return false
  const isDecided = ['FailureTarget', 'SuccessCriteriaMet'].some((type) => conditionIs(job.status?.conditions, type, 'True'))
  return !isDecided && !controlledBy<Pod>(job, 'Pod', cluster).some((other) => isActive(other) && indexOf(other) === indexOf(pod))
}

/** Whether each of the pod's claims has a volume that the pod can use on the node, or can be provisioned when the pod is scheduled. */
export function hasUsableClaims(pod: Pod, node: Node, cluster: ClusterState): boolean {
  return claimNames(pod).every((name) => {
    const claim = cluster.get<PersistentVolumeClaim>('PersistentVolumeClaim', pod.metadata.namespace, name)
    const isForeign = claim && pod.spec?.volumes?.some(({ ephemeral }) => ephemeral) && !isOwnClaim(pod, claim)
    if (!claim || isTerminating(claim) || isForeign || claim.spec?.volumeMode === 'Block') return false
    const { volumeName, storageClassName = '', accessModes, selector } = claim.spec ?? {}
    const isShared = cluster.all<Pod>('Pod').some((other) => other !== pod && claimNames(other).includes(name))
    if (isShared && accessModes?.includes('ReadWriteOncePod')) return false
    const { provisioner, volumeBindingMode } = cluster.get<StorageClass>('storage.k8s.io/StorageClass', undefined, storageClassName) ?? {}
    const isProvidable = provisioner === 'kubernetes.io/host-path' && volumeBindingMode === 'WaitForFirstConsumer' && !selector
    if (!volumeName) return isProvidable && !pod.spec?.nodeName && !claim.metadata.annotations?.[selectedNodeAnnotation]
    const { hostPath, nodeAffinity } = cluster.get<PersistentVolume>('PersistentVolume', undefined, volumeName)?.spec ?? {}
    return claim.status?.phase === 'Bound' && hostPath && (!nodeAffinity?.required || matchesNodeSelector(nodeAffinity.required, node))
  })
}

/** The nodes, each with those of the pods that take room on it. */
export function nodesWith(pods: readonly Pod[], cluster: ClusterState): NodeInfo[] {
  const podsOn = ({ metadata }: Node): Pod[] => pods.filter((pod) => pod.spec?.nodeName === metadata.name && !isPodTerminal(pod))
  return cluster.all<Node>('Node').map((node) => new NodeInfo(node, podsOn(node).map(podInfoOf)))
}

export function fits(pod: PodInfo, node: NodeInfo, nodes: readonly NodeInfo[]): boolean {
  const { spec } = pod.pod
  if (!matchesRequiredNodeAffinity(pod.pod, node.node) || untoleratedTaint(node.node.spec?.taints, spec?.tolerations)) return false
  if (pod.hostPorts.some((port) => isPortTaken(node.hostPorts, port))) return false
  const requests = [...pod.requests].filter(([name]) => !extendedRequestsOf(pod.pod).some(([extended]) => extended === name))
  if (requests.some(([name, amount]) => amount + (node.requested.get(name) ?? 0) > (node.allocatable.get(name) ?? 0))) return false
  const placed = nodes.flatMap((host) => [...host.pods.values()].map((other) => ({ other, host })))
  const isNear = ({ topologyKey }: AffinityTerm, host: NodeInfo): boolean =>
    topologyKey in node.labels && host.labels[topologyKey] === node.labels[topologyKey]
  const repels = (from: PodInfo, to: PodInfo, host: NodeInfo): boolean =>
    from.requiredAntiAffinity.some((term) => isNear(term, host) && term.matches(to, undefined))
  if (placed.some(({ other, host }) => repels(pod, other, host) || repels(other, pod, host))) return false
  const partners = placed.filter(({ other }) => meetsAll(pod.requiredAffinity, other, undefined))
  // The first of a group of pods with an affinity to each other can go anywhere.
  const isFirst = partners.length === 0 && meetsAll(pod.requiredAffinity, pod, undefined)
  const isMet = (term: AffinityTerm): boolean => (isFirst ? isNear(term, node) : partners.some(({ host }) => isNear(term, host)))
  if (!pod.requiredAffinity.every(isMet)) return false
  const constraints = (spec?.topologySpreadConstraints ?? [])
    .filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule')
    .map((one) => constraint(one, pod.labels))
  const spreads = countSpreads(constraints, pod, nodes)
  return hasKeys(node.labels, constraints) && spreads.every((spread) => hasRoom(spread, pod, node.labels[spread.constraint.key] ?? ''))
}

/** As upstream, the scheduler nominates the chosen node, and waits for ten minutes before it reports that no volume was provisioned. */
function awaitsProvisioner(pod: Pod, cluster: ClusterState): boolean {
  const claims = claimNames(pod).map((name) => cluster.get<PersistentVolumeClaim>('PersistentVolumeClaim', pod.metadata.namespace, name))
  const isRequested = (claim: PersistentVolumeClaim | undefined): boolean =>
    !claim?.spec?.volumeName && claim?.metadata.annotations?.[selectedNodeAnnotation] === pod.status?.nominatedNodeName
  return pod.status?.nominatedNodeName !== undefined && claims.some(isRequested)
}

function* unscheduled(pod: Pod, cluster: History): Iterable<string> {
  if (pod.spec?.schedulerName !== 'default-scheduler' || pod.spec.schedulingGates?.length || awaitsProvisioner(pod, cluster)) return
  // A pod is not queued until its resource claims exist.
  const mayBeGated = pod.spec.resourceClaims !== undefined
  if (!mayBeGated && !conditionIs(pod.status?.conditions, 'PodScheduled', 'False'))
    yield 'is not scheduled, and has no condition that says why'
  const others = cluster.all<Pod>('Pod').filter((other) => other !== pod && !isPodTerminal(other))
  // The scheduler keeps room for a nominated pod.
  if (others.some(({ spec, status }) => status?.nominatedNodeName && !spec?.nodeName)) return
  const info = podInfoOf(pod)
  const nodes = nodesWith(others, cluster)
  for (const node of nodes) {
    if (!hasUsableClaims(pod, node.node, cluster) || !offersDevices(node.node, pod, cluster)) continue
    const superiors = [...node.pods.values()].filter(({ priority }) => priority >= info.priority)
    const cleared = new NodeInfo(node.node, superiors)
    if (fits(info, node, nodes)) yield `is not scheduled, although it fits ${node.name}`
    else if (pod.spec.preemptionPolicy !== 'Never' && fits(info, cleared, nodes.with(nodes.indexOf(node), cleared)))
      yield `is not scheduled, although it can preempt pods on ${node.name}`
  }
}

function* pod(owner: Pod, cluster: History): Iterable<string> {
  const { metadata, spec } = owner
  if (isPodTerminal(owner)) {
    if (isReady(owner)) yield 'has ended, but is ready'
    if (metadata.finalizers?.includes(jobFinalizer) && !mayStayTracked(owner, cluster)) yield 'has ended, but its Job has not counted it'
    return
  }
  if (!spec?.nodeName) return yield* unscheduled(owner, cluster)
  const node = cluster.get<Node>('Node', undefined, spec.nodeName)
  if (!node) return
  for (const taint of node.spec?.taints ?? []) {
    const toleration = tolerationOf(spec.tolerations, taint)
    const mayStay = taint.effect !== 'NoExecute' || (toleration && (toleration.tolerationSeconds ?? 60) >= 60)
    if (!mayStay) yield `is not evicted by the taint ${taint.key} of ${spec.nodeName}`
  }
}

export const podRules: Rules = { Pod: pod }
