/** The settings of an API server: plain data, as they travel from the supervisor to its thread. */
import type { PodRoute } from '../base/pod-route.js'
import type { AddonApi } from './aggregation/protocol.js'
import type { KubeletClientPki } from './kubelets/protocol.js'
import type { ApiServerMutant } from './mutants.js'
import type { ApiServerSettings } from './protocol.js'
export interface ApiServerConfig extends ApiServerSettings {
  /** Address to listen on. */
  readonly host: string
  /** 0: any free port. */
  readonly port: number
  /** Names of the store's actors. */
  readonly replicas: readonly string[]
  /** PEM. */
  readonly certificate: string
  readonly key: string
  /** PEM of the CAs whose client certificates are users. */
  readonly clientCa: string
  /** PEM of the private key that signs service-account tokens. */
  readonly serviceAccountKey: string
  readonly kubeletPki?: KubeletClientPki
  /** Default 10.96.0.0/16. */
  readonly serviceCidr?: string
  /** Set where the host cannot reach pods directly. */
  readonly podNetwork?: PodRoute
  /** Sent to clients that create a NetworkPolicy. */
  readonly networkPolicyWarning?: string
  /** Where the cluster's DNS listens: the Service kube-system/kube-dns leads there. Absent: there is none. */
  readonly nameServer?: { readonly ip: string; readonly port: number }
  /** Whether the cluster makes volumes for claims: then it has a StorageClass for them. Default false. */
  readonly providesVolumes?: boolean
  /** Whether nodes can be on different machines, so that such a volume belongs to one node. Default false. */
  readonly nodeLocalVolumes?: boolean
  readonly addonApis?: readonly AddonApi[]
  /** Bugs to have on purpose (mutants.ts), for tests and simulations. Default none. */
  readonly mutants?: readonly ApiServerMutant[]
}
