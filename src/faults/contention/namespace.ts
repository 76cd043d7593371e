/** The temporary namespace in which the clients compete. */
import { sleep } from '../../base/clock.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { Client } from '../../kubernetes/client/client.js'
import { configMaps, namespaces, persistentVolumes, pods, serviceAccounts } from '../../kubernetes/client/resources.js'
import { ignoreNotFound } from '../../kubernetes/client/status-error.js'
import { workloadLabel } from '../vocabulary.js'
import type { Arena } from './arena.js'
import { serviceAccountName } from './kinds.js'
import { removeAll } from './requests.js'

const retryMs = 100

/** Resolves with the namespace's name. If a step fails after the namespace was created, it tries to delete the namespace. */
export async function createNamespace(client: Client): Promise<string> {
  // The pods never run, so the label exempts them from a stricter default Pod Security level.
  const labels = { 'pod-security.kubernetes.io/enforce': 'baseline' }
  const { metadata } = await client.create(namespaces, {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { generateName: 'troupe-chaos-', labels },
  })
  const namespace = metadata.name
  try {
    await client.create(serviceAccounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: serviceAccountName, namespace } })
    return namespace
  } catch (error) {
    await client.delete(namespaces, namespace).catch(() => {
      throw new CodedError('Unavailable', `${messageOf(error)}. Their namespace ${namespace} was left behind`, { cause: error })
    })
    throw error
  }
}

/** Resolves when the namespace is gone, and its volumes are deleted. Rejects with the last error after `timeoutMs`. */
export async function removeNamespace({ clock, namespace, connect }: Arena, timeoutMs: number): Promise<void> {
  for (const end = clock.monotonic() + timeoutMs; ; await sleep(clock, retryMs)) {
    try {
      return await tryToRemove(connect(), namespace, { timeoutMs })
    } catch (error) {
      if (clock.monotonic() >= end) throw error
    }
  }
}

async function tryToRemove(client: Client, namespace: string, options: { readonly timeoutMs: number }): Promise<void> {
  const found = await client.get(namespaces, namespace, options).catch(ignoreNotFound)
  if (found && !found.metadata.deletionTimestamp) await client.delete(namespaces, namespace, options)
  const own = { ...options, labelSelector: workloadLabel }
  for (const { metadata } of (await client.list(persistentVolumes, own)).items)
    if (metadata.name.startsWith(`${namespace}-`)) await client.delete(persistentVolumes, metadata.name, options).catch(ignoreNotFound)
  if (!found) return
  // Objects of these kinds can have the clients' finalizers, which would block the namespace's deletion.
  for (const resource of [configMaps, pods]) await removeAll(client, resource, { ...own, namespace })
  throw new CodedError('Unavailable', 'it is still terminating')
}
