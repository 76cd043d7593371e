/** A pod is scheduled if it fits a node, is evicted from a node that it does not tolerate, and runs as its spec says. */
import { conditionIs } from '../../../../../kubernetes/api/meta/conditions.js'
import { matchesRequiredNodeAffinity } from '../../../../../kubernetes/api/meta/node-selector.js'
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
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod, VolumeProjection } from '../../../../../kubernetes/api/types/core-v1.js'
import { claimNames, isOwnClaim } from '../../../../../kubernetes/api/volumes/claim-users.js'
import { selectedNodeAnnotation } from '../../../../../kubernetes/api/volumes/matching.js'
import type { ClusterState } from '../../cluster-state.js'
import { isActive, isReady } from '../pods.js'
import { controlledBy, differences, isFinished, isTerminating, type Rules } from './rule.js'

export const jobFinalizer = 'batch.kubernetes.io/job-tracking'

const indexOf = ({ metadata }: ApiObject): string | undefined => metadata.annotations?.['batch.kubernetes.io/job-completion-index']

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

/** Whether each of the pod's claims is bound to a volume that any pod can use on any node. */
function hasUsableClaims(pod: Pod, cluster: ClusterState): boolean {
  return claimNames(pod).every((name) => {
    const claim = cluster.get<PersistentVolumeClaim>('PersistentVolumeClaim', pod.metadata.namespace, name)
    const volume = cluster.get<PersistentVolume>('PersistentVolume', undefined, claim?.spec?.volumeName ?? '')
    if (!claim || isTerminating(claim) || claim.status?.phase !== 'Bound' || !volume?.spec?.hostPath || volume.spec.nodeAffinity)
      return false
    const isForeign = pod.spec?.volumes?.some(({ ephemeral }) => ephemeral) && !isOwnClaim(pod, claim)
    return !isForeign && claim.spec?.volumeMode !== 'Block' && !claim.spec?.accessModes?.includes('ReadWriteOncePod')
  })
}

function lacksConfigMap({ metadata, spec }: Pod, cluster: ClusterState): boolean {
  const projections = (spec?.volumes ?? []).flatMap((volume): VolumeProjection[] => volume.projected?.sources ?? [volume])
  const ofContainers = (spec?.containers ?? []).flatMap(({ env = [], envFrom = [] }) => [
    ...env.map(({ valueFrom }) => valueFrom?.configMapKeyRef),
    ...envFrom.map(({ configMapRef }) => configMapRef),
  ])
  const references = [...projections.map(({ configMap }) => configMap), ...ofContainers]
  return references.some((reference) => reference && !cluster.get('ConfigMap', metadata.namespace, reference.name ?? ''))
}

function fits(pod: PodInfo, node: NodeInfo, nodes: readonly NodeInfo[]): boolean {
  const { spec } = pod.pod
  if (!matchesRequiredNodeAffinity(pod.pod, node.node) || untoleratedTaint(node.node.spec?.taints, spec?.tolerations)) return false
  if (pod.hostPorts.some((port) => isPortTaken(node.hostPorts, port))) return false
  if ([...pod.requests].some(([name, amount]) => amount + (node.requested.get(name) ?? 0) > (node.allocatable.get(name) ?? 0))) return false
  const placed = nodes.flatMap((host) => [...host.pods.values()].map((other) => ({ other, host })))
  const isNear = ({ topologyKey }: AffinityTerm, host: NodeInfo): boolean =>
    topologyKey in node.labels && host.labels[topologyKey] === node.labels[topologyKey]
  const repels = (from: PodInfo, to: PodInfo, host: NodeInfo): boolean =>
    from.requiredAntiAffinity.some((term) => isNear(term, host) && term.matches(to, undefined))
  if (placed.some(({ other, host }) => repels(pod, other, host) || repels(other, pod, host))) return false
  const partners = placed.filter(({ other }) => meetsAll(pod.requiredAffinity, other, undefined))
  if (!pod.requiredAffinity.every((term) => partners.some(({ host }) => isNear(term, host)))) return false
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

function* unscheduled(pod: Pod, cluster: ClusterState): Iterable<string> {
  if (pod.spec?.schedulerName !== 'default-scheduler' || pod.spec.schedulingGates?.length || awaitsProvisioner(pod, cluster)) return
  if (!conditionIs(pod.status?.conditions, 'PodScheduled', 'False')) yield 'is not scheduled, and has no condition that says why'
  const others = cluster.all<Pod>('Pod').filter((other) => other !== pod && !isPodTerminal(other))
  // The scheduler keeps room for a nominated pod.
  if (!hasUsableClaims(pod, cluster) || others.some(({ spec, status }) => status?.nominatedNodeName && !spec?.nodeName)) return
  const info = podInfoOf(pod)
  const nodes = cluster
    .all<Node>('Node')
    .map((node) => new NodeInfo(node, others.filter(({ spec }) => spec?.nodeName === node.metadata.name).map(podInfoOf)))
  for (const node of nodes) {
    const superiors = [...node.pods.values()].filter(({ priority }) => priority >= info.priority)
    const cleared = new NodeInfo(node.node, superiors)
    if (fits(info, node, nodes)) yield `is not scheduled, although it fits ${node.name}`
    else if (pod.spec.preemptionPolicy !== 'Never' && fits(info, cleared, nodes.with(nodes.indexOf(node), cleared)))
      yield `is not scheduled, although it can preempt pods on ${node.name}`
  }
}

/** Only a Job that has not finished ends a pod whose failing command is restarted. */
function mayRestartForEver(pod: Pod, cluster: ClusterState): boolean {
  const fails = pod.spec?.containers.some(({ command }) => /exit [1-9]/.test(command?.at(-1) ?? ''))
  if (!fails || pod.spec?.restartPolicy === 'Never') return false
  const owner = cluster.byUid<Job>(controllerOf(pod)?.uid ?? '')
  return owner?.kind !== 'Job' || isFinished(owner)
}

/** The rules for containers hold for simulated ones, whose commands decide how they end and what their probes return. */
function* running(pod: Pod, cluster: ClusterState): Iterable<string> {
  const { spec = { containers: [] }, status = {}, metadata } = pod
  if (lacksConfigMap(pod, cluster) || !hasUsableClaims(pod, cluster)) return
  if (spec.activeDeadlineSeconds !== undefined) yield 'outlives its activeDeadlineSeconds'
  if (mayRestartForEver(pod, cluster)) return
  if (spec.containers.some(({ command }) => command?.at(-1) !== 'infinity')) yield 'has not ended, although its command does'
  const areProbesMet = spec.containers.every(({ readinessProbe }) => readinessProbe?.exec?.command?.[0] !== 'false')
  const areGatesOpen = (spec.readinessGates ?? []).every(({ conditionType }) => conditionIs(status.conditions, conditionType, 'True'))
  const started = (status.containerStatuses ?? []).filter(({ state }) => state?.running)
  yield* differences({
    'its phase': [status.phase, 'Running'],
    observedGeneration: [status.observedGeneration, metadata.generation],
    'having an address': [status.podIP !== undefined, true],
    ContainersReady: [conditionIs(status.conditions, 'ContainersReady', 'True'), areProbesMet],
    Ready: [isReady(pod), areProbesMet && areGatesOpen],
    'the list of running images': [started.map(({ image }) => image.split('/').at(-1)), spec.containers.map(({ image }) => image)],
  })
}

function* pod(owner: Pod, cluster: ClusterState): Iterable<string> {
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
  yield* running(owner, cluster)
}

export const podRules: Rules = { Pod: pod }
