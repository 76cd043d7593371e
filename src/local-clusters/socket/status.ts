/** The response to GET /status. */
import type { ActorCrash, Cluster, Problem } from '../../index.js'
import type { JoinedNode } from '../../join/types.js'
import type { ContainerRecord } from '../container-record.js'

export interface ClusterStatus {
  readonly name: string
  readonly state: Cluster['state']
  readonly server: string
  readonly kubeconfig: string
  readonly dataDir: string
  /** The etcd API's endpoints and client credentials. */
  readonly etcd?: Cluster['etcd']
  /** Present if the cluster runs in a container. */
  readonly container?: ContainerRecord
  readonly publishedPorts?: Cluster['publishedPorts']
  readonly pid: number
  readonly startedAt: number
  readonly actors: { readonly running: number; readonly total: number; readonly restarts: number; readonly dormant?: number }
  readonly problems?: readonly Problem[]
  readonly crashes?: readonly ActorCrash[]
}

export async function statusOf(cluster: Cluster | JoinedNode, startedAt: number): Promise<ClusterStatus> {
  const [actors, { state, problems }] = await Promise.all([cluster.actors(), cluster.status()])
  return {
    name: cluster.name,
    state,
    server: cluster.server,
    kubeconfig: cluster.kubeconfigPath,
    dataDir: cluster.dataDir,
    ...('etcd' in cluster ? { etcd: cluster.etcd } : {}),
    ...('publishedPorts' in cluster && { publishedPorts: cluster.publishedPorts }),
    pid: process.pid,
    startedAt,
    actors: {
      running: actors.filter(({ state }) => state === 'running').length,
      total: actors.length,
      restarts: actors.reduce((sum, { restarts }) => sum + restarts, 0),
      dormant: actors.filter(({ dormant }) => dormant).length,
    },
    problems,
    crashes: cluster.crashes(),
  }
}
