/** Hooks through which a scenario decides what a real cluster's storage, applications and other tenants would decide. */
import type { NodeInfo } from '../../kubernetes/api/scheduling/node-info.js'
import type { Container, Pod, Volume } from '../../kubernetes/api/types/core-v1.js'
import type { StoreClient } from '../../store/client.js'

export interface Surroundings {
  /** A store to use in place of the replicas. It is required if the run takes shortcuts, because such a cluster has no replicas. */
  readonly store?: StoreClient | undefined
  /** Returns a non-empty subset of the nodes on which the pod fits. The scheduler scores only those. */
  readonly preferNodes?: (pod: Pod, feasible: readonly NodeInfo[]) => readonly NodeInfo[]
  /** Throws if the volume cannot be attached to the pod's node. The kubelet then tries again. */
  readonly attach?: (pod: Pod, volume: Volume) => void
  /** Returns why the container fails its probes, or undefined if it passes them. */
  readonly failureOf?: (pod: Pod, container: Container) => string | undefined
  /** Returns the response of the webhook at this URL, or undefined if there is none. */
  readonly respond?: (url: string, body: string) => object | undefined
}
