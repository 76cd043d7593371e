/** A kubelet's configuration: plain data, sent to its thread when it starts. */
import type { Taint } from '../../api/types/core-v1.js'
import type { KubeletMutant } from './mutants.js'

export interface KubeletConfig {
  /** The node's name. */
  readonly node: string
  readonly runtime: 'cri' | 'oci' | 'process' | 'sim'
  /** Absolute path for this node's volumes and logs; its parent must exist. */
  readonly directory: string
  /** Path of the runtime's unix socket. Not for 'sim'. */
  readonly socket?: string
  /** Directory of the port map, on hosts whose loopback has only 127.0.0.1. */
  readonly portMap?: string
  /** Pod addresses, such as 127.244.1.0/24; the first ten are the node's. */
  readonly podCidr: string
  /** The node's InternalIP; default: the first address of podCidr. */
  readonly nodeIp?: string
  /** Path of a joined node's kubeconfig. Without it the API is reached by messages. */
  readonly kubeconfig?: string
  readonly labels?: Readonly<Record<string, string>>
  readonly taints?: readonly Taint[]
  /** Address of the cluster's DNS, at port 53; absent: pods have the resolvers of the host. */
  readonly clusterDns?: string
  /** Where the same answers on a port that anybody may have, as `ip:port`: for programs that cannot be told by resolv.conf. */
  readonly nameServer?: string
  readonly clusterDomain?: string
  /** Serves the kubelet API over HTTPS. Absent: it is reached only by messages. */
  readonly server?: KubeletServerConfig
  /** Pods this node takes; default 110. */
  readonly maxPods?: number
  /** Overrides what the runtime says the machine has. */
  readonly capacity?: Readonly<Record<string, string>>
  /** The node's spec.providerID. */
  readonly providerId?: string
  /** A pod manifest, or a directory of them, to run as static pods. */
  readonly staticPodPath?: string
  /** Node-pressure eviction thresholds, each a quantity or a percentage. Default none. */
  readonly evictionHard?: Readonly<Partial<Record<'memory.available' | 'nodefs.available', string>>>
  /** Names, or prefixes that end in `*`. */
  readonly allowedUnsafeSysctls?: readonly string[]
  /** The longest delay between restarts of a crashing container. Default 300 s. */
  readonly maxRestartDelayMs?: number
  /** Keeps deleted pods' logs for a while (retained-logs.ts). */
  readonly retainsLogs?: boolean | undefined
  /** Feature gates that are on though they are off by default. */
  readonly gatesOn?: readonly string[]
  /** Bugs to have on purpose (mutants.ts), for tests and simulations. Default none. */
  readonly mutants?: readonly KubeletMutant[]
}

export interface KubeletServerConfig {
  readonly address: string
  /** 0: any free port. */
  readonly port: number
  /** CA bundle (PEM) used to verify client certificates. */
  readonly clientCa: string
  /** PEM files, or the same file twice. New connections use their current content. */
  readonly certificateFile: string
  readonly keyFile: string
}

/** Whether pods are real images in namespaces of their own. */
export const runsContainers = ({ runtime }: KubeletConfig): boolean => runtime === 'oci' || runtime === 'cri'

/** Addresses at the start of a node's range that no pod gets. */
export const reservedAddresses = 10
