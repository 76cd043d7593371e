/** Finds what is wrong with the cluster: an unresponsive API server or store, and the faults that are on. */
import type { NamedFault } from '../../../faults/components.js'
import type { StoreProtocol } from '../../../store/protocol.js'
import { actorsIn } from '../protocol/actors.js'
import type { ClusterSummary } from '../protocol/cluster.js'
import type { Backend } from './route.js'

const timeoutMs = 2_000

/**
 * A paused or partitioned API server reports that its store is down, so the store is asked directly. The second request keeps an election
 * that has just ended from counting against the API server.
 */
export async function findUnresponsive(backend: Backend): Promise<ClusterSummary['unresponsive']> {
  if (await apiServerReads(backend)) return undefined
  if (!(await storeReads(backend))) return 'Store'
  return (await apiServerReads(backend)) ? undefined : 'API server'
}

function apiServerReads({ parts }: Backend): Promise<boolean> {
  return parts.https.request({ method: 'GET', path: '/livez/etcd' }, { signal: AbortSignal.timeout(timeoutMs) }).then(
    ({ status }) => status !== 500,
    () => false,
  )
}

/** A read is linearizable, so it needs a quorum. */
function storeReads({ parts: { supervisor, context } }: Backend): Promise<boolean> {
  const replicas = actorsIn(supervisor.tree()).filter(({ role }) => role?.startsWith('store-'))
  const reads = replicas.map(({ name }) => context.actor<StoreProtocol>(name).call('range', { key: 'health' }, { timeoutMs }))
  return Promise.any(reads).then(
    () => true,
    () => false,
  )
}

export function faultsInForce({ parts }: Backend): NamedFault[] {
  const { faults, components } = parts.components.states()
  return [...faults, ...new Set(components.flatMap(({ hang }) => hang ?? []))]
}
