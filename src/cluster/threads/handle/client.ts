/** cluster.client: an administrator's client that takes kubectl's resource names. */

import { apiVersionOf } from '../../../kubernetes/api/meta/object.js'
import type { ResourceType } from '../../../kubernetes/client/resources.js'
import type { Connection } from './connection.js'
import type { AnyRef, ObjectModel, ObjectOf, ObjectRef, ResponseOf, Stored, Unstructured } from './kinds.js'
import { listAll, listAndWatch, type ObjectEvent } from './list-watch.js'
import { withApiNames } from './models.js'
import type { CallOptions, NamespaceOptions, WriteOptions } from './options.js'
import { type ExecOptions, type ExecResult, exec, type LogOptions, podOf, podRef, portForward, readLog } from './pod-streams.js'
import type { PortForward } from './port-forward.js'
import { type RawOptions, rawRequest } from './raw-request.js'
import { type ApiResource, nameOf } from './resource-mapper.js'

export interface ObjectOptions<Subresource extends string = string> extends NamespaceOptions {
  /** Such as 'status' or 'scale'. */
  readonly subresource?: Subresource
}

export interface ListOptions extends NamespaceOptions {
  /** Includes the objects of every namespace. */
  readonly allNamespaces?: boolean
  /** Selects objects by label, such as 'app=web'. */
  readonly labelSelector?: string
  /** Selects objects by field, such as 'spec.nodeName=node-1'. */
  readonly fieldSelector?: string
}

export interface PatchOptions<Subresource extends string = string> extends ObjectOptions<Subresource>, WriteOptions {
  /** Default: 'json' for an array, otherwise 'merge'. */
  readonly type?: 'merge' | 'strategic' | 'json'
}

export interface DeleteOptions extends Omit<WriteOptions, 'fieldManager'> {
  /** The time that a pod gets to stop. Default: the pod's own grace period. */
  readonly gracePeriodSeconds?: number
  /** Whether dependents are deleted after the object, deleted before it, or kept. */
  readonly propagationPolicy?: 'Background' | 'Foreground' | 'Orphan'
  /** Rejects with 'Conflict' unless the object still has these. */
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string }
}

/** The response of /version. */
export interface VersionInfo {
  /** The major version of Kubernetes: '1'. */
  readonly major: string
  /** The minor version, such as '36'. */
  readonly minor: string
  /** Such as 'v1.36.0'. */
  readonly gitVersion: string
  /** The operating system and architecture, such as 'linux/amd64'. */
  readonly platform: string
}

/**
 * An API error rejects with a CodedError: `code` is the Status reason, such as 'NotFound', and `details` is the Status. A write with an
 * unknown field is refused, except through raw(). Each warning of the API is emitted once, as the process warning `TROUPE_API_WARNING`.
 */
export interface ClusterClient {
  /** Reads one object, and rejects if it does not exist. */
  get<T = never, Ref extends AnyRef = AnyRef, Subresource extends string = string>(
    ref: Ref,
    options?: ObjectOptions<Subresource>,
  ): Promise<ResponseOf<Ref, T, Subresource>>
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
  /** Creates an object. The result has the type argument's type, or else the object's. */
  create<T = never, Given extends object = object>(object: Given, options?: WriteOptions): Promise<Stored<Given, T>>
  /** Replaces an object. It fails with a conflict if the object's resourceVersion is out of date. */
  update<T extends Exclude<ObjectRef, string>>(object: T, options?: ObjectOptions & WriteOptions): Promise<T>
  update<T extends ObjectModel>(object: T, options?: ObjectOptions & WriteOptions): Promise<Stored<T>>
  /** Patches an object, and returns the result. */
  patch<T = never, Ref extends AnyRef = AnyRef, Subresource extends string = string>(
    ref: Ref,
    patch: object,
    options?: PatchOptions<Subresource>,
  ): Promise<ResponseOf<Ref, T, Subresource>>
  /** Requests deletion, without waiting for finalizers. */
  delete(ref: AnyRef, options?: DeleteOptions): Promise<void>
  /** Returns up to 64 MiB. As for exec() and portForward(), `ref` is a pod, or a workload or Service from which one is chosen. */
  logs(ref: AnyRef, options?: LogOptions): Promise<string>
  /** Resolves with any exit code. Like portForward(), it bypasses admission and audit. Rejects with 'ExecFailed'. */
  exec(ref: AnyRef, command: readonly string[], options?: ExecOptions): Promise<ExecResult>
  /** Listens on `localPort`, by default a free one. `port` is a number or a port name. */
  portForward(ref: AnyRef, port: number | string, options?: NamespaceOptions & { readonly localPort?: number }): Promise<PortForward>
  /** Like `kubectl api-resources`: each resource that the server has now, in its preferred version. */
  apiResources(options?: CallOptions): Promise<ApiResource[]>
  /** Like `kubectl api-versions`: 'apps/v1' and so on, sorted. */
  apiVersions(options?: CallOptions): Promise<string[]>
  /** Returns the API server's version. */
  version(options?: CallOptions): Promise<VersionInfo>
  /** Like `kubectl get --raw`, for any method. Returns parsed JSON or text, as the type argument's type. A watch or a followed log is refused. */
  raw<T = unknown>(path: string, options?: RawOptions): Promise<T>
}

interface Scope {
  readonly namespace: string
  readonly signal: AbortSignal
}

export function createClusterClient(connection: Connection): ClusterClient {
  const { mapper } = connection
  /** The result has the type that the caller's reference or type argument claims. */
  const request = <T>(
    verb: string,
    ref: AnyRef,
    options: NamespaceOptions,
    send: (resource: ResourceType, name: string, scope: Scope) => Promise<unknown>,
  ) =>
    connection.call(`${verb} ${nameOf(ref)}`, options, async (signal) => {
      const { resource, name, namespace } = await mapper.target(ref, options.namespace, signal)
      return (await send(resource, name, { ...options, namespace, signal })) as T
    })
  const withObject = <T>(
    verb: string,
    ref: AnyRef,
    options: NamespaceOptions,
    use: (object: Unstructured, signal: AbortSignal) => Promise<T>,
  ) =>
    request<T>(verb, podRef(ref), options, async (resource, name, scope) =>
      use(await connection.client.get(resource, name, scope), scope.signal),
    )
  const raw = <T>(path: string, options: RawOptions = {}) =>
    connection.call(
      `${options.method ?? 'GET'} ${path}`,
      options,
      (signal) => connection.clientFor(options).raw(rawRequest(path, options), { signal }) as Promise<T>,
    )
  return {
    get: (ref, options = {}) => request('get', ref, options, connection.clientFor(options).get),
    list: <T>(type: string, options: ListOptions & { readonly limit?: number } = {}) =>
      connection.call(`list ${type}`, options, async (signal) => {
        const resource = await mapper.byName(type, signal)
        return (await listAll({ client: connection.clientFor(options) }, resource, selectionOf(resource, options, signal), options.limit))
          .items as T[]
      }),
    watch: (type, options = {}) => watch(connection, type, options),
    create: <T>(object: object, options: WriteOptions = {}) =>
      connection.call(
        `create ${nameOf(object as Unstructured)}`,
        options,
        (signal) => create(connection, object as Unstructured, options, signal) as Promise<T>,
      ),
    update: <T>(object: ObjectModel, options: ObjectOptions & WriteOptions = {}) =>
      request<T>('update', object, options, (resource, _, scope) =>
        connection.clientFor(options).update(resource, bodyOf(resource, object), scope),
      ),
    patch: (ref, patch, options = {}) =>
      request('patch', ref, options, (resource, name, scope) =>
        connection.clientFor(options).patch(resource, name, options.type ?? (Array.isArray(patch) ? 'json' : 'merge'), patch, scope),
      ),
    delete: async (ref, options = {}) =>
      void (await request('delete', ref, options, (resource, name, scope) =>
        connection.clientFor(options).delete(resource, name, { ...scope, propagationPolicy: options.propagationPolicy ?? 'Background' }),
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
    apiResources: (options = {}) => connection.call('list the API resources', options, (signal) => mapper.resources(signal)),
    apiVersions: (options = {}) => connection.call('list the API versions', options, (signal) => mapper.groupVersions(signal)),
    version: (options) => raw('/version', options),
    raw,
  }
}

export async function create(
  connection: Connection,
  object: Unstructured,
  { dryRun = false, fieldManager = '', ...options }: WriteOptions,
  signal: AbortSignal,
): Promise<Unstructured> {
  const namespace = object.metadata?.namespace || options.namespace || 'default'
  const resource = await connection.mapper.byKind(object, signal)
  return connection.clientFor(options).create(resource, bodyOf(resource, object), { namespace, dryRun, fieldManager, signal })
}

const bodyOf = (resource: ResourceType, object: ObjectModel): Unstructured =>
  withApiNames({ ...object, apiVersion: apiVersionOf(resource), kind: resource.kind } as Unstructured)

function selectionOf({ namespaced }: ResourceType, options: ListOptions, signal: AbortSignal) {
  const { namespace = 'default', allNamespaces, labelSelector = '', fieldSelector = '' } = options
  return { namespace: namespaced && !allNamespaces ? namespace : '', labelSelector, fieldSelector, signal }
}

async function* watch<T>(connection: Connection, type: string, options: ListOptions): AsyncGenerator<ObjectEvent<T>> {
  const action = `watch ${type}`
  const resource = await connection.call(action, options, (signal) => connection.mapper.byName(type, signal))
  const ended = new AbortController()
  const events = listAndWatch(
    { client: connection.clientFor(options), clock: connection.clock },
    resource,
    selectionOf(resource, options, ended.signal),
  )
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
