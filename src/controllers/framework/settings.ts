/** What the cluster tells its controllers; kube-controller-manager's flags, mostly. Absent: what holds upstream without the flag. */
import type { ControllerMutant } from '../mutants.js'

export interface ControllerSettings {
  /** The range that node IPAM divides, and the parts of it that it must leave alone. */
  readonly nodeIpam?: { readonly clusterCidr: string; readonly maskSize: number; readonly reserved: readonly string[] }
  /** PEM of the CA that signed the API server's certificate, for pods to trust. */
  readonly rootCa?: string
  /** Group-versions that are served though they are off by default. */
  readonly apisOn?: readonly string[]
  /** Feature gates that are on though they are off by default. */
  readonly gatesOn?: readonly string[]
  /** Reconciles at once (--concurrent-...-syncs); default the controller's own number. */
  readonly workers?: number
  /** Milliseconds that a node may be silent (--node-monitor-grace-period, --node-startup-grace-period). */
  readonly nodeGraceMs?: number
  readonly nodeStartupGraceMs?: number
  /** Milliseconds between looks at a node (--node-monitor-period). */
  readonly nodeMonitorMs?: number
  readonly eviction?: EvictionSettings
  readonly autoscaling?: AutoscalingSettings
  /** Who signs what certificates. Absent: nobody does. */
  readonly signing?: SigningSettings
  /** Endpoints that one EndpointSlice has at most (--max-endpoints-per-slice). */
  readonly endpointsPerSliceMax?: number
  /** How long a token that was made by itself may be unused (--legacy-service-account-token-clean-up-period). */
  readonly legacyTokenUnusedMs?: number
  /** Where volumes that are made for claims have their directories; absent: none are made. */
  readonly volumeDirectory?: string
  /** Whether nodes can be on different machines, so that such a volume belongs to one node. */
  readonly nodeLocalVolumes?: boolean
  /** --disable-force-detach-on-timeout */
  readonly disableForceDetach?: boolean
  /** Pods that ended and may stay (--terminated-pod-gc-threshold); 0 or less: all of them. */
  readonly podsEndedMax?: number
  /** Bugs to have on purpose (mutants.ts), for tests and simulations. Default none. */
  readonly mutants?: readonly ControllerMutant[]
}

/** How fast the Pods of nodes that are not ready are driven away. */
export interface EvictionSettings {
  /** Nodes a second, of a healthy zone (--node-eviction-rate). */
  readonly rate?: number
  /** The same of an unhealthy one that is large (--secondary-node-eviction-rate). */
  readonly secondaryRate?: number
  /** The part of its nodes that makes a zone unhealthy when it is not ready (--unhealthy-zone-threshold). */
  readonly unhealthyPart?: number
  /** Nodes up to which a zone is small: an unhealthy one is left alone (--large-cluster-size-threshold). */
  readonly smallZoneNodes?: number
}

/** --horizontal-pod-autoscaler-... */
export interface AutoscalingSettings {
  /** Between looks at a target. */
  readonly periodMs?: number
  /** How long back the highest proposal counts when a target shrinks. */
  readonly downscaleWindowMs?: number
  /** How far a ratio may be from 1 before anything is done. */
  readonly tolerance?: number
  /** For how long a starting Pod's processor time may say nothing of its work. */
  readonly cpuInitializationMs?: number
  /** After which time a Pod that was never ready is no longer taken for a starting one. */
  readonly initialReadinessMs?: number
}

/** A CA, in PEM. */
export interface SigningPair {
  readonly certificate: string
  readonly key: string
}

/** The CA of all signers is absent where single ones have their own. */
export interface SigningSettings extends Partial<SigningPair> {
  /** How long certificates are good at most (--cluster-signing-duration). */
  readonly durationMs?: number
  /** A CA for each of these signers (--cluster-signing-kubelet-client-cert-file, ...); the others sign nothing then. */
  readonly bySigner?: Readonly<Record<string, SigningPair>>
}
