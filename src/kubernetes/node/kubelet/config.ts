/** A kubelet's configuration: plain data, sent to its thread when it starts. */

import type { Versioned } from '../../../base/kubernetes-version.js'
import type { NodeMount } from '../../../base/node-mappings.js'
import type { Taint } from '../../api/types/core-v1.js'
import { defaultLogLimits, type LogLimits } from '../runtime/log-limits.js'
import type { StandInsConfig } from '../stand-ins/config.js'

export interface KubeletConfig extends Versioned {
  /** The node's name. */
  readonly node: string
  readonly runtime: 'cri' | 'oci' | 'process' | 'sim'
  /** Absolute path for this node's volumes and logs; its parent must exist. */
  readonly directory: string
  /** The control plane's data directory, which holds the provisioned volumes. For a joined node, it may be on another machine. */
  readonly dataDirectory?: string | undefined
  /** Path of the runtime's unix socket. Unused with 'sim'. */
  readonly socket?: string
  /** Directory of the port map, on hosts whose loopback has only 127.0.0.1. */
  readonly portMap?: string
  readonly mounts?: readonly NodeMount[]
  /** On oci, the folders of this machine that hold the provisioned volumes. */
  readonly volumeFolders?: readonly string[]
  /** The pod address range, such as 127.244.1.0/24. The first address is the node's. */
  readonly podCidr: string
  /** The node's InternalIP. Defaults to the first address of podCidr. */
  readonly nodeIp?: string
  /** Path of a joined node's kubeconfig. Without it, the kubelet reaches the API server through actor messages. */
  readonly kubeconfig?: string
  readonly labels?: Readonly<Record<string, string>>
  /** Labels that are set when the Node is created, and are not restored later. */
  readonly initialLabels?: Readonly<Record<string, string>>
  readonly taints?: readonly Taint[]
  /** Address of the cluster DNS on port 53. If absent, pods use the host's resolvers. */
  readonly clusterDns?: string
  /** The cluster DNS on an unprivileged port, as `ip:port`, for programs that cannot be configured through resolv.conf. */
  readonly nameServer?: string
  readonly clusterDomain?: string
  /** Serves the kubelet API over HTTPS. If absent, that API is available only through actor messages. */
  readonly server?: KubeletServerConfig
  /** The maximum number of pods. Default 110. */
  readonly maxPods?: number
  /** Lowers maxPods on a node with few CPUs. 0 means no such limit. */
  readonly podsPerCore?: number
  /** The most processes and threads in a pod. 0 and -1 mean no limit. See pidsLimitOf() for the default. */
  readonly podPidsLimit?: number
  readonly logFileBytesMax?: number
  readonly logFilesMax?: number
  /** Overrides the capacity that the runtime reports. */
  readonly capacity?: Readonly<Record<string, string>>
  /** Both are subtracted from the capacity, to give the allocatable resources. */
  readonly systemReserved?: Readonly<Record<string, string>>
  readonly kubeReserved?: Readonly<Record<string, string>>
  /** The UID of a Node with kwok's annotation. The kubelet serves only that object, and never creates one (kwok-node.ts). */
  readonly kwokUid?: string
  /** The node's spec.providerID. */
  readonly providerId?: string
  /** A pod manifest, or a directory of them, to run as static pods. */
  readonly staticPodPath?: string
  /** Node-pressure eviction thresholds, each a quantity or a percentage. Default none. */
  readonly evictionHard?: Readonly<Partial<Record<'memory.available' | 'nodefs.available', string>>>
  /** Sysctl names, or prefixes that end in `*`. */
  readonly allowedUnsafeSysctls?: readonly string[]
  /** The longest delay between restarts of a crashing container. Default 300 s. */
  readonly maxRestartDelayMs?: number
  /** Keeps deleted pods' logs for a while (retained-logs.ts). */
  readonly retainsLogs?: boolean | undefined
  /** Leaves the proxy's series out of /metrics, because a scraper finds them on the proxy's own port. */
  readonly omitsProxyMetrics?: boolean
  /** Further annotations with which the Node is registered. They are not restored later. */
  readonly annotations?: Readonly<Record<string, string>>
  /** With 'sim', probes and hooks wait only briefly, and a container's default durations are short and fixed. */
  readonly skipsSimulatedWaits?: boolean
  /** With 'sim', where the containers are recorded, so that they outlive this kubelet. */
  readonly machineFolder?: string
  readonly standIns?: StandInsConfig
  /** Only Warning events are recorded. */
  readonly skipsNormalEvents?: boolean
  /** A deleted pod that stops quickly gets no further status, or only the final one if a finalizer keeps it. */
  readonly skipsLastStatuses?: boolean
  /** The node has no Lease and reports only changes. The node lifecycle controller then needs its port isKubeletRunning. */
  readonly skipsHeartbeats?: boolean
  /** The sim runtime, like the others, sets up only the volumes that a container uses. */
  readonly skipsUnusedVolumes?: boolean
  /** Feature gates to enable that are off by default. */
  readonly gatesOn?: readonly string[]
  /** Feature gates that were turned off. */
  readonly gatesOff?: readonly string[]
}

export interface KubeletServerConfig {
  readonly address: string
  /** 0 picks any free port. */
  readonly port: number
  /** CA bundle (PEM) used to verify client certificates. */
  readonly clientCa: string
  /** PEM files, or the same file twice. New connections use their current content. */
  readonly certificateFile: string
  readonly keyFile: string
}

/** Reports whether pods run real images in their own namespaces. */
export const runsContainers = ({ runtime }: KubeletConfig): boolean => runtime === 'oci' || runtime === 'cri'

export const skipsWaits = ({ runtime, skipsSimulatedWaits = false }: KubeletConfig): boolean => runtime === 'sim' && skipsSimulatedWaits

/** What remains of a skipped wait, so that a watcher can react to the state before it. */
export const briefWaitMs = 100

/** Upstream has no limit by default. Here the nodes are often the user's own machine, which a runaway pod must not exhaust. */
export const pidsLimitOf = ({ podPidsLimit = 4096 }: KubeletConfig): number | undefined => (podPidsLimit > 0 ? podPidsLimit : undefined)

/** The number of addresses at the start of a node's range that pods get only when the others are taken. */
export const reservedAddresses = 10

export const logLimitsOf = (config: KubeletConfig): LogLimits => ({
  fileBytesMax: config.logFileBytesMax ?? defaultLogLimits.fileBytesMax,
  filesMax: config.logFilesMax ?? defaultLogLimits.filesMax,
})
