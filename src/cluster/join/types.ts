/** The public types of `troupe/join`. */

import type { ClusterOptions } from '../config/options.js'
import type { Cluster } from '../threads/types.js'

/** Options that the data directory remembers, so that a restart needs none of them. */
export interface NodeOptions extends Pick<ClusterOptions, 'kubelet'> {
  /** URL of an API server, or of several. */
  readonly server?: string | readonly string[]
  /** Default: the host name, in lower case. */
  readonly nodeName?: string
  /** The node's IPv4 address, on which its kubelet listens. Default: the one from which this host reaches the server. */
  readonly nodeIp?: string
  /** Default 'cri'. 'process' can join only a cluster of that runtime on the same machine. */
  readonly runtime?: 'cri' | 'process' | 'sim'
  /** With 'cri': the runtime's socket. Default: containerd's. */
  readonly containerRuntimeEndpoint?: string
  /** With 'cri': 'routes' (default) configures CNI, routes and NetworkPolicy; 'external' leaves them to a network plugin. */
  readonly podNetwork?: 'routes' | 'external'
  /** With 'routes': where the runtime reads its CNI configuration. Default /etc/cni/net.d. */
  readonly cniConfDir?: string
  /** 0 picks a free port. Default 10250 with 'cri', otherwise 0. */
  readonly kubeletPort?: number
  /** Leaves out the proxy, for a cluster that runs kube-proxy on every node. */
  readonly disable?: readonly 'proxy'[]
}

export interface JoinOptions extends NodeOptions, Pick<ClusterOptions, 'onLog'> {
  /** A bootstrap token. It is used only when the data directory has no valid certificate, and is never stored. */
  readonly token?: string
  /** 'sha256:HEX' of the cluster CA's public key. Required with `token`. */
  readonly caCertHash?: string
  /** Holds the node's credentials, volumes and logs. Default: a temporary directory; stop() then also does what leaveCluster() does. */
  readonly dataDir?: string
  /** How long the node may take to become Ready. Default 2 minutes for a join, and no limit for a restart. */
  readonly timeoutMs?: number
  /** Aborting it cancels the join, or stops the node. */
  readonly signal?: AbortSignal
}

/** A node that runs in this process. */
export interface JoinedNode
  extends Pick<Cluster, 'state' | 'status' | 'dataDir' | 'actors' | 'crashes' | 'kill' | 'journal'>,
    AsyncDisposable {
  /** The name of its Node. */
  readonly name: string
  /** The API server in use. */
  readonly server: string
  /** The address at which the cluster reaches this node. */
  readonly nodeIp: string
  /** The range from which its pods get their addresses. */
  readonly podCidr: string
  /** A kubeconfig with the node's own credentials. */
  readonly kubeconfigPath: string
  /** Stops the actors. With 'cri' and a `dataDir`, pods and their network keep running. Idempotent. */
  stop(): Promise<void>
}
