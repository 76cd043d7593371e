import type { ClusterApi, ClusterSummary } from '../../protocol/cluster.js'
import { apiClient } from './api.js'
import { Store } from './store.js'

export const clusterApi = apiClient<ClusterApi>('cluster')

/** The header keeps it current. */
export const summary = new Store<ClusterSummary | undefined>(undefined)
