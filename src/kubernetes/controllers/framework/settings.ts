/** The configuration of the controllers. Most fields correspond to a kube-controller-manager flag and default to that flag's default. */
import type { Versioned } from '../../../base/kubernetes-version.js'

export interface ControllerSettings extends Versioned {
  /** The CIDR that node IPAM divides among nodes, and the ranges in it that must not be allocated. */
  readonly nodeIpam?: { readonly clusterCidr: string; readonly maskSize: number; readonly reserved: readonly string[] }
  /** The CA bundle (PEM) with which pods verify the API server. */
  readonly rootCa?: string
  /** Enabled group versions that are disabled by default. */
  readonly apisOn?: readonly string[]
  /** Enabled feature gates that are disabled by default. */
  readonly gatesOn?: readonly string[]
  /** Feature gates that were turned off. */
  readonly gatesOff?: readonly string[]
  /** The number of concurrent reconciles (--concurrent-*-syncs). Defaults to the controller's own number. */
  readonly workers?: number
  /** How long a node may go without a heartbeat (--node-monitor-grace-period, --node-startup-grace-period). */
  readonly nodeGraceMs?: number
  readonly nodeStartupGraceMs?: number
  /** The interval between node health checks (--node-monitor-period). */
  readonly nodeMonitorMs?: number
  readonly eviction?: EvictionSettings
  readonly autoscaling?: AutoscalingSettings
  /** The CAs that sign CSRs. Without them no CSR is signed. */
  readonly signing?: SigningSettings
  /** The most endpoints per EndpointSlice (--max-endpoints-per-slice). */
  readonly endpointsPerSliceMax?: number
  /** How long an auto-generated token Secret may go unused (--legacy-service-account-token-clean-up-period). */
  readonly legacyTokenUnusedMs?: number
  /** The parent directory of dynamically provisioned volumes. Without it no volume is provisioned. */
  readonly volumeDirectory?: string
  /** A folder of the user's that gets new volumes instead. It can hold other files too. */
  readonly localPathDirectory?: string | undefined
  /** Whether nodes can be on different machines, in which case a provisioned volume is tied to one node. */
  readonly nodeLocalVolumes?: boolean
  /** Whether the provisioner creates a volume's folder. Otherwise the node does, or the volume has no files. */
  readonly createsVolumeFolders?: boolean
  /** Whether no pod runs a program, whatever its status says. */
  readonly simulatesPods?: boolean
  /** Why the nodes cannot mount power-loss volumes, if so. */
  readonly powerLossObstacle?: string
  /** Set if the cloud add-on is off, and would provide load balancers if it were on. */
  readonly couldUseCloudAddon?: true
  /** --disable-force-detach-on-timeout */
  readonly disableForceDetach?: boolean
  /** The most terminated pods to keep (--terminated-pod-gc-threshold). 0 or less keeps all. */
  readonly podsEndedMax?: number
  /** A ready pod is available at once, whatever minReadySeconds says. */
  readonly skipsMinReady?: boolean
  /** Only Warning events are recorded. */
  readonly skipsNormalEvents?: boolean
}

/** Rate limits for evicting pods from nodes that are not ready. */
export interface EvictionSettings {
  /** Nodes per second in a healthy zone (--node-eviction-rate). */
  readonly rate?: number
  /** Nodes per second in a large unhealthy zone (--secondary-node-eviction-rate). */
  readonly secondaryRate?: number
  /** The fraction of not-ready nodes at which a zone is unhealthy (--unhealthy-zone-threshold). */
  readonly unhealthyPart?: number
  /** A zone with at most this many nodes is small, and eviction stops while it is unhealthy (--large-cluster-size-threshold). */
  readonly smallZoneNodes?: number
}

/** The --horizontal-pod-autoscaler-* flags. */
export interface AutoscalingSettings {
  /** The interval between syncs of an autoscaler. */
  readonly periodMs?: number
  /** The downscale stabilization window. The highest recommendation within it applies. */
  readonly downscaleWindowMs?: number
  /** How far the usage ratio may differ from 1 without scaling. */
  readonly tolerance?: number
  /** How long after a pod's start its CPU samples may be ignored. */
  readonly cpuInitializationMs?: number
  /** How long after a pod's start a readiness change still counts as its initial readiness. */
  readonly initialReadinessMs?: number
}

/** A CA certificate and key, in PEM. */
export interface SigningPair {
  readonly certificate: string
  readonly key: string
}

/** `certificate` and `key` are the CA of all signers. They are absent when `bySigner` is set. */
export interface SigningSettings extends Partial<SigningPair> {
  /** The maximum duration of signed certificates (--cluster-signing-duration). */
  readonly durationMs?: number
  /** A CA for each signer (--cluster-signing-kubelet-client-cert-file and others). Signers that are not listed sign nothing. */
  readonly bySigner?: Readonly<Record<string, SigningPair>>
}
