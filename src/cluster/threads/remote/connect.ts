import { requireNode } from '../../../base/require-node.js'
import type { ConnectedCluster, ConnectOptions } from './types.js'

/** Returns the test API of a running cluster. Rejects with 'Forbidden' unless the kubeconfig's user is a cluster administrator. */
export async function connectCluster(options: ConnectOptions = {}): Promise<ConnectedCluster> {
  requireNode(process.versions)
  return (await import('./drivers/api-connection.js')).connect(options)
}
