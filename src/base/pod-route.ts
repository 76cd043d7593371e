/** What the API server and the local pod network must agree on. */

/** How the control plane reaches pods: through the pod network's socket, or by a port map (node/network/drivers/port-map.ts). */
export type PodRoute = PodNetworkRoute | { readonly portMap: string }

export interface PodNetworkRoute {
  readonly socket: string
  readonly ranges: readonly string[]
  /** The only ports of the host's loopback that pods reach. */
  readonly hostLoopbackPorts?: readonly number[] | undefined
}

/** Connections to the kubelet port of node 172.30.0.N reach the API server from 127.0.250.N, which a pod cannot choose or hide. */
export function kubeletPortSource(nodeIp: string): string {
  return `127.0.250.${nodeIp.split('.')[3]}`
}

/** The reverse of kubeletPortSource, for a peer's 'ip:port'. Undefined for any other client. */
export function kubeletPortNodeIp(remote: string): string | undefined {
  const host = /^(?:::ffff:)?127\.0\.250\.(\d+):/.exec(remote)?.[1]
  return host && `172.30.0.${host}`
}

/** The ports on which upstream's components serve their metrics. */
export const metricsPorts = { scheduler: 10259, controllers: 10257, proxy: 10249, dns: 9153, store: 2381 } as const
export type Component = keyof typeof metricsPorts

const sourceOctets: Readonly<Record<Component, number>> = { scheduler: 249, controllers: 248, proxy: 247, dns: 246, store: 245 }

export interface MetricsPort {
  readonly component: Component
  /** The ordinal of a store replica, or the N in a proxy's node address 172.30.0.N. Otherwise 1. */
  readonly number: number
}

/** Like kubeletPortSource, for connections to a metrics port. */
export const metricsPortSource = ({ component, number }: MetricsPort): string => `127.0.${sourceOctets[component]}.${number}`

/** The reverse of metricsPortSource, for a peer's 'ip:port'. Undefined for any other client. */
export function metricsPortOf(remote: string): MetricsPort | undefined {
  const match = /^(?:::ffff:)?127\.0\.(24[5-9])\.(\d+):/.exec(remote)
  const component = match && (Object.keys(sourceOctets) as Component[]).find((one) => sourceOctets[one] === Number(match[1]))
  return component ? { component, number: Number(match[2]) } : undefined
}
