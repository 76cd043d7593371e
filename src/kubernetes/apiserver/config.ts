/** The API server actor's config: plain data that the supervisor passes to its thread. */
import type { PodRoute } from '../../base/pod-route.js'
import type { AddonApi } from './aggregation/protocol.js'
import type { KubeletClientPki } from './kubelets/protocol.js'
import type { ApiServerSettings, ControllerAccount } from './protocol.js'

/** The controllers whose work on the bootstrap objects is done in advance, and the CA bundle (PEM) that they publish. */
export interface Prefill {
  readonly controllers: readonly string[]
  readonly rootCa: string
}

export interface ApiServerConfig extends ApiServerSettings {
  /** The address to listen on. */
  readonly host: string
  /** Where the pods of other clusters on this machine connect. */
  readonly secondHost?: string
  /** 0 picks a free port. */
  readonly port: number
  /** The names of the store's actors. */
  readonly replicas: readonly string[]
  /** The serving certificate and key (PEM). */
  readonly certificate: string
  readonly key: string
  /** The CA bundle (PEM) that verifies client certificates. */
  readonly clientCa: string
  /** The private key (PEM) that signs service account tokens. */
  readonly serviceAccountKey: string
  readonly kubeletPki?: KubeletClientPki
  /** Default: 10.96.0.0/16. */
  readonly serviceCidr?: string
  /** Set where the host cannot reach pods directly. */
  readonly podNetwork?: PodRoute
  /** Sent to clients that create a NetworkPolicy. */
  readonly networkPolicyWarning?: string
  /** Why the cluster does not run the Nodes with kwok's annotation, if it does not. */
  readonly kwokObstacle?: string | undefined
  /** The cluster DNS address, published as the endpoint of kube-system/kube-dns. Absent if the cluster has no DNS. */
  readonly nameServer?: { readonly ip: string; readonly port: number; readonly hasMetricsPort?: boolean }
  /** Whether /metrics also has the series of the scheduler and of the controllers' queues. */
  readonly includesComponentMetrics?: boolean
  /** For the stock Corefile. Default cluster.local. */
  readonly clusterDomain?: string
  /** Whether the cluster provisions volumes, in which case it gets a default StorageClass. Default: false. */
  readonly providesVolumes?: boolean
  /** The provisioner of the default StorageClass. Default: the built-in one. */
  readonly defaultProvisioner?: string
  /** Whether nodes can be on different machines, which ties a provisioned volume to one node. Default: false. */
  readonly nodeLocalVolumes?: boolean
  /** The accounts of the built-in controllers, including those that are disabled. */
  readonly controllers?: readonly ControllerAccount[]
  /** Leaves out the default roles and flow schemas, for a server that uses neither RBAC nor fairness. */
  readonly skipsPolicies?: boolean
  /** An object has no managedFields until it is applied. */
  readonly tracksOnlyApplied?: boolean
  /** Only for simulations. See resource/own-status.ts. */
  readonly trustsOwnStatus?: boolean
  readonly prefill?: Prefill
  /** The size of the history of causes in MiB. 0 records none. Default: 12. */
  readonly whyHistory?: number
  readonly addonApis?: readonly AddonApi[]
}
