/** Pure functions that build the kubelet's Node object: labels, addresses, capacity and conditions. */

import { defaultKubernetesVersion } from '../../../base/kubernetes-version.js'
import { getOwn } from '../../../base/records.js'
import { type Gates, isGateOn } from '../../api/gates/history.js'
import { transportAnnotation } from '../../api/meta/joined-nodes.js'
import { formatTime } from '../../api/meta/time.js'
import type { Node, NodeCondition, NodeStatus } from '../../api/types/core-v1.js'
import type { RuntimeInfo } from '../runtime/runtime.js'
import { allocatableOf, capacityOf } from './allocatable.js'
import type { KubeletConfig } from './config.js'
import type { DeviceCounts } from './device-plugins/plugins.js'
import { hasFeature } from './pod-fields.js'

/**
 * The node's status.declaredFeatures, sorted. The scheduler and admission check them before they send a pod or a resize here (KEP-5328).
 */
const declarable = [
  'InPlacePodLevelResourcesVerticalScaling',
  'InPlacePodVerticalScalingInitContainers',
  'RestartAllContainersOnContainerExits',
] as const

/** The kubelet's latest observations of its node. */
export interface NodeHealth {
  /** Why the runtime is unavailable. */
  readonly problem: string | undefined
  /** The pressure conditions that are true. */
  readonly pressure: readonly string[]
  readonly images: NodeStatus['images']
  readonly devices?: DeviceCounts | undefined
}

/** The ObjectReference of a node's events. As upstream, the uid is the name. */
export function nodeReference({ node }: KubeletConfig) {
  return { kind: 'Node', apiVersion: 'v1', name: node, uid: node }
}

/** Returns the Node to register. */
export function newNode(config: KubeletConfig, info: RuntimeInfo | undefined, nodeIp: string): Node {
  const os = info?.operatingSystem ?? 'linux'
  const arch = info?.architecture ?? 'amd64'
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: {
      name: config.node,
      labels: {
        'beta.kubernetes.io/arch': arch,
        'beta.kubernetes.io/os': os,
        'kubernetes.io/arch': arch,
        'kubernetes.io/hostname': config.node,
        'kubernetes.io/os': os,
        ...config.labels,
      },
      annotations: { ...nodeAnnotations(info, nodeIp), [transportAnnotation]: config.server ? 'https' : 'messages' },
    },
    spec: {
      podCIDR: config.podCidr,
      podCIDRs: [config.podCidr],
      ...(config.providerId ? { providerID: config.providerId } : {}),
      ...(config.taints?.length ? { taints: [...config.taints] } : {}),
    },
  }
}

/** Returns the node's annotations, including the runtime's isolation level. */
function nodeAnnotations(info: RuntimeInfo | undefined, nodeIp: string): Record<string, string> {
  return {
    'alpha.kubernetes.io/provided-node-ip': nodeIp,
    'volumes.kubernetes.io/controller-managed-attach-detach': 'true',
    ...(info ? { 'troupe.dev/runtime-level': info.level, 'troupe.dev/runtime-level-reason': info.reason } : {}),
  }
}

/** Returns the current status. Unchanged conditions keep their transition time. */
export function nodeStatus(
  config: KubeletConfig,
  info: RuntimeInfo | undefined,
  nodeIp: string,
  previous: NodeStatus | undefined,
  now: number,
  { problem, pressure, images, devices }: NodeHealth,
): NodeStatus {
  const condition = (type: string, status: boolean, reason: string, message: string): NodeCondition => {
    const known = previous?.conditions?.find((each) => each.type === type)
    const text = status ? 'True' : 'False'
    return {
      type,
      status: text,
      reason,
      message,
      lastHeartbeatTime: formatTime(now),
      lastTransitionTime: known?.status === text && known.lastTransitionTime ? known.lastTransitionTime : formatTime(now),
    }
  }
  const capacity = capacityOf(config, info)
  const declaredFeatures = isGateOn('NodeDeclaredFeatures', config) ? declarable.filter((name) => isGateOn(name, config)) : []
  const kubeletVersion = `v${config.kubernetesVersion ?? defaultKubernetesVersion}.0`
  return {
    addresses: [
      { type: 'InternalIP', address: nodeIp },
      { type: 'Hostname', address: config.node },
    ],
    capacity: { ...capacity, ...devices?.capacity },
    // Extended resources that someone has added to the capacity become allocatable.
    allocatable: { ...previous?.capacity, ...allocatableOf(config, capacity), ...devices?.allocatable },
    ...(declaredFeatures.length > 0 ? { declaredFeatures } : {}),
    ...(info ? runtimeFeatures(info, config) : {}),
    ...(images ? { images } : {}),
    conditions: [
      pressure.includes('MemoryPressure')
        ? condition('MemoryPressure', true, 'KubeletHasInsufficientMemory', 'kubelet has insufficient memory available')
        : condition('MemoryPressure', false, 'KubeletHasSufficientMemory', 'kubelet has sufficient memory available'),
      pressure.includes('DiskPressure')
        ? condition('DiskPressure', true, 'KubeletHasDiskPressure', 'kubelet has disk pressure')
        : condition('DiskPressure', false, 'KubeletHasNoDiskPressure', 'kubelet has no disk pressure'),
      condition('PIDPressure', false, 'KubeletHasSufficientPID', 'kubelet has sufficient PID available'),
      problem === undefined
        ? condition('Ready', true, 'KubeletReady', 'kubelet is posting ready status')
        : condition('Ready', false, 'KubeletNotReady', problem),
    ],
    daemonEndpoints: { kubeletEndpoint: { Port: config.server?.port ?? 10250 } },
    nodeInfo: {
      architecture: info?.architecture ?? 'amd64',
      bootID: info?.bootId ?? '',
      containerRuntimeVersion: `${info?.name ?? 'unknown'}://${info?.version ?? ''}`,
      kernelVersion: info?.kernelVersion ?? '',
      kubeProxyVersion: isGateOn('DisableNodeKubeProxyVersion', config) ? '' : kubeletVersion,
      kubeletVersion,
      machineID: info?.machineId ?? '',
      operatingSystem: info?.operatingSystem ?? 'linux',
      osImage: info?.osImage ?? '',
      systemUUID: info?.machineId ?? '',
      ...(info?.operatingSystem === 'linux' && isGateOn('KubeletInUserNamespace', config)
        ? { runningInUserNamespace: info.isInUserNamespace === true }
        : {}),
    },
  }
}

function runtimeFeatures(info: RuntimeInfo, gates: Gates): Pick<NodeStatus, 'features' | 'runtimeHandlers'> {
  const features = {
    recursiveReadOnlyMounts: hasFeature(info, 'recursiveReadOnlyMounts'),
    userNamespaces: hasFeature(info, 'userNamespaces'),
  }
  return {
    ...(isGateOn('SupplementalGroupsPolicy', gates)
      ? { features: { supplementalGroupsPolicy: info.strictGroups ?? hasFeature(info, 'users') } }
      : {}),
    runtimeHandlers: ['', ...(info.handlers ?? [])].map((name) => ({ name, features })),
  }
}

/** The merge patch that makes the API's status agree with the kubelet's, or undefined if only heartbeat times differ. */
export function statusPatch(wanted: NodeStatus, current: NodeStatus = {}, force = false): object | undefined {
  const { conditions = [], addresses = [], ...rest } = wanted
  const removed = Object.keys((wanted.allocatable && current.allocatable) ?? {}).filter(
    (name) => getOwn(wanted.allocatable, name) === undefined,
  )
  const isCurrent =
    contains(current, rest) &&
    addresses.every((address) => current.addresses?.some((each) => contains(each, address))) &&
    conditions.every(({ lastHeartbeatTime: _, ...condition }) => current.conditions?.some((each) => contains(each, condition)))
  if (isCurrent && !removed.length && !force) return undefined
  if (!removed.length) return wanted
  return { ...wanted, allocatable: { ...wanted.allocatable, ...Object.fromEntries(removed.map((name) => [name, null])) } }
}

/** Whether `actual` has every value of `wanted`. The API omits empty values. */
function contains(actual: unknown, wanted: unknown): boolean {
  if (typeof wanted !== 'object' || wanted === null) return actual === wanted || (!actual && !wanted)
  const fields = (actual ?? {}) as Record<string, unknown>
  if (Array.isArray(wanted) && wanted.length !== (fields['length'] ?? 0)) return false
  return Object.entries(wanted).every(([key, value]) => contains(fields[key], value))
}
