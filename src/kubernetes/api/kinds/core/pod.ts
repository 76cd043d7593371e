/** Pod: pkg/registry/core/pod/strategy.go and SetDefaults_Pod. The defaults that templates share are in pod-spec.ts. */

import { minorOf } from '../../../../base/kubernetes-version.js'
import { grouped } from '../../../../base/lists.js'
import { cloneJson } from '../../../../base/records.js'
import { type Gates, isGateOn } from '../../gates/history.js'
import type { Strategy, StrategyContext } from '../../kind.js'
import { formatTime } from '../../meta/time.js'
import { isActorPod } from '../../pods/actor-pods.js'
import { isTerminalPhase } from '../../pods/phase.js'
import { tablePrinter } from '../../printers/cells.js'
import { podRow } from '../../printers/pod.js'
import type { Container, Pod, PodCondition, PodSpec, PodStatus } from '../../types/core-v1.js'
import { validatePod, validatePodUpdate } from '../../validation/core/pod.js'
import { validatePodStatusUpdate } from '../../validation/core/pod-status.js'
import { keepStatus } from '../carry-over.js'
import { adoptAppArmorAnnotations } from './app-armor.js'
import { mergeLabelKeys } from './pod-affinity.js'
import { completePodResources, defaultPodResources, qosClassOf } from './pod-resources.js'
import { defaultPodSpec, dropInitAnnotations, mirrorServiceAccount } from './pod-spec.js'
import { podNameWarnings, podStatusWarnings, podWarnings } from './pod-warnings.js'
import { fillResources } from './resource-list.js'

export const podStrategy: Strategy<Pod> = {
  applyDefaults: (pod) => {
    applyDefaults(pod)
    defaultPodResources(specOf(pod))
  },
  withGates: (gates) => (defaultsResourcesLate(gates) ? { applyDefaults, prepareForUpdate: keepStatusAndResources } : {}),
  prepareForCreate,
  prepareForUpdate: keepStatus,
  prepareForStatusUpdate,
  validate: validatePod,
  validateUpdate: validatePodUpdate,
  validateStatusUpdate: validatePodStatusUpdate,
  hasGeneration: true,
  gracePeriodSeconds,
  warnings,
  statusWarnings: podStatusWarnings,
  selectableFields: {
    'spec.nodeName': (pod) => specOf(pod).nodeName ?? '',
    'spec.restartPolicy': (pod) => specOf(pod).restartPolicy ?? '',
    'spec.schedulerName': (pod) => specOf(pod).schedulerName ?? '',
    'spec.serviceAccountName': (pod) => specOf(pod).serviceAccountName ?? '',
    'spec.hostNetwork': (pod) => String(specOf(pod).hostNetwork ?? false),
    'spec.host': (pod) => specOf(pod).nodeName ?? '',
    'status.phase': (pod) => pod.status?.phase ?? '',
    'status.podIP': (pod) => pod.status?.podIPs?.[0]?.ip ?? '',
    'status.podIPs': (pod) => pod.status?.podIPs?.[0]?.ip ?? '',
    'status.nominatedNodeName': (pod) => pod.status?.nominatedNodeName ?? '',
  },
  resetFields: {
    main: ['status'],
    status: ['spec', 'metadata.deletionTimestamp', 'metadata.ownerReferences'],
    ephemeralcontainers: [],
    resize: [],
  },
  ...tablePrinter('Pod', podRow),
}

function specOf(object: Pod): PodSpec {
  return (object.spec ??= { containers: [] })
}

function applyDefaults(object: Pod): void {
  const spec = specOf(object)
  dropInitAnnotations(object)
  defaultPodSpec(spec)
  // Upstream does this during Pod conversion, so templates keep a negative value.
  if ((spec.terminationGracePeriodSeconds ?? 0) < 0) spec.terminationGracePeriodSeconds = 1
  for (const container of [...(spec.containers ?? []), ...(spec.initContainers ?? [])]) defaultRequestsFromLimits(container)
  spec.enableServiceLinks ??= true
  if (spec.hostNetwork) for (const container of [...(spec.containers ?? []), ...(spec.initContainers ?? [])]) defaultHostPorts(container)
  normalizeAddresses(object.status)
}

/** A resource with a limit but no request gets its limit as the request. This does not apply to templates. */
function defaultRequestsFromLimits({ resources }: Container): void {
  const requests = fillResources(resources?.requests, resources?.limits)
  if (resources && requests) resources.requests = requests
}

function defaultHostPorts({ ports }: Container): void {
  for (const port of ports ?? []) port.hostPort ||= port.containerPort
}

/** Keeps podIP equal to the first entry of podIPs (Convert_v1_PodStatus_To_core_PodStatus). */
function normalizeAddresses(status: PodStatus | undefined): void {
  if (!status) return
  if (status.podIP && status.podIPs?.[0]?.ip !== status.podIP) status.podIPs = [{ ip: status.podIP }]
  else if (!status.podIP && status.podIPs?.[0]?.ip) status.podIP = status.podIPs[0].ip
}

function prepareForCreate(pod: Pod, context: StrategyContext): void {
  const spec = specOf(pod)
  mirrorServiceAccount(spec)
  if (defaultsResourcesLate(context)) completePodResources(spec)
  pod.status = { phase: 'Pending', qosClass: qosClassOf(spec, context) }
  if (spec.schedulingGates?.length) pod.status.conditions = [{ ...schedulingGatedCondition, lastTransitionTime: formatTime(context.now) }]
  mergeLabelKeys(pod, context)
  adoptAppArmorAnnotations(pod)
}

/** Pod-level resources are then defaulted once, after admission has added its containers. */
const defaultsResourcesLate = (gates: Gates): boolean => isGateOn('PodLevelResourcesFixDefaulting', gates)

/** A client that does not know Pod-level resources leaves them out. */
function keepStatusAndResources(pod: Pod, before: Pod): void {
  keepStatus(pod, before)
  if (before.spec?.resources) specOf(pod).resources ??= cloneJson(before.spec.resources)
}

const schedulingGatedCondition: PodCondition = {
  type: 'PodScheduled',
  status: 'False',
  reason: 'SchedulingGated',
  message: 'Scheduling is blocked due to non-empty scheduling gates',
}

/** Only creates get warnings, because most Pod updates come from controllers, which ignore them. */
function warnings(object: Pod): string[] {
  if (object.metadata.resourceVersion) return []
  return [...podNameWarnings(object, "the Pod's hostname"), ...podWarnings(specOf(object), object.metadata)]
}

function prepareForStatusUpdate(pod: Pod, before: Pod, { kubernetesVersion }: Gates): void {
  pod.spec = cloneJson(before.spec)
  delete pod.metadata.deletionTimestamp
  // Old kubelets corrupted owner references here, which broke garbage collection.
  if (before.metadata.ownerReferences) pod.metadata.ownerReferences = cloneJson(before.metadata.ownerReferences)
  else delete pod.metadata.ownerReferences
  const status = (pod.status ??= {})
  if (before.status?.qosClass) status.qosClass ||= before.status.qosClass
  keepObservedGenerations(status, before.status)
  if (minorOf(kubernetesVersion) >= 37) keepClaimStatuses(status, before.status)
}

/** A client that does not know these fields leaves them out, and the pod could then not release its claims. */
function keepClaimStatuses(
  status: PodStatus,
  { resourceClaimStatuses: claims, extendedResourceClaimStatus: extended }: PodStatus = {},
): void {
  if (claims) status.resourceClaimStatuses ??= cloneJson(claims)
  if (extended) status.extendedResourceClaimStatus ??= cloneJson(extended)
}

/** Preserves observedGeneration when a client that does not know the field writes the status. */
function keepObservedGenerations(status: PodStatus, before: PodStatus | undefined): void {
  if (before?.observedGeneration) status.observedGeneration ||= before.observedGeneration
  const known = grouped([...(before?.conditions ?? [])].reverse(), ({ type }) => type)
  for (const condition of status.conditions ?? []) {
    const generation = known.get(condition.type)?.pop()?.observedGeneration
    if (generation) condition.observedGeneration ||= generation
  }
}

/**
 * A Pod that is unscheduled or has terminated is deleted without a grace period (CheckGracefulDelete).
 *
 * So is a pod that stands for an actor. It would otherwise be replaced under the same name milliseconds after the response, and
 * "kubectl delete" waits forever if that happens between its get and its list.
 */
function gracePeriodSeconds(pod: Pod, requested: number | bigint | undefined): number | bigint {
  const { spec, status } = pod
  if (!spec?.nodeName || isTerminalPhase(status?.phase) || isActorPod(pod)) return 0
  const seconds = requested ?? spec.terminationGracePeriodSeconds ?? 0
  return seconds < 0 ? 1 : seconds
}
