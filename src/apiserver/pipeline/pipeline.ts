/**
 * The request path, in kube-apiserver's order: RequestInfo, authentication, audit, impersonation, flow control, authorization, the handler
 * and response encoding. HTTPS requests and actor messages both come here. The former are authenticated by their credentials, and the
 * latter by the sender's address.
 *
 * Invariants:
 *   1. serve() never rejects. An ApiError becomes a response. Any other error is a bug, and becomes a 500 and a log line.
 *   2. Nothing is read or changed for a request until it is authorized, and content negotiation precedes the handler.
 *   3. A refusal is never due to a stale watch cache (stale-refusals.ts).
 */

import { toYaml } from '../../api/codec/yaml-text.js'
import { type Gates, isGateOn } from '../../api/gates/history.js'
import { omitManagedFieldsHeader } from '../../api/meta/headers.js'
import { ApiError, internalError, timeout } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import { unreachable } from '../../base/assert.js'
import { messageOf } from '../../base/errors.js'
import type { HttpRequest, HttpResponse, Serve } from '../../http/listener.js'
import { ignoreInput } from '../../http/upgrade.js'
import type { Context } from '../../kernel/context.js'
import type { ResetState } from '../../kernel/resets.js'
import type { AddonApis } from '../aggregation/addon-apis.js'
import type { ExtensionServer } from '../aggregation/extension-server.js'
import type { ForwardedCall } from '../aggregation/proxy.js'
import type { Audit } from '../audit/audit.js'
import type { AuditContext } from '../audit/context.js'
import type { Authenticator } from '../authn/chain.js'
import { createImpersonation } from '../authn/impersonation.js'
import type { Attributes, Authorizer } from '../authz/authorizer.js'
import { authorizeOrForbid, ForbiddenRequest } from '../authz/forbidden.js'
import { retryWhenResolved } from '../authz/pending-decision.js'
import type { Setbacks } from '../causes/setbacks.js'
import type { FaultFilter } from '../faults/filter.js'
import type { FlowControl } from '../flowcontrol/control.js'
import type { Kubelet } from '../kubelets/kubelet.js'
import type { RequestMetrics } from '../metrics/requests.js'
import { type Encoded, type Encoding, encodeList, encodeObject, encodeStatus, includeObjectOf, streamList } from '../response/encoding.js'
import { isLarge } from '../response/list-stream.js'
import { negotiate, negotiateError } from '../response/negotiation.js'
import type { ProtobufEncoder } from '../response/protobuf-encoding.js'
import { EncodedWatch, messagesOf, watchContentType } from '../response/watch-encoding.js'
import { serveKubeletPort } from '../routes/kubelet-port.js'
import { pageNotFound } from '../routes/paths.js'
import { isTestControl, needsNoCache, serveTestControl } from '../routes/test-controls.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { Call, within } from './call.js'
import { ClientTrace } from './client-trace.js'
import { deadlineOf } from './deadline.js'
import { PlainError } from './plain-error.js'
import type { RecentFailures } from './recent-failures.js'
import type { ApiCall, Attempt, Handler, HandlerResult, ResourceTarget, Sender, User, Waits } from './request.js'
import { isLongRunning, type RequestInfo, requestInfo, resolve } from './router.js'
import { catchUpForDiscovery, isDenial, isRefusal, mayBeOutdated, withCurrentPolicy } from './stale-refusals.js'
import { warningHeaders } from './warnings.js'

/** Response headers. The listener adds its own later. */
type Headers = Record<string, string | readonly string[]>

export interface PipelineOptions {
  readonly context: Context
  readonly registry: Registry
  readonly lookup: Lookup
  readonly authenticator: Authenticator
  readonly authorizer: Authorizer
  readonly protobuf: ProtobufEncoder
  readonly metrics: RequestMetrics
  /** Serves non-resource paths: health, discovery, OpenAPI, version and metrics. Throws ApiError 404 for an unknown path. */
  readonly paths: Handler
  /** Serves stored kinds and their non-streaming subresources. */
  readonly resources: Handler
  /** Returns the handler of a review kind, or undefined for any other kind. */
  readonly reviews: (target: ResourceTarget) => Handler | undefined
  /** Returns the handler of a streaming subresource (log, exec, attach, portforward, proxy), or undefined for any other target. */
  readonly streams: (target: ResourceTarget) => StreamHandler | undefined
  /** Recognizes requests that came to a node's kubelet port. */
  readonly kubeletPort: (incoming: HttpRequest) => RequestInfo | undefined
  readonly localKubelet: (node: string) => Kubelet
  /** Finds the extension API server for a path. */
  readonly extensions: { at(path: string): ExtensionServer | undefined }
  readonly addons: AddonApis
  readonly forward: (server: ExtensionServer, call: ForwardedCall) => Promise<HttpResponse>
  /** Resolves when resources can be served. Rejects with ApiError 503 if that takes too long. */
  readonly ready: () => Promise<void> | undefined
  /** Injects faults into requests and into the results of reads. */
  readonly faults: FaultFilter
  readonly setbacks?: Setbacks | undefined
  readonly failures?: RecentFailures | undefined
  /** Absent if auditing is off. */
  readonly audit?: Audit | undefined
  /** Priority and fairness: queues the request, or rejects it with 429. */
  readonly flow: FlowControl
  /** The maximum duration of a request that is not long-running. */
  readonly requestTimeoutMs: number
}

/** A handler that also receives the HTTP request, so that it can upgrade the connection. */
export type StreamHandler = (call: ApiCall, incoming: HttpRequest) => Promise<HandlerResult | HttpResponse>

export interface Pipeline {
  /** Serves an HTTPS request, authenticated by its credentials. */
  readonly serve: Serve
  /** Serves an actor's request as the given user. */
  readonly serveAs: (user: User, incoming: HttpRequest) => Promise<HttpResponse>
}

const noBody = new Uint8Array(0)
const healthPaths = /^\/(healthz|livez|readyz)(\/|$)/

export function createPipeline(options: PipelineOptions): Pipeline {
  const { context, authenticator, lookup, metrics } = options
  const auditIds = createAuditIds(context.ids.uid())
  const impersonate = createImpersonation(options.authorizer, options.registry.gates)

  async function serve(incoming: HttpRequest, authenticate: () => User | Promise<User>): Promise<HttpResponse> {
    const started = context.clock.monotonic()
    const resetState = context.resets.state
    const headers: Headers = { 'audit-id': incoming.headers['audit-id'] ?? auditIds(), 'cache-control': 'no-cache, private' }
    const { url } = incoming
    const mark = url.indexOf('?')
    const path = mark < 0 ? url : url.slice(0, mark)
    const query = new URLSearchParams(mark < 0 ? '' : url.slice(mark + 1))
    let info: RequestInfo | undefined
    let requester: User | undefined
    let response: HttpResponse
    let auditContext: AuditContext | undefined
    const waits: Waits = { queue: 0, mutating: 0, validating: 0 }
    const trace = incoming.actor ? undefined : new ClientTrace(context.outside, incoming)
    try {
      const forKubelet = options.kubeletPort(incoming)
      info = forKubelet ?? requestInfo(incoming.method, path, query)
      // Until the bootstrap RBAC policy and service accounts exist, every request would be denied, so early requests wait.
      const isControl = !forKubelet && isTestControl(path)
      const pending = healthPaths.test(path) || (isControl && needsNoCache(incoming)) ? undefined : options.ready()
      if (pending) await pending
      const authenticated = authenticate()
      const user = authenticated instanceof Promise ? await authenticated : authenticated
      requester = user
      trace?.received(user, info)
      if (user.name === 'system:anonymous' && closesConnection(options.registry, incoming)) headers['connection'] = 'close'
      auditContext = options.audit?.begin({ incoming, info, auditId: headers['audit-id'] as string, user })
      if (auditContext) await auditContext.received()
      const parsed = info
      const acting = withCurrentPolicy(lookup, () => impersonate(incoming, () => attributesOf(parsed, user, query)))
      const impersonated = acting instanceof Promise ? await acting : acting
      if (impersonated) auditContext?.impersonated(impersonated)
      requester = impersonated?.user ?? user
      const request: RequestContext = {
        incoming,
        info,
        path,
        query,
        user: requester,
        headers,
        auditContext,
        waits,
        trace,
        resetState,
      }
      const run = (): Promise<HttpResponse> =>
        options.faults.around(request, (own) => handle(options, own === incoming ? request : { ...request, incoming: own }))
      if (isControl)
        response = withHeaders(await withCurrentPolicy(lookup, () => serveTestControl(options, incoming, [user, request.user])), headers)
      else if (forKubelet) response = await withCurrentPolicy(lookup, () => serveKubeletPort(options, request))
      else response = await options.flow.handle(request, run)
    } catch (error) {
      trace?.failed(error)
      if (info) options.setbacks?.recordFailure({ incoming, info }, error)
      const overlapsReset = resetState !== context.resets.state
      if (info && !overlapsReset)
        options.failures?.recordRequest({ info, user: requester, sender: incoming.actor as Sender | undefined }, error)
      response = errorResponse(options, error, { incoming, query, headers })
      if (options.audit)
        auditContext = await auditFailure(options.audit, auditContext, error, { incoming, info, auditId: headers['audit-id'] as string })
    }
    if (auditContext) response = await auditContext.follow(response, info !== undefined && isLongRunning(info))
    trace?.responded(response)
    metrics.observe(info, {
      status: 'status' in response ? response.status : 101,
      elapsedMs: context.clock.monotonic() - started,
      waitedMs: waits.queue + waits.mutating + waits.validating,
      dryRun: query.has('dryRun'),
      bytes: response.type === 'whole' ? response.body.length : undefined,
    })
    return response
  }

  return {
    serve: (incoming) => serve(incoming, () => authenticator.authenticate(incoming)),
    serveAs: (user, incoming) => serve(incoming, () => user),
  }
}

/** Generates UUID-shaped audit IDs from a per-server random prefix and a counter. A fresh UUID would cost more than a cached read. */
function createAuditIds(uid: string): () => string {
  const own = uid.slice(0, 24)
  let count = 0
  return () => own + (++count).toString(16).padStart(12, '0')
}

interface RequestContext {
  readonly incoming: HttpRequest
  readonly info: RequestInfo
  readonly path: string
  readonly query: URLSearchParams
  readonly user: User
  readonly headers: Headers
  readonly auditContext: AuditContext | undefined
  readonly waits: Waits
  readonly resetState: ResetState
  readonly trace?: ClientTrace | undefined
}

/** Records a failure in the audit context. If authentication failed, the context does not exist yet and is created here. */
async function auditFailure(
  audit: Audit,
  begun: AuditContext | undefined,
  error: unknown,
  { incoming, info, auditId }: { readonly incoming: HttpRequest; readonly info: RequestInfo | undefined; readonly auditId: string },
): Promise<AuditContext | undefined> {
  const auditContext = begun ?? (info && audit.begin({ incoming, info, auditId, user: undefined }))
  if (error instanceof ApiError) auditContext?.failed(error.status)
  else if (!incoming.signal.aborted) await auditContext?.panicked()
  return auditContext
}

/** An Attempt, with the parts that only the pipeline uses. */
interface HandlingAttempt extends Attempt {
  /** The time that the earlier attempt has taken from the request's deadline. */
  readonly spentMs: number
  /** The attempt has returned a refusal instead of throwing it. */
  isRefused: boolean
  /** Set once it is read, which is possible only once. */
  body: Uint8Array | undefined
}

/** Handles the request, and once more if it was refused and the watch cache may have been stale. */
async function handle(options: PipelineOptions, request: RequestContext): Promise<HttpResponse> {
  const { lookup, registry, context } = options
  const { info, headers, auditContext } = request
  const started = context.clock.monotonic()
  const decidedAt = lookup.revision
  const kindNow = (): unknown => (info.type === 'resource' ? registry.findResource(info) : undefined)
  const kind = kindNow()
  const first: HandlingAttempt = { isCaughtUp: false, isFinal: false, isRefused: false, spentMs: 0, body: undefined }
  const next = (): HandlingAttempt => ({ ...first, spentMs: context.clock.monotonic() - started })
  const isOutdated = async (refusal?: ApiError): Promise<boolean> => {
    if (first.isFinal) return false
    // The kind was resolved before the handler caught up, and its CRD may have changed since.
    if (first.isCaughtUp) return kindNow() !== kind
    return withDeadline(options, request, next(), () => mayBeOutdated(lookup, decidedAt, refusal))
  }
  const forgetAnnotations = auditContext?.markAnnotations()
  try {
    const response = await attemptRequest(options, request, first)
    if (!first.isRefused || !(await isOutdated())) return response
  } catch (error) {
    if (first.isRefused || !isRefusal(error) || !(await isOutdated(error))) throw error
  }
  forgetAnnotations?.()
  delete headers.warning
  delete headers['content-type']
  return attemptRequest(options, request, next())
}

async function attemptRequest(options: PipelineOptions, request: RequestContext, attempt: HandlingAttempt): Promise<HttpResponse> {
  const { info, incoming, query, user, headers, path } = request
  const authorizer = request.auditContext ? request.auditContext.recordDecisions(options.authorizer) : options.authorizer
  const pendingAuthorization = retryWhenResolved(() => authorize(authorizer, request, options.registry.gates))
  if (pendingAuthorization) await pendingAuthorization
  const fromAddon = options.addons.serve(info, query, incoming)
  if (fromAddon) {
    attempt.isFinal = true
    return withHeaders(await fromAddon, headers)
  }
  const extension = options.extensions.at(path)
  if (extension) {
    attempt.isFinal = extension.available
    attempt.isRefused = !extension.available
    return withHeaders(await options.forward(extension, { incoming, user, auditId: headers['audit-id'] as string }), headers)
  }
  const isUnknown = info.type === 'resource' && isUnknownGroup(info, options.registry)
  const target = isUnknown ? undefined : resolve(info, incoming.method, options.registry)
  if (!target) {
    attempt.isRefused = true
    return finish(pageNotFound, jsonEncoding(options), request, noWarnings)
  }
  if (target.type === 'path') {
    // Of the paths, only discovery depends on the cache, and it catches up first.
    attempt.isFinal = true
    const work = async () => {
      await catchUpForDiscovery(options, path)
      return options.paths(await callOf(request, target, attempt))
    }
    const result = await (query.has('timeout') ? withDeadline(options, request, attempt, work) : work())
    return finish(result, jsonEncoding(options), request, noWarnings)
  }

  const stream = options.streams(target)
  if (stream) {
    const call = new Call(incoming, {
      target,
      path,
      query,
      body: noBody,
      user,
      annotate: request.auditContext?.annotate,
      waits: request.waits,
    })
    const result = await stream(call, incoming).catch((error: unknown) => {
      // Only a 4xx is safe to retry. After any other error, the request may already have reached the pod.
      attempt.isFinal = !(error instanceof ApiError && (error.status.code ?? 500) < 500)
      throw error
    })
    return 'code' in result || result.type === 'status'
      ? finish(result as HandlerResult, jsonEncoding(options), request, call.warnings)
      : withHeaders(result as HttpResponse, headers)
  }

  const review = options.reviews(target)
  const watch = target.verb === 'watch'
  const builtIn = options.registry.schemas.findKind(target.kind) !== undefined
  const negotiated = negotiate(incoming.headers, query.get('pretty'), {
    table: review === undefined,
    watch,
    builtIn,
    collection: watch || target.verb === 'list',
  })
  const encoding: Encoding = {
    ...negotiated,
    builtIn,
    include: negotiated.transform?.as === 'Table' ? includeObjectOf(query) : 'Metadata',
    clock: options.context.clock,
    omitsManagedFields: incoming.headers[omitManagedFieldsHeader] === 'true',
    toYaml,
    protobuf: options.protobuf,
    failed: (error) => logBug(options.context, incoming, error),
    follow: () => options.metrics.follow(info),
  }
  const call = await callOf(request, target, attempt)
  // Never retry a get: Reader.get() already catches up before it returns 404, and a retry would hide an injected stale 404.
  attempt.isFinal = target.verb === 'get'
  const handler = options.faults.view(request, review ?? options.resources)
  try {
    const result = await withDeadline(options, request, attempt, () => handler(call))
    attempt.isRefused = review !== undefined && isDenial(result)
    return finish(request.trace?.handled(result) ?? result, encoding, request, call.warnings)
  } catch (error) {
    // Error responses carry warnings too.
    if (call.warnings.length > 0) headers.warning = warningHeaders(call.warnings)
    throw error
  }
}

/** Runs the handler under the request's deadline. Throws ApiError 504 when the deadline passes. */
function withDeadline<T>(
  options: PipelineOptions,
  { info, incoming, query }: RequestContext,
  { spentMs }: HandlingAttempt,
  work: () => Promise<T>,
): Promise<T> {
  if (isLongRunning(info)) return work()
  const { clock } = options.context
  const deadlineMs = Math.max(0, deadlineOf(query, options.requestTimeoutMs) - Math.floor(spentMs))
  return within(
    (ms, run) => clock.after(ms, run),
    deadlineMs,
    work(),
    () => {
      incoming.abort()
      return timeout('request did not complete within the allotted timeout', 0)
    },
  )
}

/** Whether the resource is unknown and its group is not built in. Upstream responds with a plain-text 404 then, not a Status. */
function isUnknownGroup(info: RequestInfo, registry: Registry): boolean {
  return registry.findResource(info) === undefined && !registry.hasBuiltIn(info.group)
}

const noWarnings: readonly string[] = []

async function callOf(
  { incoming, path, query, user, auditContext, waits, resetState }: RequestContext,
  target: ApiCall['target'],
  attempt: HandlingAttempt,
): Promise<Call> {
  const hasBody = incoming.method !== 'GET' && incoming.method !== 'HEAD'
  const call = new Call(incoming, {
    target,
    path,
    query,
    user,
    body: hasBody ? (attempt.body ??= await incoming.body()) : noBody,
    annotate: auditContext?.annotate,
    waits,
    resetState,
    attempt,
  })
  auditContext?.requested(call)
  return call
}

/** An unauthenticated client gets one request per HTTP/2 connection. */
const closesConnection = ({ gates }: Registry, { isHttp2 }: HttpRequest): boolean =>
  isHttp2 === true && isGateOn('UnauthenticatedHTTP2DOSMitigation', gates)

function authorize(authorizer: Authorizer, { info, incoming, user, query }: RequestContext, gates: Gates): void {
  if (info.type === 'path' && healthPaths.test(info.path)) return
  const attributes = attributesOf(info, user, query)
  authorizeOrForbid(authorizer, attributes)
  // A WebSocket GET of exec, attach or portforward also needs `create`.
  const isPodStream =
    info.verb === 'get' &&
    info.resource === 'pods' &&
    (info.subresource === 'exec' || info.subresource === 'attach' || info.subresource === 'portforward')
  if (isPodStream && incoming.upgrade === 'websocket' && isGateOn('AuthorizePodWebsocketUpgradeCreatePermission', gates))
    authorizeOrForbid(authorizer, { ...attributes, verb: 'create' })
}

function attributesOf(info: RequestInfo, user: User, query: URLSearchParams): Attributes {
  if (info.type === 'path') return { user, verb: info.verb, path: info.path }
  const [fieldSelector, labelSelector] = [query.get('fieldSelector'), query.get('labelSelector')]
  return {
    user,
    verb: info.verb,
    resource: info,
    ...(fieldSelector ? { fieldSelector } : {}),
    ...(labelSelector ? { labelSelector } : {}),
  }
}

function jsonEncoding({ context: { clock }, protobuf }: PipelineOptions): Encoding {
  return { format: 'json', pretty: false, include: 'Metadata', builtIn: true, clock, toYaml, protobuf, failed: () => {} }
}

function finish(
  result: HandlerResult,
  encoding: Encoding,
  { incoming, headers, auditContext }: RequestContext,
  warnings: readonly string[],
): HttpResponse {
  auditContext?.responded(result)
  if (warnings.length > 0) headers.warning = warningHeaders(warnings)
  switch (result.type) {
    case 'object':
      return wholeResponse(encodeObject(result, encoding), headers)
    case 'list':
      return listResponse(result, encoding, headers)
    case 'status':
      return wholeResponse(encodeStatus(result.status, encoding), headers)
    case 'watch':
      return watchResponse(result, encoding, incoming, headers)
    case 'bytes':
      return { type: 'whole', status: result.code, headers: Object.assign(headers, result.headers), body: result.body }
    case 'stream':
      return withHeaders({ type: 'stream', status: result.code, headers: { ...result.headers }, chunks: result.chunks }, headers)
    default:
      return unreachable(result)
  }
}

function wholeResponse({ status, contentType, body }: Encoded, headers: Headers): HttpResponse {
  headers['content-type'] = contentType
  return { type: 'whole', status, headers, body }
}

function listResponse(result: Extract<HandlerResult, { type: 'list' }>, encoding: Encoding, headers: Headers): HttpResponse {
  if (!isLarge(result.items)) return wholeResponse(encodeList(result, encoding), headers)
  const { contentType, chunks } = streamList(result, encoding)
  return { type: 'stream', status: 200, headers: { ...headers, 'content-type': contentType }, chunks }
}

/** Streams a watch. If the client requested a WebSocket upgrade, each event is one message. */
function watchResponse(
  result: Extract<HandlerResult, { type: 'watch' }>,
  encoding: Encoding,
  incoming: HttpRequest,
  headers: Headers,
): HttpResponse {
  const chunks = new EncodedWatch(result, encoding)
  headers['content-type'] = watchContentType(encoding)
  if (incoming.upgrade !== 'websocket')
    return { type: 'stream', status: 200, headers, chunks, isResumable: true, isCompressible: result.isCompressible === true }
  return {
    type: 'websocket',
    protocol: '',
    headers: {},
    async run(socket) {
      ignoreInput(socket, incoming)
      for await (const chunk of chunks) for (const message of messagesOf(chunk, encoding)) await socket.send(message)
    },
  }
}

function withHeaders(response: HttpResponse, headers: Headers): HttpResponse {
  return response.type === 'cut' ? response : { ...response, headers: { ...headers, ...response.headers } }
}

function errorResponse(
  { registry, context, protobuf }: PipelineOptions,
  error: unknown,
  { incoming, query, headers }: Pick<RequestContext, 'incoming' | 'query' | 'headers'>,
): HttpResponse {
  if (error instanceof PlainError)
    return {
      type: 'whole',
      status: 500,
      headers: { ...headers, 'content-type': 'text/plain; charset=utf-8' },
      body: `Internal Server Error: ${JSON.stringify(incoming.url)}: ${error.message}\n`,
    }
  const known = error instanceof ApiError
  if (!known && incoming.signal.aborted) return { type: 'whole', status: 499, headers, body: '' }
  if (!known) logBug(context, incoming, error)
  const { status } = known ? error : internalError(messageOf(error))
  if (status.code === 401 && closesConnection(registry, incoming)) headers['connection'] = 'close'
  const wait = status.details?.retryAfterSeconds
  if (wait) headers['retry-after'] = String(wait)
  if (error instanceof ForbiddenRequest) headers['x-content-type-options'] = 'nosniff'
  return wholeResponse(encodeStatus(status, { ...negotiateError(incoming.headers, query.get('pretty')), toYaml, protobuf }), headers)
}

function logBug({ log }: Context, { method, url }: HttpRequest, error: unknown): void {
  log.error('a request failed', { method, url, error: messageOf(error), stack: error instanceof Error ? error.stack : undefined })
}
