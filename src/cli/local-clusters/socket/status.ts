/** The result of the socket's method process.status. */

import { messageOf } from '../../../base/errors.js'
import type { JoinedNode } from '../../../cluster/join/types.js'
import type { ActorCrash, Cluster, Problem } from '../../../library/index.js'
import type { ContainerRecord } from '../container-record.js'
import { type Exposed, exposedBy } from '../exposed.js'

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
  readonly actors: { readonly running: number; readonly total: number; readonly restarts: number; readonly dormant: number }
  readonly problems?: readonly Problem[]
  readonly crashes?: readonly ActorCrash[]
  /** Absent for a joined node, and while the API does not respond. */
  readonly exposed?: readonly Exposed[]
  /** Why the Services and Ingresses could not be listed. */
  readonly urlsError?: string
}

export async function statusOf(cluster: Cluster | JoinedNode, startedAt: number): Promise<ClusterStatus> {
  const [actors, { state, problems }, listed] = await Promise.all([
    cluster.actors(),
    cluster.status(),
    'store' in cluster
      ? listExposed(cluster).then(
          (exposed) => ({ exposed }),
          (error) => ({ urlsError: messageOf(error) }),
        )
      : {},
  ])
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
      dormant: actors.filter(({ state }) => state === 'dormant').length,
    },
    problems,
    crashes: cluster.crashes(),
    ...listed,
  }
}

/** The status of a broken cluster must not wait long for its API. */
const listTimeoutMs = 3_000

async function listExposed({ client, nodes }: Cluster): Promise<Exposed[]> {
  const all = { allNamespaces: true, signal: AbortSignal.timeout(listTimeoutMs) }
  const [services, ingresses] = await Promise.all([client.list('services', all), client.list('ingresses', all)])
  if (ingresses.length === 0 && !services.some(({ spec }) => spec?.type === 'NodePort' || spec?.type === 'LoadBalancer')) return []
  const [slices, failures, joinedNodes] = await Promise.all([
    client.list('endpointslices', all),
    client.list('events', { ...all, fieldSelector: 'reason=FailedToBindAddress' }),
    nodes.list().length > 0 ? [] : client.list('nodes', { signal: all.signal, limit: 1 }),
  ])
  return exposedBy({ services, ingresses, slices, failures, joinedNodes })
}
