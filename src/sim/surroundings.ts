/** What a real cluster's storage, applications and other tenants decide. A scenario can decide it in their place. */
import type { NodeInfo } from '../api/scheduling/node-info.js'
import type { Container, Pod, Volume } from '../api/types/core-v1.js'
import type { StoreClient } from '../store/client.js'

export interface Surroundings {
  /** A cluster that takes shortcuts needs this, because it has no replicas. */
  readonly store?: StoreClient | undefined
  /** Narrows the nodes on which the pod fits to at least one, before the scheduler scores them. */
  readonly preferNodes: (pod: Pod, feasible: readonly NodeInfo[]) => readonly NodeInfo[]
  /** Throws if the volume cannot be attached to the pod's node. The kubelet then tries again. */
  readonly attach: (pod: Pod, volume: Volume) => void
  /** Why the container fails its probes, if it does. */
  readonly failureOf: (pod: Pod, container: Container) => string | undefined
}
