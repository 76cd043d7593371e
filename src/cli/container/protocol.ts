/** What the host's process and the agent in the container exchange. Both are the same build of Troupe. */
import type { WireError } from '../../base/errors.js'
import type { ActorCrash, Cluster, ClusterOptions, Progress } from '../../library/index.js'

/** The mount point of the cluster's volume. */
export const volumePath = '/var/lib/troupe'
/** Where the host's files are copied to, before the container starts. */
export const inputPath = '/etc/troupe'
/** In `inputPath`, as JSON. */
export const requestName = 'start.json'

export interface StartRequest {
  /** Its paths are the container's. */
  readonly options: Omit<ClusterOptions, 'signal' | 'onLog'>
  /** The path of a store snapshot. */
  readonly restore: string | undefined
  readonly env: Readonly<Record<string, string>>
  /** Ports of the container's loopback that lead to the same ports of the host's. */
  readonly hostPorts: readonly number[]
}

export interface Started extends Pick<Cluster, 'servers' | 'kubeconfig' | 'runtime'> {
  /** The endpoints, and the contents of the credential files. */
  readonly etcd: Cluster['etcd']
}

/** One line of the response to POST /start, which lasts as long as the cluster. */
export type AgentEvent =
  | { readonly progress: Progress }
  | { readonly log: Parameters<NonNullable<ClusterOptions['onLog']>>[0] }
  | { readonly started: Started }
  | { readonly failed: WireError }
  | { readonly stopped: readonly ActorCrash[] }
