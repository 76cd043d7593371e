/** Definitions of the system objects that bootstrap.ts creates. */

import { stockCorefile } from '../../../base/cluster-names.js'
import { metricsPorts } from '../../../base/pod-route.js'
import { trackingConfigMap } from '../../api/meta/secret-tokens.js'
import type { BootstrapObject } from '../resource/options.js'

/** An address and port at which a server listens. */
export interface ServerAddress {
  readonly ip: string
  readonly port: number
}

export interface KubernetesService {
  /** The cluster IP of default/kubernetes. */
  readonly address: string
  readonly advertise: ServerAddress
  /** An RFC 3339 timestamp. */
  readonly now: string
  readonly leaseLabel: string
  readonly serviceCidrs: readonly string[]
  /** Data of the ConfigMap extension-apiserver-authentication. */
  readonly authenticationConfig: Readonly<Record<string, string>>
}

const namespaceNames = ['default', 'kube-system', 'kube-public', 'kube-node-lease']
const serviceLabels = { component: 'apiserver', provider: 'kubernetes' }
const port = { name: 'https', port: 443, protocol: 'TCP' }

/** Returns the objects in creation order, namespaces first. */
export function systemObjects(service: KubernetesService): BootstrapObject[] {
  return [
    ...namespaceNames.map((name) => namespace(name)),
    priorityClass('system-node-critical', 2_000_001_000, 'Used for system critical pods that must not be moved from their current node.'),
    priorityClass(
      'system-cluster-critical',
      2_000_000_000,
      'Used for system critical pods that must run in the cluster, but can be moved to another node if necessary.',
    ),
    kubernetesService(service),
    serverLease(service.advertise, service.now, service.leaseLabel),
    ...serviceEndpoints([service.advertise]),
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'ServiceCIDR',
      metadata: { name: 'kubernetes' },
      spec: { cidrs: [...service.serviceCidrs] },
      status: readyCidr,
    },
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'extension-apiserver-authentication', namespace: 'kube-system' },
      data: service.authenticationConfig,
    },
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: trackingConfigMap, namespace: 'kube-system' },
      // The date on which tracking of legacy token use began.
      data: { since: service.now.slice(0, 10) },
    },
  ]
}

const readyCidr = {
  conditions: [
    {
      type: 'Ready',
      status: 'True',
      reason: '',
      message: 'Kubernetes default Service CIDR is ready',
      lastTransitionTime: '1970-01-01T00:00:00Z',
    },
  ],
}

function namespace(name: string): BootstrapObject {
  return {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name, labels: { 'kubernetes.io/metadata.name': name } },
    spec: { finalizers: ['kubernetes'] },
    status: { phase: 'Active' },
  }
}

function priorityClass(name: string, value: number, description: string): BootstrapObject {
  return {
    apiVersion: 'scheduling.k8s.io/v1',
    kind: 'PriorityClass',
    metadata: { name },
    value,
    description,
    preemptionPolicy: 'PreemptLowerPriority',
  }
}

function kubernetesService({ address, advertise }: KubernetesService): BootstrapObject {
  const metadata = { name: 'kubernetes', namespace: 'default', labels: serviceLabels }
  return clusterService(metadata, address, [{ ...port, targetPort: advertise.port }])
}

/** A Service without a selector. */
function clusterService(metadata: BootstrapObject['metadata'], address: string, ports: readonly object[]): BootstrapObject {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata,
    spec: {
      type: 'ClusterIP',
      clusterIP: address,
      clusterIPs: [address],
      ports,
      sessionAffinity: 'None',
      ipFamilies: [familyOf(address)],
      ipFamilyPolicy: 'SingleStack',
      internalTrafficPolicy: 'Cluster',
    },
    status: { loadBalancer: {} },
  }
}

const dnsPorts = [
  { name: 'dns', port: 53, protocol: 'UDP' },
  { name: 'dns-tcp', port: 53, protocol: 'TCP' },
]
const skipMirror = { 'endpointslice.kubernetes.io/skip-mirror': 'true' }
const dnsMetricsPort = { name: 'metrics', port: metricsPorts.dns, protocol: 'TCP' }

/** The kube-dns Service, as kubeadm creates it, and its single endpoint. */
export function dnsService(address: string, server: ServerAddress & { readonly hasMetricsPort?: boolean }): BootstrapObject[] {
  const more = server.hasMetricsPort ? [dnsMetricsPort] : []
  const ports = [...dnsPorts.map((one) => ({ ...one, port: server.port })), ...more]
  // Prometheus discovers its targets by Endpoints, unless it is told to use EndpointSlices.
  const endpoints = {
    apiVersion: 'v1',
    kind: 'Endpoints',
    metadata: { name: 'kube-dns', namespace: 'kube-system', labels: { ...dnsServiceLabels, ...skipMirror } },
    subsets: [{ addresses: [{ ip: server.ip }], ports }],
  }
  return [
    clusterService({ name: 'kube-dns', namespace: 'kube-system', labels: dnsServiceLabels }, address, [
      ...dnsPorts.map((one) => ({ ...one, targetPort: server.port })),
      ...more.map((one) => ({ ...one, targetPort: one.port })),
    ]),
    {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: { name: 'kube-dns', namespace: 'kube-system', labels: { ...dnsServiceLabels, [serviceNameLabel]: 'kube-dns' } },
      addressType: familyOf(server.ip),
      endpoints: [{ addresses: [server.ip], conditions: { ready: true } }],
      ports,
    },
    ...(server.hasMetricsPort ? [endpoints] : []),
  ]
}

/** The configuration of the cluster DNS. Users edit it, so an existing one is left alone. */
export function dnsConfigMap(domain = 'cluster.local'): BootstrapObject {
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'coredns', namespace: 'kube-system' },
    data: { Corefile: stockCorefile(domain) },
  }
}

const dnsServiceLabels = { 'k8s-app': 'kube-dns', 'kubernetes.io/cluster-service': 'true', 'kubernetes.io/name': 'CoreDNS' }

/** The label on API servers' Leases. The servers find each other by these, so without the identity feature only the label changes. */
export const serverLabel = (hasIdentity: boolean): string => (hasIdentity ? 'apiserver.kubernetes.io/identity' : 'troupe.dev/endpoint')
export const serviceNameLabel = 'kubernetes.io/service-name'

/** The Lease through which an API server advertises its address and liveness. */
export function serverLease({ ip, port }: ServerAddress, renewTime: string, label = serverLabel(true)): BootstrapObject {
  return {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: {
      name: `apiserver-${ip.replaceAll(':', '-')}-${port}`.replaceAll(/-+/g, '-'),
      namespace: 'kube-system',
      labels: { [label]: 'kube-apiserver' },
    },
    spec: { holderIdentity: `${ip}:${port}`, leaseDurationSeconds: 15, renewTime },
  }
}

/** The Endpoints and EndpointSlices of default/kubernetes. A slice has a single port list, so each distinct port gets its own slice. */
export function serviceEndpoints(servers: readonly ServerAddress[]): BootstrapObject[] {
  const ports = [...new Set(servers.map((one) => one.port))].sort((a, b) => a - b)
  const groups = ports.map((number) => ({
    number,
    ips: [...new Set(servers.filter((one) => one.port === number).map(({ ip }) => ip))].sort(),
  }))
  const endpoints = {
    apiVersion: 'v1',
    kind: 'Endpoints',
    metadata: { name: 'kubernetes', namespace: 'default', labels: skipMirror },
    subsets: groups.map(({ number, ips }) => ({ addresses: ips.map((ip) => ({ ip })), ports: [{ ...port, port: number }] })),
  }
  const slices = groups.map(({ number, ips }, i) => ({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: {
      name: i === 0 ? 'kubernetes' : `kubernetes-${number}`,
      namespace: 'default',
      labels: { [serviceNameLabel]: 'kubernetes' },
    },
    addressType: familyOf(ips[0] ?? ''),
    endpoints: ips.map((ip) => ({ addresses: [ip], conditions: { ready: true } })),
    ports: [{ ...port, port: number }],
  }))
  return [endpoints, ...slices]
}

function familyOf(address: string): 'IPv4' | 'IPv6' {
  return address.includes(':') ? 'IPv6' : 'IPv4'
}
