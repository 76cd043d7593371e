/** Helpers for the Service fields that allocation reads and sets. */
import type { KubeObject } from '../../api/meta/object.js'
import { needsNodePorts } from '../../api/meta/service-ports.js'
import type { ServiceSpec } from '../../api/types/core-v1.js'

/** Returns the Service's mutable spec, creating it if it is missing. */
export function specOf(object: KubeObject): ServiceSpec {
  object.spec ??= {}
  return object.spec as ServiceSpec
}

const headless = 'None'

export function isHeadless({ clusterIP, clusterIPs }: ServiceSpec): boolean {
  return clusterIP === headless || clusterIPs?.[0] === headless
}
export function isExternalName({ type }: ServiceSpec): boolean {
  return type === 'ExternalName'
}
export function needsClusterIp(spec: ServiceSpec): boolean {
  return !isExternalName(spec) && !isHeadless(spec)
}
/** Whether the Service's type can have node ports. */
export function mayHaveNodePorts({ type }: ServiceSpec): boolean {
  return type === 'NodePort' || type === 'LoadBalancer'
}
export function needsHealthCheckPort({ type, externalTrafficPolicy }: ServiceSpec): boolean {
  return type === 'LoadBalancer' && externalTrafficPolicy === 'Local'
}

/** The addresses and node ports that a Service holds. */
export function holdingsOf(spec: ServiceSpec): { addresses: string[]; ports: number[] } {
  const addresses = needsClusterIp(spec) ? (spec.clusterIPs ?? []).filter((address) => address !== '') : []
  const nodePorts = mayHaveNodePorts(spec) ? (spec.ports ?? []).map(({ nodePort }) => nodePort ?? 0) : []
  const health = needsHealthCheckPort(spec) ? (spec.healthCheckNodePort ?? 0) : 0
  return { addresses, ports: [...new Set([...nodePorts, health])].filter((port) => port > 0) }
}

/**
 * Copies allocated values that an update omits from the old spec (patchAllocatedValues). Clients often resend their original manifest,
 * which lacks the values that the server filled in.
 */
export function carryOver(spec: ServiceSpec, old: ServiceSpec): void {
  if (!isExternalName(old) && !isExternalName(spec)) {
    if (!spec.clusterIP && old.clusterIP) spec.clusterIP = old.clusterIP
    if (!spec.clusterIPs?.length && old.clusterIPs?.length) spec.clusterIPs = [...old.clusterIPs]
  }
  if (needsNodePorts(old) && needsNodePorts(spec)) carryPorts(spec, old)
  if (needsHealthCheckPort(old) && needsHealthCheckPort(spec) && !spec.healthCheckNodePort && old.healthCheckNodePort)
    spec.healthCheckNodePort = old.healthCheckNodePort
}

/** A port without a nodePort inherits that of the old port with the same name, unless another port now uses it. */
function carryPorts(spec: ServiceSpec, old: ServiceSpec): void {
  const used = new Set(spec.ports?.map(({ nodePort }) => nodePort))
  const oldNodePorts = new Map(old.ports?.map(({ name = '', nodePort }) => [name, nodePort]))
  for (const port of spec.ports ?? []) {
    if (port.nodePort) continue
    const before = oldNodePorts.get(port.name ?? '')
    if (before && !used.has(before)) port.nodePort = before
  }
}

/** Synchronizes clusterIP and clusterIPs, for clients that know only one of the fields (normalizeClusterIPs). */
export function alignAddresses(spec: ServiceSpec, old: ServiceSpec | undefined): void {
  if (!old) {
    if (spec.clusterIP && !spec.clusterIPs?.length) spec.clusterIPs = [spec.clusterIP]
    return
  }
  const is = spec.clusterIP ?? ''
  const was = old.clusterIP ?? ''
  if (is === was) {
    if (old.clusterIPs?.length && !spec.clusterIPs?.length) spec.clusterIPs = [...old.clusterIPs]
    return
  }
  if (!sameList(spec.clusterIPs, old.clusterIPs)) return
  if (is === '') delete spec.clusterIPs
  else spec.clusterIPs = [is]
}

export function sameList(a: readonly string[] | undefined, b: readonly string[] | undefined): boolean {
  return JSON.stringify(a ?? []) === JSON.stringify(b ?? [])
}
