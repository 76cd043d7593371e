/** cluster.client: an administrator's client that takes kubectl's resource names. */

import type { ResourceType } from '../../client/resources.js'
import type { Connection } from './connection.js'
import type { ObjectOf, ObjectRef, Unstructured } from './kinds.js'
import { listAll, listAndWatch, type ObjectEvent } from './list-watch.js'
import type { NamespaceOptions, WriteOptions } from './options.js'
import { type ExecOptions, type ExecResult, exec, type LogOptions, podOf, portForward, readLog } from './pod-streams.js'
import type { PortForward } from './port-forward.js'
import { nameOf } from './resource-mapper.js'

export interface ObjectOptions extends NamespaceOptions {
  /** Such as 'status' or 'scale'. */
  readonly subresource?: string
}

export interface ListOptions extends NamespaceOptions {
  readonly allNamespaces?: boolean
  readonly labelSelector?: string
  readonly fieldSelector?: string
}

export interface PatchOptions extends ObjectOptions, WriteOptions {
  /** Default: 'json' for an array, otherwise 'merge'. */
  readonly type?: 'merge' | 'strategic' | 'json'
}

export interface DeleteOptions extends Omit<WriteOptions, 'fieldManager'> {
  readonly gracePeriodSeconds?: number
  readonly propagationPolicy?: 'Background' | 'Foreground' | 'Orphan'
  /** Rejects with 'Conflict' unless the object still has these. */
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string }
}

/** An API error rejects with a CodedError: `code` is the Status reason, such as 'NotFound', and `details` is the Status. */
export interface ClusterClient {
  get<T = never, Ref extends ObjectRef = ObjectRef>(ref: Ref, options?: ObjectOptions): Promise<ObjectOf<Ref, T>>
  /** Returns all matching objects, or the first `limit`. */
  list<T = never, Type extends string = string>(
    type: Type,
    options?: ListOptions & { readonly limit?: number },
  ): Promise<ObjectOf<Type, T>[]>
  /**
   * Yields the existing objects as ADDED, then every change, also across API server restarts. It ends when the signal is aborted or the
   * cluster stops. `timeoutMs` limits the wait for each event, and is off by default.
   */
  watch<T = never, Type extends string = string>(type: Type, options?: ListOptions): AsyncIterable<ObjectEvent<ObjectOf<Type, T>>>
  create<T = Unstructured>(object: object, options?: WriteOptions): Promise<T>
  update<T extends Exclude<ObjectRef, string>>(object: T, options?: ObjectOptions & WriteOptions): Promise<T>
  patch<T = never, Ref extends ObjectRef = ObjectRef>(ref: Ref, patch: object, options?: PatchOptions): Promise<ObjectOf<Ref, T>>
  /** Requests deletion, without waiting for finalizers. */
  delete(ref: ObjectRef, options?: DeleteOptions): Promise<void>
  /** `ref` is a pod, or a workload or Service from which one pod is chosen. The same holds for exec() and portForward(). */
  logs(ref: ObjectRef, options?: LogOptions): Promise<string>
  /** Resolves with any exit code. Rejects with 'ExecFailed' if the command cannot start. */
  exec(ref: ObjectRef, command: readonly string[], options?: ExecOptions): Promise<ExecResult>
  /** Listens on `localPort`, by default a free one. `port` is a number or a port name. */
  portForward(ref: ObjectRef, port: number | string, options?: NamespaceOptions & { readonly localPort?: number }): Promise<PortForward>
}

interface Scope {
  readonly namespace: string
  readonly signal: AbortSignal
}

export function createClusterClient(connection: Connection): ClusterClient {
  const { client, mapper } = connection
  /** The result has the type that the caller's reference or type argument claims. */
  const request = <T>(
    verb: string,
    ref: ObjectRef,
    options: NamespaceOptions,
    send: (resource: ResourceType, name: string, scope: Scope) => Promise<unknown>,
  ) =>
    connection.call(`${verb} ${nameOf(ref)}`, options, async (signal) => {
      const { resource, name, namespace } = await mapper.target(ref, options.namespace, signal)
      return (await send(resource, name, { ...options, namespace, signal })) as T
    })
  const withObject = <T>(
    verb: string,
    ref: ObjectRef,
    options: NamespaceOptions,
    use: (object: Unstructured, signal: AbortSignal) => Promise<T>,
  ) =>
    request<T>(verb, typeof ref === 'string' && !ref.includes('/') ? `pod/${ref}` : ref, options, async (resource, name, scope) =>
      use(await client.get(resource, name, scope), scope.signal),
    )
  return {
    get: (ref, options = {}) => request('get', ref, options, client.get),
    list: <T>(type: string, options: ListOptions & { readonly limit?: number } = {}) =>
      connection.call(`list ${type}`, options, async (signal) => {
        const resource = await mapper.byName(type, signal)
        return (await listAll(connection, resource, selectionOf(resource, options, signal), options.limit)).items as T[]
      }),
    watch: (type, options = {}) => watch(connection, type, options),
    create: <T>(object: object, options: WriteOptions = {}) =>
      connection.call(
        `create ${nameOf(object as Unstructured)}`,
        options,
        (signal) => create(connection, object as Unstructured, options, signal) as Promise<T>,
      ),
    update: (object, options = {}) => request('update', object, options, (resource, _, scope) => client.update(resource, object, scope)),
    patch: (ref, patch, options = {}) =>
      request('patch', ref, options, (resource, name, scope) =>
        client.patch(resource, name, options.type ?? (Array.isArray(patch) ? 'json' : 'merge'), patch, scope),
      ),
    delete: async (ref, options = {}) =>
      void (await request('delete', ref, options, (resource, name, scope) =>
        client.delete(resource, name, { ...scope, propagationPolicy: options.propagationPolicy ?? 'Background' }),
      )),
    logs: (ref, options = {}) =>
      withObject('read the log of', ref, options, async (object, signal) =>
        readLog(connection, await podOf(connection, object, signal), options, signal),
      ),
    exec: (ref, command, options = {}) =>
      withObject('exec in', ref, options, async (object, signal) =>
        exec(connection, await podOf(connection, object, signal), command, options, signal),
      ),
    portForward: (ref, port, options = {}) =>
      withObject('forward a port to', ref, options, (object, signal) =>
        portForward(connection, object, port, Number(options.localPort ?? 0), signal),
      ),
  }
}

export async function create(
  { client, mapper }: Connection,
  object: Unstructured,
  { dryRun = false, fieldManager = '', ...options }: WriteOptions,
  signal: AbortSignal,
): Promise<Unstructured> {
  const namespace = object.metadata?.namespace || options.namespace || 'default'
  return client.create(await mapper.byKind(object, signal), object, { namespace, dryRun, fieldManager, signal })
}

function selectionOf({ namespaced }: ResourceType, options: ListOptions, signal: AbortSignal) {
  const { namespace = 'default', allNamespaces, labelSelector = '', fieldSelector = '' } = options
  return { namespace: namespaced && !allNamespaces ? namespace : '', labelSelector, fieldSelector, signal }
}

async function* watch<T>(connection: Connection, type: string, options: ListOptions): AsyncGenerator<ObjectEvent<T>> {
  const action = `watch ${type}`
  const resource = await connection.call(action, options, (signal) => connection.mapper.byName(type, signal))
  const ended = new AbortController()
  const events = listAndWatch(connection, resource, selectionOf(resource, options, ended.signal))
  try {
    for (;;) {
      const { value } = await connection.call(action, { ...options, timeoutMs: options.timeoutMs ?? Number.POSITIVE_INFINITY }, () =>
        events.next(),
      )
      if (value !== 'SYNCED') yield value as ObjectEvent<T>
    }
  } catch (error) {
    if (!options.signal?.aborted && !connection.stopping.aborted) throw error
  } finally {
    ended.abort()
  }
}
