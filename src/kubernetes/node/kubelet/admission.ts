/**
 * Kubelet admission. Checks a bound pod's sysctls, operating system, node affinity, resources, taints and host ports, with upstream's
 * messages (pkg/kubelet/lifecycle/predicate.go). The functions are pure.
 */

import { matchesRequiredNodeAffinity } from '../../api/meta/node-selector.js'
import { Quantity } from '../../api/meta/quantity.js'
import { tolerationOf } from '../../api/meta/tolerations.js'
import { safeSysctls } from '../../api/pod-security/baseline.js'
import { hostPortsOf, isPortTaken } from '../../api/scheduling/host-ports.js'
import type { Node, Pod } from '../../api/types/core-v1.js'
import type { PortMapping } from '../runtime/runtime.js'
import type { KubeletConfig } from './config.js'
import { podRequests } from './pod-resources.js'
import type { ResizeRefusal } from './pod-state.js'

export interface Rejection {
  readonly reason: string
  readonly message: string
}

/** Returns why the pod does not fit on the node beside `others`, or undefined if it is admitted. */
export function admitPod(
  pod: Pod,
  others: readonly Pod[],
  node: Node,
  { allowedUnsafeSysctls: unsafeSysctls = [], kubernetesVersion }: Pick<KubeletConfig, 'allowedUnsafeSysctls' | 'kubernetesVersion'> = {},
): Rejection | undefined {
  const isAllowed = (name: string) =>
    safeSysctls(kubernetesVersion).includes(name) ||
    unsafeSysctls.some((each) => (each.endsWith('*') ? name.startsWith(each.slice(0, -1)) : name === each))
  const unsafe = pod.spec?.securityContext?.sysctls?.map(({ name }) => sysctlName(name)).find((name) => !isAllowed(name))
  if (unsafe !== undefined) return rejection('SysctlForbidden', `forbidden sysctl: "${unsafe}" not allowlisted`)
  const os = pod.spec?.os?.name
  const nodeOs = node.metadata.labels?.['kubernetes.io/os'] ?? 'linux'
  if (os && os !== nodeOs) return rejection('PodOSNotSupported', "Failed to admit pod as the OS field doesn't match node OS")
  if (!matchesRequiredNodeAffinity(pod, node))
    return rejection('NodeAffinity', "Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector")
  const allocatable = node.status?.allocatable ?? {}
  if (others.length + 1 > Number(allocatable['pods'] ?? 110))
    return rejection(
      'OutOfpods',
      `Node didn't have enough resource: pods, requested: 1, used: ${others.length}, capacity: ${allocatable['pods'] ?? 110}`,
    )
  const shortage = shortageOf(pod, others, allocatable)
  if (shortage) return rejection(`OutOf${shortage.name}`, shortage.message)
  if (node.spec?.taints?.some((taint) => taint.effect === 'NoExecute' && !tolerationOf(pod.spec?.tolerations, taint)))
    return rejection('TaintToleration', "Predicate TaintToleration failed: node(s) had taints that the pod didn't tolerate")
  const taken = others.flatMap(({ spec }) => hostPortsOf(spec))
  if (hostPortsOf(pod.spec).some((port) => isPortTaken(taken, port)))
    return rejection('NodePorts', "Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports")
  return undefined
}

/** Returns the first resource of which the node has too little left for the pod. */
function shortageOf(
  pod: Pod,
  others: readonly Pod[],
  allocatable: Readonly<Record<string, string>>,
): { readonly name: string; readonly message: string } | undefined {
  const requests = podRequests(pod)
  const held = Object.keys(requests).length > 0 ? others.map((other) => podRequests(other)) : []
  for (const name of Object.keys(requests).sort()) {
    const capacity = Quantity.tryParse(allocatable[name]) ?? Quantity.zero
    const requested = requests[name] ?? Quantity.zero
    if (requested.isZero() || (name.includes('/') && allocatable[name] === undefined)) continue
    const used = held.reduce((sum, amounts) => sum.add(amounts[name] ?? Quantity.zero), Quantity.zero)
    if (used.add(requested).cmp(capacity) <= 0) continue
    const amounts = `requested: ${formatAmount(name, requested)}, used: ${formatAmount(name, used)}, capacity: ${formatAmount(name, capacity)}`
    return { name, message: `Node didn't have enough resource: ${name}, ${amounts}` }
  }
  return undefined
}

const formatAmount = (name: string, quantity: Quantity): string => (name === 'cpu' ? quantity.milliValue() : quantity.value()).toString()

/**
 * Checks an in-place resize. It is Infeasible if it exceeds the node's capacity, and Deferred if it does not fit beside the other pods
 * (pkg/kubelet/allocation canResizePod).
 */
export function checkResizeFits(pod: Pod, others: readonly Pod[], node: Node): ResizeRefusal | undefined {
  const allocatable = node.status?.allocatable ?? {}
  const requests = podRequests(pod)
  for (const name of ['memory', 'cpu']) {
    const requested = requests[name] ?? Quantity.zero
    const capacity = Quantity.tryParse(allocatable[name]) ?? Quantity.zero
    const amounts = `requested: ${formatAmount(name, requested)}, capacity: ${formatAmount(name, capacity)}`
    if (requested.cmp(capacity) > 0) return { reason: 'Infeasible', message: `Node didn't have enough capacity: ${name}, ${amounts}` }
  }
  const shortage = shortageOf(pod, others, allocatable)
  return shortage && { reason: 'Deferred', message: shortage.message }
}

/** Normalizes a sysctl name to dot separators. If the first separator is a slash, slashes and dots are swapped (sysctl.d(5)). */
export function sysctlName(name: string): string {
  const separator = name.search(/[./]/)
  if (name[separator] !== '/') return name
  return name.replace(/[./]/g, (one) => (one === '/' ? '.' : '/'))
}

function rejection(reason: string, message: string): Rejection {
  return { reason, message: `Pod was rejected: ${message}` }
}

/** The host ports of a pod's long-running containers. */
export function portMappings({ spec }: Pod): PortMapping[] {
  const sidecars = (spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always')
  return [...sidecars, ...(spec?.containers ?? [])]
    .flatMap(({ ports = [] }) => ports)
    .flatMap(({ containerPort, hostPort, hostIP = '', protocol = 'TCP' }) =>
      hostPort ? [{ protocol: protocol as PortMapping['protocol'], containerPort, hostPort, hostIp: hostIP }] : [],
    )
}
