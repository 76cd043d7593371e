/** Small operations on API objects that the federation controllers share. */

import { conditionIs } from '../api/meta/conditions.js'
import { semanticallyEqual } from '../api/meta/equality.js'
import { ApiError } from '../api/meta/status.js'
import type { Client } from '../client/client.js'
import type { InformerHandler } from '../client/informer.js'
import { type ApiObject, namespaces, type ResourceType } from '../client/resources.js'
import { isAlreadyExists } from '../client/status-error.js'
import type { MemberCluster } from './resources.js'

export const onAnyChange = <T extends ApiObject>(run: (object: T) => void): InformerHandler<T> => ({
  add: run,
  update: (_old, object) => run(object),
  delete: run,
})

/** Also true for an API group that is not served. */
export const isMissing = (error: unknown): error is ApiError => error instanceof ApiError && error.status.code === 404

export function ignoreNotFound(error: unknown): undefined {
  if (!isMissing(error)) throw error
}

export async function ensureNamespace(client: Client, name: string): Promise<void> {
  if (await client.get(namespaces, name).catch(ignoreNotFound)) return
  await client.create(namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } }).catch((error: unknown) => {
    if (!isAlreadyExists(error)) throw error
  })
}

/** A cluster's identity is the UID of its kube-system namespace. */
export const clusterIdOf = async (client: Client): Promise<string> => (await client.get(namespaces, 'kube-system')).metadata.uid ?? ''

export async function writeStatus<T extends ApiObject & { status?: unknown }>(
  client: Client,
  resource: ResourceType<T>,
  object: T,
  status: T['status'],
): Promise<void> {
  if (!semanticallyEqual(object.status, status)) await client.updateStatus(resource, { ...object, status }).catch(ignoreNotFound)
}

export const isReady = (cluster: MemberCluster): boolean => conditionIs(cluster.status?.conditions, 'Ready', 'True')
