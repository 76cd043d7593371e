/** The configuration of a node's proxy. */
import type { Gates } from '../../api/gates/history.js'
import type { HostNetworkConfig } from '../network/protocol.js'

export interface ProxyConfig extends Gates {
  readonly node: string
  /** The node's own address, where its NodePorts are. */
  readonly nodeIp: string
  readonly runtime: 'cri' | 'oci' | 'process' | 'sim'
  /** Directory of the port map, on hosts whose loopback has only 127.0.0.1. */
  readonly portMap?: string
  /** Set on the oci runtime, where the proxy programs nftables instead of forwarding connections itself. */
  readonly podNetwork?: { readonly socket: string; readonly podCidr: string; readonly dnsIp?: string | undefined }
  /** Set on the cri runtime, where it programs the host's nftables and routes. */
  readonly host?: HostNetworkConfig
  /** Path of a joined node's kubeconfig. Without it the API is reached by messages. */
  readonly kubeconfig?: string
}
