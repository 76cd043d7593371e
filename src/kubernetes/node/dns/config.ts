/** The DNS actor's configuration. */

export interface DnsConfig {
  /** Where it listens, by UDP and TCP. */
  readonly ip: string
  readonly port: number
  /** The cluster's domain: cluster.local. */
  readonly domain: string
  /** The oci runtime's network, through which servers in these ranges are queried. */
  readonly podNetwork?: { readonly socket: string; readonly ranges: readonly string[] }
  /** Path of a joined node's kubeconfig. Without it the API is reached by messages. */
  readonly kubeconfig?: string
}
