/** The pod network of the oci runtime: its configuration, and the requests that actors send to its socket. */
import type { PublishedPort } from '../../../base/node-mappings.js'
import type { Component } from '../../../base/pod-route.js'
import type { NftTable } from './nftables.js'

export interface Address {
  readonly host: string
  readonly port: number
}

export interface NodeAddresses {
  readonly name: string
  readonly ip: string
  readonly podCidr: string
}

export interface PodNetworkConfig {
  /** Path of the unix socket that serves actors. */
  readonly socket: string
  /** The router's address. Connections from the host and from the API server come from it. */
  readonly gateway: string
  /** Node, pod and Service ranges. Packets for them never leave the cluster. */
  readonly ranges: readonly string[]
  readonly serviceCidr: string
  /** The nodes known at start. A node added later is announced by its proxy. */
  readonly nodes: readonly NodeAddresses[]
  /** The API servers on the host. Pods reach each at the gateway, on the same port. */
  readonly apiServers: readonly Address[]
  /** Port 53 of `ip` leads to the DNS actor on the host, and port 9153 has its metrics. */
  readonly dns?: { readonly ip: string; readonly server: Address }
  /** The control plane's components that have a metrics port on every node. For the store, that is its first replica. */
  readonly controlPlane?: readonly Component[]
  /** The addresses of the metrics ports of the second and later store replicas. */
  readonly storeIps?: readonly string[]
  /** Whether nodes have proxies. If so, a pod starts only after its node's rules are in place. */
  readonly hasProxies: boolean
  /** The only ports of the host's loopback that pods reach. */
  readonly hostLoopbackPorts?: readonly number[]
  readonly published?: readonly PublishedPort[]
  /** Ports are published in a network namespace of the cluster, instead of on the host. */
  readonly hasOwnLoopback?: boolean
}

/** Pods connect to `port`, and the ingress add-on listens on `hostPort` of 127.0.0.1. */
export interface IngressPort {
  readonly port: number
  readonly hostPort: number
}

/** An address in the pod network, dialled from the namespace of `node`, or else from the router. */
export interface DialTarget extends Address {
  /** Connect from inside the pod with this uid, so that its policies and faults apply. */
  readonly fromPod?: string
  readonly node?: string
  /** Connect to this sandbox: from inside it if `host` is 'localhost', otherwise from its node to the pod's address. */
  readonly sandbox?: string
}

/** A port on the host's loopback that leads into the pod network. */
export interface PortClaim extends Address {
  readonly protocol: 'TCP' | 'UDP'
  readonly target: DialTarget
  readonly node: string
  /** Set for a load balancer: the port in its Service, which the host may not allow as `port`. */
  readonly servicePort?: number
  /** `namespace/name` of the Service or pod, for events. */
  readonly object: string
}

export interface BindFailure {
  readonly object: string
  /** Such as TCP/127.0.0.1:30080. */
  readonly address: string
  readonly message: string
}

/** The answer of a Service's healthCheckNodePort. */
export interface HealthCheck {
  readonly port: number
  readonly namespace: string
  readonly name: string
  readonly localEndpoints: number
}

export interface ServiceRules {
  readonly table: NftTable
  /** The endpoints of each UDP Service address, all as `ip:port`. Flows that lead elsewhere are stale. */
  readonly udp: Readonly<Record<string, readonly string[]>>
  readonly published: readonly PortClaim[]
  readonly healthChecks: readonly HealthCheck[]
}

export interface PolicyRules {
  readonly table: NftTable
  /** Namespaces that have policies. A pod in one of them does not start until its interface is in `interfaces`. */
  readonly namespaces: readonly string[]
  readonly interfaces: readonly string[]
}

/** The whole desired state of one node. */
export interface NodeRules {
  readonly node: NodeAddresses
  readonly services: ServiceRules
  readonly policies: PolicyRules
}

export interface PortMapping {
  readonly protocol: string
  /** Empty: every address of the node. */
  readonly hostIP: string
  readonly hostPort: number
  readonly containerPort: number
}

/** Parameters of each request. All are idempotent, and respond with the ports that could not be opened. */
export interface NetworkRequests {
  readonly rules: NodeRules
  /** The node is powered off. Traffic from the host avoids it until its proxy sends rules again. */
  readonly nodeDown: { readonly node: string }
  /** The mappings last as long as the pod's sandbox. */
  readonly hostPorts: { readonly uid: string; readonly mappings: readonly PortMapping[] }
  /** Replaces the ports of the ingress add-on. */
  readonly ingressPorts: { readonly ports: readonly IngressPort[] }
}

/** Requests that respond with text. */
export interface NetworkQueries {
  /** The address of the pod behind the connection that reaches the ingress add-on from this port, or ''. */
  readonly ingressClient: { readonly sourcePort: number }
  /** With `hasOwnLoopback`, the path by which the host's programs enter that namespace. */
  readonly ownLoopback: Record<string, never>
  /** Sends a UDP datagram from a node, and returns the first reply. Both are in base64. */
  readonly exchange: Address & { readonly datagram: string; readonly timeoutMs: number }
}

/** The port through which actors program the pod network. */
export interface NetworkClient {
  request<Name extends keyof NetworkRequests>(name: Name, params: NetworkRequests[Name]): Promise<readonly BindFailure[]>
  query<Name extends keyof NetworkQueries>(name: Name, params: NetworkQueries[Name]): Promise<string>
  /** Calls `listener` each time the network comes up, which it does without any rules. */
  watch(listener: () => void): { cancel(): void }
}

/** What a proxy needs of the network that it programs. */
export interface RuleSink extends Pick<NetworkClient, 'watch'> {
  request(name: 'rules', rules: NodeRules): Promise<readonly BindFailure[]>
}

/** The network of a joined node, which is its host's. */
export interface HostNetworkConfig {
  /** The node's part of `podSubnet`. */
  readonly podCidr: string
  readonly podSubnet: string
  readonly serviceSubnet: string
  /** False if a network plugin provides routes, egress and NetworkPolicy. */
  readonly ownsPodNetwork: boolean
}
