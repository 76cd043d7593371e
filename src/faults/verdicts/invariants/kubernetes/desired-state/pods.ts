/** A pod is scheduled if it fits a node, and is evicted from a node that it does not tolerate. */
import { conditionIs } from '../../../../../kubernetes/api/meta/conditions.js'
import type { ApiObject } from '../../../../../kubernetes/api/meta/object.js'
import { controllerOf } from '../../../../../kubernetes/api/meta/owner-references.js'
import { isPodTerminal } from '../../../../../kubernetes/api/pods/phase.js'
import type { Job } from '../../../../../kubernetes/api/types/batch-v1.js'
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../../../../../kubernetes/api/types/core-v1.js'
import type { StorageClass } from '../../../../../kubernetes/api/types/storage-v1.js'
import { claimNames, isOwnClaim } from '../../../../../kubernetes/api/volumes/claim-users.js'
import { selectedNodeAnnotation } from '../../../../../kubernetes/api/volumes/matching.js'
import type { ClusterState } from '../../cluster-state.js'
import { isActive, isReady } from '../pods.js'
import { offersDevices } from './devices.js'
import { allows, fits, hostsOf, tolerationFor } from './fit.js'
import type { History } from './history.js'
import { controlledBy, isTerminating, nameOf, type Rules } from './rule.js'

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
    return claim.status?.phase === 'Bound' && hostPath && allows(nodeAffinity?.required, node)
  })
}

/** As upstream, the scheduler nominates the chosen node, and waits for ten minutes before it reports that no volume was provisioned. */
function awaitsProvisioner(pod: Pod, cluster: ClusterState): boolean {
  const claims = claimNames(pod).map((name) => cluster.get<PersistentVolumeClaim>('PersistentVolumeClaim', pod.metadata.namespace, name))
  const isRequested = (claim: PersistentVolumeClaim | undefined): boolean =>
    !claim?.spec?.volumeName && claim?.metadata.annotations?.[selectedNodeAnnotation] === pod.status?.nominatedNodeName
  return pod.status?.nominatedNodeName !== undefined && claims.some(isRequested)
}

const priorityOf = ({ spec }: Pod): number => spec?.priority ?? 0

function* unscheduled(pod: Pod, cluster: History): Iterable<string> {
  if (pod.spec?.schedulerName !== 'default-scheduler' || pod.spec.schedulingGates?.length || awaitsProvisioner(pod, cluster)) return
  // A pod is not queued until its resource claims exist.
  const mayBeGated = pod.spec.resourceClaims !== undefined
  if (!mayBeGated && !conditionIs(pod.status?.conditions, 'PodScheduled', 'False'))
    yield 'is not scheduled, and has no condition that says why'
  const others = cluster.all<Pod>('Pod').filter((other) => other !== pod && !isPodTerminal(other))
  // The scheduler keeps room for a nominated pod.
  if (others.some(({ spec, status }) => status?.nominatedNodeName && !spec?.nodeName)) return
  const hosts = hostsOf(others, cluster)
  for (const [at, host] of hosts.entries()) {
    const { node } = host
    if (!hasUsableClaims(pod, node, cluster) || !offersDevices(node, pod, cluster)) continue
    const cleared = { node, pods: host.pods.filter((other) => priorityOf(other) >= priorityOf(pod)) }
    if (fits(pod, host, hosts)) yield `is not scheduled, although it fits ${nameOf(node)}`
    else if (pod.spec.preemptionPolicy !== 'Never' && fits(pod, cleared, hosts.with(at, cleared)))
      yield `is not scheduled, although it can preempt pods on ${nameOf(node)}`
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
    const toleration = tolerationFor(owner, taint)
    const mayStay = taint.effect !== 'NoExecute' || (toleration && (toleration.tolerationSeconds ?? 60) >= 60)
    if (!mayStay) yield `is not evicted by the taint ${taint.key} of ${spec.nodeName}`
  }
}

export const podRules: Rules = { Pod: pod }
