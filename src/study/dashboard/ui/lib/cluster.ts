import type { ClusterApi, ClusterSummary } from '../../protocol/cluster.js'
import { apiClient } from './api.js'
import { Store } from './store.js'

export const clusterApi = apiClient<ClusterApi>('cluster')

/** The header keeps it current. */
export const summary = new Store<ClusterSummary | undefined>(undefined)

/** The component that keeps requests from succeeding. */
export function unresponsive({ apiResponds, storeResponds }: ClusterSummary): 'API server' | 'Store' | undefined {
  if (!apiResponds) return 'API server'
  return storeResponds ? undefined : 'Store'
}
