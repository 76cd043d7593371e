/** What the API server and the local pod network must agree on. */

/** How the control plane reaches pods: through the pod network's socket, or by a port map (node/network/drivers/port-map.ts). */
export type PodRoute = { readonly socket: string; readonly ranges: readonly string[] } | { readonly portMap: string }

/** Connections to the kubelet port of node 172.30.0.N reach the API server from 127.0.250.N, which a pod cannot choose or hide. */
export function kubeletPortSource(nodeIp: string): string {
  return `127.0.250.${nodeIp.split('.')[3]}`
}

/** The reverse of kubeletPortSource, for a peer's 'ip:port'. Undefined for any other client. */
export function kubeletPortNodeIp(remote: string): string | undefined {
  const host = /^(?:::ffff:)?127\.0\.250\.(\d+):/.exec(remote)?.[1]
  return host && `172.30.0.${host}`
}
