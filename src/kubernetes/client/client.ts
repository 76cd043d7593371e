/**
 * A typed Kubernetes API client that sends JSON over a Transport. Integers that a double cannot hold exactly are bigints. An error response
 * is thrown as an ApiError. If there is no response, the Transport's CodedError is thrown.
 */

import { readAll } from '../../base/bytes.js'
import { asWork, type Clock, sleep } from '../../base/clock.js'
import { retryAfterMs } from '../../base/retry-after.js'
import { exactJson, parseExact } from '../api/codec/exact-json.js'
import { interestHeader, omitManagedFieldsHeader } from '../api/meta/headers.js'
import type { Interest } from '../api/meta/interest.js'
import { ApiError, type Status } from '../api/meta/status.js'
import type { Cause } from '../why/explanation.js'
import { type ApiObject, pathOf, type ResourceType } from './resources.js'
import { apiErrorOf, unexpectedResponse } from './status-error.js'
import type { ApiRequest, ApiResponse, Transport } from './transport.js'
import { warningsIn } from './warnings.js'
import { decodeWatch, type WatchEvent } from './watch-stream.js'

/** The key under which causes.ts adds a write's cause to its options. */
export const causeOption = Symbol('cause')
/** The key under which a reflector adds its interest to the options of a list or watch. */
export const interestOption = Symbol('interest')
/** The key of a function that is called with the status code of each response that the client hides by retrying. */
export const retryOption = Symbol('retry')

export interface CallOptions {
  /** Aborting it cancels the call. */
  readonly signal?: AbortSignal
  /** The time limit of the request, in milliseconds. */
  readonly timeoutMs?: number
}

interface ObjectOptions extends CallOptions {
  /** Empty or absent for a cluster-scoped object. */
  readonly namespace?: string
  /** 'status', 'scale', 'finalize', ... */
  readonly subresource?: string
}

export interface WriteOptions extends ObjectOptions {
  /** Default: the server derives it from the User-Agent. */
  readonly fieldManager?: string
  /** Validates the request without storing anything. */
  readonly dryRun?: boolean
}

export interface ListOptions extends CallOptions {
  /** The namespace to list. Default: all namespaces. */
  readonly namespace?: string
  /** Selects objects by label, such as 'app=web'. */
  readonly labelSelector?: string
  /** Selects objects by field, such as 'spec.nodeName=node-1'. */
  readonly fieldSelector?: string
  /** Default: a linearizable read of the latest state. */
  readonly resourceVersion?: string
  /** Whether the list must be at exactly `resourceVersion`, or may be newer. */
  readonly resourceVersionMatch?: 'Exact' | 'NotOlderThan'
  /** The most objects in one page. */
  readonly limit?: number
  /** The previous page's `continue` token. */
  readonly continue?: string
  /** Request PartialObjectMetadata: only apiVersion, kind and metadata. */
  readonly metadataOnly?: boolean
}

interface WatchOptions extends Omit<ListOptions, 'limit' | 'continue' | 'resourceVersionMatch'> {
  /** Asks for BOOKMARK events, which only report the current resourceVersion. */
  readonly allowWatchBookmarks?: boolean
  /** Lets the server leave managedFields out of events. */
  readonly omitManagedFields?: boolean
  /** The server ends the watch after this time. */
  readonly timeoutSeconds?: number
}

export interface DeleteOptions extends ObjectOptions {
  /** The time that a pod gets to stop. Default: the pod's own grace period. */
  readonly gracePeriodSeconds?: number
  /** Whether dependents are deleted after the object, deleted before it, or kept. */
  readonly propagationPolicy?: 'Background' | 'Foreground' | 'Orphan'
  /** The request fails with a conflict unless the object still has these. */
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string }
  /** Validates the request without storing anything. */
  readonly dryRun?: boolean
}

interface DeleteCollectionOptions extends DeleteOptions {
  /** Selects objects by label, such as 'app=web'. */
  readonly labelSelector?: string
  /** Selects objects by field, such as 'spec.nodeName=node-1'. */
  readonly fieldSelector?: string
}

type PatchType = 'merge' | 'strategic' | 'json' | 'apply'

export interface ListResult<T> {
  /** The objects of this page. */
  readonly items: T[]
  /** The version of the list, from which a watch can start. */
  readonly resourceVersion: string
  /** The token for the next page, if there is one. */
  readonly continue: string
}

export interface Client {
  /** Reads one object, and rejects if it does not exist. */
  get<T extends ApiObject>(
    resource: ResourceType<T>,
    name: string,
    options?: ObjectOptions & { readonly metadataOnly?: boolean },
  ): Promise<T>
  /** Lists the matching objects, or one page of them with `limit`. */
  list<T extends ApiObject>(resource: ResourceType<T>, options?: ListOptions): Promise<ListResult<T>>
  /** Opens a watch, and resolves when the server has accepted it. The iterable throws the errors of decodeWatch. */
  watch<T extends ApiObject>(resource: ResourceType<T>, options?: WatchOptions): Promise<AsyncIterable<WatchEvent<T>>>
  /** Creates `object` in options.namespace, or else in its own. To post to a subresource, name its object in options.name. */
  create<T extends ApiObject>(
    resource: ResourceType<T>,
    object: T | Creatable<T>,
    options?: WriteOptions & { readonly name?: string },
  ): Promise<T>
  /** Replaces an object. It fails with a conflict if the object's resourceVersion is out of date. */
  update<T extends ApiObject>(resource: ResourceType<T>, object: T, options?: WriteOptions): Promise<T>
  /** Replaces an object's status, through the `status` subresource. */
  updateStatus<T extends ApiObject>(resource: ResourceType<T>, object: T, options?: WriteOptions): Promise<T>
  /** Patches an object, and returns the result. */
  patch<T extends ApiObject>(
    resource: ResourceType<T>,
    name: string,
    type: PatchType,
    patch: unknown,
    options?: WriteOptions & { readonly force?: boolean },
  ): Promise<T>
  /** Server-side apply. */
  apply<T extends ApiObject>(
    resource: ResourceType<T>,
    object: T | Creatable<T>,
    options: WriteOptions & { readonly fieldManager: string; readonly force?: boolean },
  ): Promise<T>
  /** Returns the object if it still exists because of finalizers or a grace period. Otherwise returns its final state or a Status. */
  delete<T extends ApiObject>(resource: ResourceType<T>, name: string, options?: DeleteOptions): Promise<T | Status>
  /** Deletes all objects that match the selectors. */
  deleteCollection(resource: ResourceType, options?: DeleteCollectionOptions): Promise<void>
  /** Requests any path, such as discovery, health or metrics. A JSON response is decoded, and any other is returned as text. */
  raw(request: ApiRequest, options?: CallOptions): Promise<unknown>
}

/** An object to create. Its name may be omitted in favour of generateName. */
type Creatable<T extends ApiObject> = Omit<T, 'metadata'> & { metadata: Omit<T['metadata'], 'name'> & { name?: string } }

const patchTypes: Readonly<Record<PatchType, string>> = {
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  json: 'application/json-patch+json',
  apply: 'application/apply-patch+yaml',
}
const metadataOnlyAccept = {
  object: 'application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json',
  list: 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json',
}
/** The maximum number of retries after a Retry-After response, as in client-go's rest/request.go. */
const retriesMax = 10

const encoder = new TextEncoder()
const decoder = new TextDecoder()

export interface ClientConfig {
  readonly transport: Transport
  readonly clock: Clock
  /** The component's name. The server uses it as the default field manager. */
  readonly userAgent: string
  /** The field manager of writes that name none, if it is not the user agent. */
  readonly fieldManager?: string | undefined
  /** 'Strict' makes the server refuse a write with an unknown or repeated field. By default it drops the field with a warning. */
  readonly fieldValidation?: 'Strict'
  /** Receives each warning of each response. */
  readonly onWarning?: (text: string) => void
}

/**
 * Servers send a bookmark every minute. A watch that misses one is ended, so that its reader resumes it on another connection. This detects
 * what TCP keep-alive cannot: a dead server behind a live proxy or load balancer.
 */
const bookmarkSilenceMsMax = 70_000

export function createClient(config: ClientConfig): Client {
  const requester = createRequester(config)
  const { send, json } = requester
  const writeQuery = ({ fieldManager = config.fieldManager, dryRun }: WriteOptions): Record<string, string> => ({
    ...(fieldManager ? { fieldManager } : {}),
    ...(dryRun ? { dryRun: 'All' } : {}),
    ...(config.fieldValidation ? { fieldValidation: config.fieldValidation } : {}),
  })
  return {
    get: (resource, name, options = {}) =>
      json(
        'GET',
        pathOf(resource, options.namespace, name, options.subresource),
        options,
        undefined,
        options.metadataOnly ? { accept: metadataOnlyAccept.object } : {},
      ),
    list: (resource, options = {}) => listObjects(requester, resource, options),
    watch: (resource, options = {}) => watchObjects(requester, resource, options),
    create: (resource, object, options = {}) =>
      json(
        'POST',
        withQuery(pathOf(resource, namespaceOf(resource, object, options), options.name, options.subresource), writeQuery(options)),
        options,
        object,
      ),
    update: (resource, object, options = {}) =>
      json(
        'PUT',
        withQuery(pathOf(resource, namespaceOf(resource, object, options), object.metadata.name, options.subresource), writeQuery(options)),
        options,
        object,
      ),
    updateStatus: (resource, object, options = {}) =>
      json(
        'PUT',
        withQuery(pathOf(resource, namespaceOf(resource, object, options), object.metadata.name, 'status'), writeQuery(options)),
        options,
        object,
      ),
    patch: (resource, name, type, patch, options = {}) =>
      json(
        'PATCH',
        withQuery(pathOf(resource, options.namespace, name, options.subresource), {
          ...writeQuery(options),
          ...(options.force ? { force: 'true' } : {}),
        }),
        options,
        patch,
        { 'content-type': patchTypes[type] },
      ),
    apply: (resource, object, options) =>
      json(
        'PATCH',
        withQuery(pathOf(resource, namespaceOf(resource, object, options), object.metadata.name, options.subresource), {
          ...writeQuery(options),
          ...(options.force ? { force: 'true' } : {}),
        }),
        options,
        object,
        { 'content-type': patchTypes.apply },
      ),
    delete: (resource, name, options = {}) =>
      json('DELETE', pathOf(resource, options.namespace, name, options.subresource), options, deleteBody(options)),
    async deleteCollection(resource, options = {}) {
      await json('DELETE', withQuery(pathOf(resource, options.namespace), listQuery(options)), options, deleteBody(options))
    },
    raw: async (request, options = {}) => decodeResponse(await send(request, options)),
  }
}

async function listObjects<T extends ApiObject>(
  { json }: Requester,
  resource: ResourceType<T>,
  options: ListOptions,
): Promise<ListResult<T>> {
  const path = withQuery(pathOf(resource, options.namespace), listQuery(options))
  const list = await json<{ metadata?: { resourceVersion?: string; continue?: string }; items?: T[] | null }>(
    'GET',
    path,
    options,
    undefined,
    { ...(options.metadataOnly && { accept: metadataOnlyAccept.list }), ...interestHeaders(options) },
  )
  const apiVersion = resource.group === '' ? resource.version : `${resource.group}/${resource.version}`
  for (const item of list.items ?? []) {
    item.apiVersion ??= apiVersion
    item.kind ??= resource.kind
  }
  return { items: list.items ?? [], resourceVersion: list.metadata?.resourceVersion ?? '', continue: list.metadata?.continue ?? '' }
}

async function watchObjects<T extends ApiObject>(
  { open }: Requester,
  resource: ResourceType<T>,
  options: WatchOptions,
): Promise<AsyncIterable<WatchEvent<T>>> {
  const query = {
    ...listQuery(options),
    watch: 'true',
    ...(options.allowWatchBookmarks ? { allowWatchBookmarks: 'true' } : {}),
    ...(options.timeoutSeconds === undefined ? {} : { timeoutSeconds: String(options.timeoutSeconds) }),
  }
  const accept = options.metadataOnly ? { accept: metadataOnlyAccept.object } : {}
  const omit = options.omitManagedFields ? { [omitManagedFieldsHeader]: 'true' } : {}
  const response = await open(
    {
      method: 'GET',
      path: withQuery(pathOf(resource, options.namespace), query),
      headers: { ...accept, ...omit, ...interestHeaders(options) },
    },
    { ...(options.signal && { signal: options.signal }), ...(options.allowWatchBookmarks && { silenceMsMax: bookmarkSilenceMsMax }) },
  )
  if (response.status !== 200) throw decodeError(response.status, await readAll(response.chunks))
  return decodeWatch<T>(response.chunks)
}

function interestHeaders({ [interestOption]: interest }: CallOptions & { readonly [interestOption]?: Interest }): Record<string, string> {
  return interest ? { [interestHeader]: JSON.stringify(interest) } : {}
}

/** A Transport with the client's default headers and retries. */
interface Requester {
  /** Sends a request, and retries after a Retry-After response, which means that the server did not complete it. */
  send(request: ApiRequest, options?: CallOptions): Promise<ApiResponse>
  /** Sends `body` as JSON, with `more` headers, and decodes the response. */
  json<R>(method: string, path: string, options: CallOptions, body?: unknown, more?: Record<string, string>): Promise<R>
  open: Transport['open']
}

function createRequester({ transport, clock, userAgent, onWarning }: ClientConfig): Requester {
  const headers = { accept: 'application/json', 'user-agent': userAgent }

  function withWarningsReported<R extends Pick<ApiResponse, 'headers'>>(response: R): R {
    if (onWarning) for (const text of warningsIn(response.headers)) onWarning(text)
    return response
  }
  async function send(request: ApiRequest, options: CallOptions = {}): Promise<ApiResponse> {
    const { cause: _given, ...sent } = { ...request, headers: { ...headers, ...request.headers } }
    const { [causeOption]: cause, [retryOption]: onRetry } = options as { [causeOption]?: Cause; [retryOption]?: (code: number) => void }
    for (let retries = 0; ; retries++) {
      const response = await transport.request(cause ? { ...sent, cause } : sent, callOptions(options))
      const wait = response.status === 429 || response.status >= 500 ? retryAfterMs(response.headers, clock.now()) : undefined
      if (wait === undefined || retries === retriesMax) return withWarningsReported(response)
      onRetry?.(response.status)
      await sleep(clock, wait, options.signal, asWork(`retrying ${request.method} ${request.path}`))
    }
  }
  async function json<R>(
    method: string,
    path: string,
    options: CallOptions,
    body?: unknown,
    more: Record<string, string> = {},
  ): Promise<R> {
    const request: ApiRequest = { method, path, headers: body === undefined ? more : { 'content-type': 'application/json', ...more } }
    return decodeResponse(await send(body === undefined ? request : { ...request, body: encoder.encode(exactJson(body)) }, options)) as R
  }

  const open: Transport['open'] = (request, options) => {
    const opening = transport.open({ ...request, headers: { ...headers, ...request.headers } }, options)
    return onWarning ? opening.then(withWarningsReported) : opening
  }

  return { send, json, open }
}

function callOptions({ signal, timeoutMs }: CallOptions): { signal?: AbortSignal; timeoutMs?: number } {
  return { ...(signal ? { signal } : {}), ...(timeoutMs === undefined ? {} : { timeoutMs }) }
}

function namespaceOf(
  resource: ResourceType,
  object: { metadata: { namespace?: string | undefined } },
  options: ObjectOptions,
): string | undefined {
  return resource.namespaced ? (options.namespace ?? object.metadata.namespace) : undefined
}

function listQuery(options: ListOptions): Record<string, string> {
  const query: Record<string, string> = {}
  if (options.labelSelector) query.labelSelector = options.labelSelector
  if (options.fieldSelector) query.fieldSelector = options.fieldSelector
  if (options.resourceVersion !== undefined) query.resourceVersion = options.resourceVersion
  if (options.resourceVersionMatch) query.resourceVersionMatch = options.resourceVersionMatch
  if (options.limit !== undefined) query.limit = String(options.limit)
  if (options.continue) query.continue = options.continue
  return query
}

function withQuery(path: string, query: Record<string, string>): string {
  const text = new URLSearchParams(query).toString()
  return text === '' ? path : `${path}?${text}`
}

function deleteBody({ gracePeriodSeconds, propagationPolicy, preconditions, dryRun }: DeleteOptions): unknown {
  return {
    kind: 'DeleteOptions',
    apiVersion: 'v1',
    ...(gracePeriodSeconds === undefined ? {} : { gracePeriodSeconds }),
    ...(propagationPolicy ? { propagationPolicy } : {}),
    ...(preconditions ? { preconditions } : {}),
    ...(dryRun ? { dryRun: ['All'] } : {}),
  }
}

function decodeResponse({ status, headers, body }: ApiResponse): unknown {
  if (status < 200 || status > 299) throw decodeError(status, body)
  const text = decoder.decode(body)
  if (headers['content-type'] !== undefined && !headers['content-type'].includes('json')) return text
  return text === '' ? {} : parseExact(text)
}

/** Converts an error response to an ApiError. A body that is not a Status gets a generic message, as in client-go. */
function decodeError(code: number, body: Uint8Array): ApiError {
  const text = decoder.decode(body)
  try {
    const status = JSON.parse(text) as Status
    if (status.kind === 'Status') return apiErrorOf({ ...status, code: status.code ?? code })
  } catch {
    // The body is not JSON. It may be for a path that is not served, or come from a proxy or from a server that is shutting down.
  }
  if (code === 404)
    return new ApiError(code, 'NotFound', 'the server could not find the requested resource', {
      causes: [{ reason: unexpectedResponse, message: text.slice(0, 2048) }],
    })
  return new ApiError(
    code,
    'InternalError',
    `an error on the server (${JSON.stringify(text.slice(0, 2048))}) has prevented the request from succeeding`,
  )
}
