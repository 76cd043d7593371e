/** Sends an operation of the API model as a Kubernetes request, and reduces the response to what the model predicts. */

import { sleep } from '../../base/clock.js'
import { type Client, type ListOptions, type ListResult, retryOption } from '../../kubernetes/client/client.js'
import type { ApiObject, ResourceType } from '../../kubernetes/client/resources.js'
import { ignoreNotFound } from '../../kubernetes/client/status-error.js'
import type { ApiInput, ApiOutput, ObjectView } from '../verdicts/invariants/models/api-operations.js'
import { workloadLabel } from '../vocabulary.js'
import type { Arena, RoundScope } from './arena.js'

/** Longer than a failover of the store, because the responses that follow one are the most likely to be wrong. */
export const requestTimeoutMs = 15_000

/** The prefix of the clients' finalizers. Finalizers without it belong to controllers, and are hidden from the model. */
const finalizerPrefix = 'contention.troupe.dev/'
const qualified = (finalizers: readonly string[]): string[] => finalizers.map((name) => finalizerPrefix + name)

export const nameOf = ({ id }: RoundScope, name: string): string => `${id}-${name}`
export const selectorOf = ({ id }: RoundScope): string => `${workloadLabel}=${id}`

export function manifestOf(scope: RoundScope, resource: ResourceType, name: string, fields: object, metadata: object = {}): ApiObject {
  const { group, version, kind } = resource
  return {
    apiVersion: group ? `${group}/${version}` : version,
    kind,
    metadata: { name: nameOf(scope, name), labels: { [workloadLabel]: scope.id }, ...metadata },
    ...fields,
  }
}

/** Sends one operation. If the request fails, it rejects with the API client's error. `onRetry` gets each code that a retry hides. */
export async function send(arena: Arena, scope: RoundScope, input: ApiInput, onRetry?: (code: number) => void): Promise<ApiOutput> {
  const { kind } = scope
  // Each request gets its own signal, because Node warns if one signal has many listeners.
  const options = { ...scope.options, signal: AbortSignal.any([scope.options.signal]), [retryOption]: onRetry }
  const { resource } = kind
  const shown = (...objects: ApiObject[]): ApiOutput => ({ type: 'objects', objects: objects.map((object) => viewOf(scope, object)) })
  if (input.type === 'list')
    return shown(...(await listPages(arena, resource, { ...options, labelSelector: selectorOf(scope), limit: input.limit })).items)
  const client = arena.connect()
  const name = nameOf(scope, input.name)
  const preconditions = { ...(input.ifVersion && { resourceVersion: String(input.ifVersion) }), ...(input.ifUid && { uid: input.ifUid }) }
  const object = (value: string, metadata?: object): ApiObject =>
    manifestOf(scope, resource, input.name, kind.fieldsOf(value, scope.id), metadata)
  const post = async (subresource: string, body: { apiVersion: string; kind: string; target?: object }): Promise<ApiOutput> => {
    await client.create(resource, { ...body, metadata: { name } }, { ...options, name, subresource })
    return { type: 'done' }
  }
  switch (input.type) {
    case 'get':
      return shown(await client.get(resource, name, options))
    case 'create':
      return shown(await client.create(resource, object(input.value, { finalizers: qualified(input.finalizers ?? []) }), options))
    case 'update':
      return shown(await client.update(resource, object(input.value, preconditions), options))
    case 'append':
      return shown(await client.patch(resource, name, 'json', [{ op: 'add', path: kind.appendPath, value: input.value }], options))
    case 'apply':
      return shown(await client.apply(resource, object(input.value), { ...options, fieldManager: input.manager, force: input.force }))
    case 'finalize': {
      const finalizers = input.finalizers.length > 0 ? qualified(input.finalizers) : null
      return shown(await client.patch(resource, name, 'merge', { metadata: { ...preconditions, finalizers } }, options))
    }
    case 'bind':
      return post('binding', { apiVersion: 'v1', kind: 'Binding', target: { kind: 'Node', name: input.value } })
    case 'evict':
      return post('eviction', { apiVersion: 'policy/v1', kind: 'Eviction' })
    case 'delete':
      await client.delete(resource, name, { ...options, preconditions })
      return { type: 'done' }
  }
}

/** Reads all pages of a list, and returns them with the first page's resourceVersion. It pauses between pages so that writes can occur. */
export async function listPages(
  { clock, connect, pauseMs }: Arena,
  resource: ResourceType,
  options: ListOptions,
): Promise<ListResult<ApiObject>> {
  let list = await connect().list(resource, options)
  while (list.continue) {
    await sleep(clock, pauseMs / 2, options.signal)
    const page = await connect().list(resource, { ...options, continue: list.continue })
    list = { ...list, items: [...list.items, ...page.items], continue: page.continue }
  }
  return list
}

function viewOf(scope: RoundScope, object: ApiObject): ObjectView {
  const { name, uid, resourceVersion, finalizers = [], deletionTimestamp } = object.metadata
  return {
    name: name.slice(nameOf(scope, '').length),
    uid,
    version: Number(resourceVersion),
    value: scope.kind.readValue(object),
    finalizers: finalizers.filter((one) => one.startsWith(finalizerPrefix)).map((one) => one.slice(finalizerPrefix.length)),
    isDeleting: Boolean(deletionTimestamp) && !scope.kind.mayBeCollected,
  }
}

/** Deletes the matching objects, and then removes the clients' finalizers from them. */
export async function removeAll(client: Client, resource: ResourceType, given: ListOptions): Promise<void> {
  const options = resource.namespaced ? given : { ...given, namespace: '' }
  await client.deleteCollection(resource, options)
  for (const { metadata } of (await client.list(resource, options)).items)
    if (metadata.finalizers?.some((one) => one.startsWith(finalizerPrefix)))
      await client.patch(resource, metadata.name, 'merge', { metadata: { finalizers: null } }, options).catch(ignoreNotFound)
}
