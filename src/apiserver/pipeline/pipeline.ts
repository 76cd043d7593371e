/**
 * The request path, stage by stage, in kube-apiserver's order: what is asked (router), who asks (authn), as whom
 * (impersonation), whether they may (authz), the work itself, and the form of the answer (negotiation). Both doors lead
 * here: HTTPS with credentials, messages with the sender's address.
 *
 * Invariants:
 *   1. serve() never rejects: an ApiError is an answer, anything else is a bug and becomes a 500 and a log line.
 *   2. Nothing is looked up, read or changed for a request before it is authorized; its form is agreed before it is carried out.
 */

import { toYaml } from '../../api/codec/yaml-text.js'
import { omitManagedFieldsHeader } from '../../api/meta/headers.js'
import { ApiError, internalError, timeout } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import { unreachable } from '../../base/assert.js'
import { messageOf } from '../../base/errors.js'
import type { Incoming, Reply, Serve } from '../../http/listener.js'
import { ignoreInput } from '../../http/upgrade.js'
import type { Context } from '../../kernel/context.js'
import type { AddonApis } from '../aggregation/addon-apis.js'
import type { ExtensionServer } from '../aggregation/extension-server.js'
import type { ForwardedCall } from '../aggregation/proxy.js'
import type { Audit } from '../audit/audit.js'
import type { Trail } from '../audit/trail.js'
import type { Authenticator } from '../authn/chain.js'
import { createImpersonation } from '../authn/impersonation.js'
import type { Attributes, Authorizer } from '../authz/authorizer.js'
import { authorizeOrForbid, ForbiddenRequest } from '../authz/forbidden.js'
import { whenAnswered } from '../authz/unanswered.js'
import type { ApiFaultStage } from '../faults/stage.js'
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
import { Call, within } from './call.js'
import { deadlineOf } from './deadline.js'
import { PlainError } from './plain-error.js'
import type { Answer, ApiCall, Handler, ResourceTarget, User, Waits } from './request.js'
import { isLongRunning, type RequestInfo, requestInfo, resolve } from './router.js'
import { warningHeaders } from './warnings.js'

/** Headers of one answer, before the door adds its own. */
type Headers = Record<string, string | readonly string[]>

export interface PipelineOptions {
  readonly context: Context
  readonly registry: Registry
  readonly authenticator: Authenticator
  readonly authorizer: Authorizer
  readonly protobuf: ProtobufEncoder
  readonly metrics: RequestMetrics
  /** Whatever is no resource: health, discovery, OpenAPI, version, metrics. Throws ApiError 404 for what there is not. */
  readonly paths: Handler
  /** Stored kinds and their plain subresources. */
  readonly resources: Handler
  /** Kinds that are questions (reviews); undefined for any other. */
  readonly reviews: (target: ResourceTarget) => Handler | undefined
  /** Subresources that stream (log, exec, attach, portforward, proxy); undefined for any other. */
  readonly streams: (target: ResourceTarget) => StreamHandler | undefined
  /** Recognizes requests that came to a node's kubelet port. */
  readonly kubeletPort: (incoming: Incoming) => RequestInfo | undefined
  readonly localKubelet: (node: string) => Kubelet
  /** Servers that this one answers for. */
  readonly extensions: { at(path: string): ExtensionServer | undefined }
  readonly addons: AddonApis
  readonly forward: (server: ExtensionServer, call: ForwardedCall) => Promise<Reply>
  /** Resolves when resources can be served; rejects with an ApiError 503 when that takes too long. */
  readonly ready: () => Promise<void> | undefined
  /** Faults in force: around requests, and in what reads show. */
  readonly faults: ApiFaultStage
  /** Records what is asked and answered; absent: nothing is. */
  readonly audit?: Audit | undefined
  /** Whose turn it is. */
  readonly flow: FlowControl
  /** How long a request that is not long-running may take at most. */
  readonly requestTimeoutMs: number
}

/** A handler that may take the connection over, and so sees it. */
export type StreamHandler = (call: ApiCall, incoming: Incoming) => Promise<Answer | Reply>

export interface Pipeline {
  /** Requests from outside, by their credentials. */
  readonly serve: Serve
  /** Requests from the cast, by who sent them. */
  readonly serveAs: (user: User, incoming: Incoming) => Promise<Reply>
}

const noBody = new Uint8Array(0)
const healthPaths = /^\/(healthz|livez|readyz)(\/|$)/

export function createPipeline(options: PipelineOptions): Pipeline {
  const { context, authenticator, metrics } = options
  const auditIds = createAuditIds(context.ids.uid())
  const impersonate = createImpersonation(options.authorizer)

  async function serve(incoming: Incoming, authenticate: () => User | Promise<User>): Promise<Reply> {
    const started = context.clock.monotonic()
    const headers: Headers = { 'audit-id': incoming.headers['audit-id'] ?? auditIds(), 'cache-control': 'no-cache, private' }
    const { url } = incoming
    const mark = url.indexOf('?')
    const path = mark < 0 ? url : url.slice(0, mark)
    const query = new URLSearchParams(mark < 0 ? '' : url.slice(mark + 1))
    let info: RequestInfo | undefined
    let reply: Reply
    let trail: Trail | undefined
    const waits: Waits = { queue: 0, mutating: 0, validating: 0 }
    try {
      const forKubelet = options.kubeletPort(incoming)
      info = forKubelet ?? requestInfo(incoming.method, path, query)
      // Before the first policy and accounts are there, everybody would be refused everything: who came early waits.
      const pending = healthPaths.test(path) ? undefined : options.ready()
      if (pending) await pending
      const authenticated = authenticate()
      const user = authenticated instanceof Promise ? await authenticated : authenticated
      if (incoming.isHttp2 && user.name === 'system:anonymous') headers['connection'] = 'close'
      trail = options.audit?.begin({ incoming, info, auditId: headers['audit-id'] as string, user })
      if (trail) await trail.received()
      const parsed = info
      const acting = whenAnswered(() => impersonate(incoming, () => attributesOf(parsed, user, query)))
      const impersonated = acting instanceof Promise ? await acting : acting
      if (impersonated) trail?.actsAs(impersonated)
      const asked: Asked = { incoming, info, path, query, user: impersonated?.user ?? user, headers, trail, waits }
      const run = (): Promise<Reply> =>
        options.faults.around(asked, (own) => handle(options, own === incoming ? asked : { ...asked, incoming: own }))
      reply = await (forKubelet ? serveKubeletPort(options, asked) : options.flow.handle(asked, run))
    } catch (error) {
      reply = errorReply(options, error, { incoming, query, headers })
      if (options.audit) trail = await auditFailure(options.audit, trail, error, { incoming, info, auditId: headers['audit-id'] as string })
    }
    if (trail) reply = await trail.follow(reply, info !== undefined && isLongRunning(info))
    metrics.observe(info, {
      status: 'status' in reply ? reply.status : 101,
      elapsedMs: context.clock.monotonic() - started,
      waitedMs: waits.queue + waits.mutating + waits.validating,
      dryRun: query.has('dryRun'),
      bytes: reply.type === 'whole' ? reply.body.length : undefined,
    })
    return reply
  }

  return {
    serve: (incoming) => serve(incoming, () => authenticator.authenticate(incoming)),
    serveAs: (user, incoming) => serve(incoming, () => user),
  }
}

/** Ids in the form of UUIDs: this server's random part and a count, because drawing a new one costs more than a lookup. */
function createAuditIds(uid: string): () => string {
  const own = uid.slice(0, 24)
  let count = 0
  return () => own + (++count).toString(16).padStart(12, '0')
}

interface Asked {
  readonly incoming: Incoming
  readonly info: RequestInfo
  readonly path: string
  readonly query: URLSearchParams
  readonly user: User
  readonly headers: Headers
  readonly trail: Trail | undefined
  readonly waits: Waits
}

/** The trail of a request that failed; one whose credentials nobody knew begins only here. */
async function auditFailure(
  audit: Audit,
  begun: Trail | undefined,
  error: unknown,
  { incoming, info, auditId }: { readonly incoming: Incoming; readonly info: RequestInfo | undefined; readonly auditId: string },
): Promise<Trail | undefined> {
  const trail = begun ?? (info && audit.begin({ incoming, info, auditId, user: undefined }))
  if (error instanceof ApiError) trail?.failed(error.status)
  else if (!incoming.signal.aborted) await trail?.panicked()
  return trail
}

async function handle(options: PipelineOptions, asked: Asked): Promise<Reply> {
  const { info, incoming, query, user, headers, path } = asked
  const authorizer = asked.trail ? asked.trail.noting(options.authorizer) : options.authorizer
  const judged = whenAnswered(() => authorize(authorizer, asked))
  if (judged) await judged
  const extension = options.extensions.at(path)
  if (extension) return withHeaders(await options.forward(extension, { incoming, user, auditId: headers['audit-id'] as string }), headers)
  const fromAddon = options.addons.serve(info, query, incoming)
  if (fromAddon) return withHeaders(await fromAddon, headers)
  if (info.type === 'resource' && isNowhere(info, options.registry)) return finish(pageNotFound, jsonEncoding(options), asked, noWarnings)
  const target = resolve(info, incoming.method, options.registry)
  if (!target) return finish(pageNotFound, jsonEncoding(options), asked, noWarnings)
  if (target.type === 'path') {
    const work = async () => options.paths(await callOf(asked, target))
    return finish(await (query.has('timeout') ? carriedOut(options, asked, work) : work()), jsonEncoding(options), asked, noWarnings)
  }

  const stream = options.streams(target)
  if (stream) {
    const call = new Call(incoming, { target, path, query, body: noBody, user, annotate: asked.trail?.annotate, waits: asked.waits })
    const answer = await stream(call, incoming)
    return 'code' in answer || answer.type === 'status'
      ? finish(answer as Answer, jsonEncoding(options), asked, call.warnings)
      : withHeaders(answer as Reply, headers)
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
  const call = await callOf(asked, target)
  const handler = options.faults.view(asked, review ?? options.resources)
  try {
    return finish(await carriedOut(options, asked, () => handler(call)), encoding, asked, call.warnings)
  } catch (error) {
    // Who is refused is warned as well.
    if (call.warnings.length > 0) headers.warning = warningHeaders(call.warnings)
    throw error
  }
}

/** The handler's answer, in time. Throws what it throws, and 504. */
function carriedOut(options: PipelineOptions, { info, incoming, query }: Asked, work: () => Promise<Answer>): Promise<Answer> {
  if (isLongRunning(info)) return work()
  const { clock } = options.context
  const deadlineMs = deadlineOf(query, options.requestTimeoutMs)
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

/** Whether there is not even a group with a router of its own: those of custom resources have none. */
function isNowhere(info: RequestInfo, registry: Registry): boolean {
  return registry.findResource(info) === undefined && !registry.hasBuiltIn(info.group)
}

const noWarnings: readonly string[] = []

async function callOf({ incoming, path, query, user, trail, waits }: Asked, target: ApiCall['target']): Promise<Call> {
  const hasBody = incoming.method !== 'GET' && incoming.method !== 'HEAD'
  const call = new Call(incoming, {
    target,
    path,
    query,
    user,
    body: hasBody ? await incoming.body() : noBody,
    annotate: trail?.annotate,
    waits,
  })
  trail?.requested(call)
  return call
}

function authorize(authorizer: Authorizer, { info, incoming, user, query }: Asked): void {
  if (info.type === 'path' && healthPaths.test(info.path)) return
  const attributes = attributesOf(info, user, query)
  authorizeOrForbid(authorizer, attributes)
  // A GET that takes a pod's connection over does what POST does (gate AuthorizePodWebsocketUpgradeCreatePermission, on since 1.35).
  const takesOver =
    info.verb === 'get' &&
    info.resource === 'pods' &&
    (info.subresource === 'exec' || info.subresource === 'attach' || info.subresource === 'portforward')
  if (takesOver && incoming.upgrade === 'websocket') authorizeOrForbid(authorizer, { ...attributes, verb: 'create' })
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

function finish(answer: Answer, encoding: Encoding, { incoming, headers, trail }: Asked, warnings: readonly string[]): Reply {
  trail?.answered(answer)
  if (warnings.length > 0) headers.warning = warningHeaders(warnings)
  switch (answer.type) {
    case 'object':
      return wholeReply(encodeObject(answer, encoding), headers)
    case 'list':
      return listReply(answer, encoding, headers)
    case 'status':
      return wholeReply(encodeStatus(answer.status, encoding), headers)
    case 'watch':
      return watchReply(answer, encoding, incoming, headers)
    case 'bytes':
      return { type: 'whole', status: answer.code, headers: Object.assign(headers, answer.headers), body: answer.body }
    case 'stream':
      return withHeaders({ type: 'stream', status: answer.code, headers: { ...answer.headers }, chunks: answer.chunks }, headers)
    default:
      return unreachable(answer)
  }
}

function wholeReply({ status, contentType, body }: Encoded, headers: Headers): Reply {
  headers['content-type'] = contentType
  return { type: 'whole', status, headers, body }
}

function listReply(answer: Extract<Answer, { type: 'list' }>, encoding: Encoding, headers: Headers): Reply {
  if (!isLarge(answer.items)) return wholeReply(encodeList(answer, encoding), headers)
  const { contentType, chunks } = streamList(answer, encoding)
  return { type: 'stream', status: 200, headers: { ...headers, 'content-type': contentType }, chunks }
}

/** A watch goes over a WebSocket to who asks for one, a message an event. */
function watchReply(answer: Extract<Answer, { type: 'watch' }>, encoding: Encoding, incoming: Incoming, headers: Headers): Reply {
  const chunks = new EncodedWatch(answer, encoding)
  headers['content-type'] = watchContentType(encoding)
  if (incoming.upgrade !== 'websocket') return { type: 'stream', status: 200, headers, chunks, isResumable: true }
  return {
    type: 'websocket',
    protocol: '',
    headers: {},
    async run(socket) {
      ignoreInput(socket)
      for await (const chunk of chunks) for (const message of messagesOf(chunk, encoding)) await socket.send(message)
    },
  }
}

function withHeaders(reply: Reply, headers: Headers): Reply {
  return reply.type === 'cut' ? reply : { ...reply, headers: { ...headers, ...reply.headers } }
}

function errorReply(
  { context, protobuf }: PipelineOptions,
  error: unknown,
  { incoming, query, headers }: Pick<Asked, 'incoming' | 'query' | 'headers'>,
): Reply {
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
  if (incoming.isHttp2 && status.code === 401) headers['connection'] = 'close'
  const wait = status.details?.retryAfterSeconds
  if (wait) headers['retry-after'] = String(wait)
  if (error instanceof ForbiddenRequest) headers['x-content-type-options'] = 'nosniff'
  return wholeReply(encodeStatus(status, { ...negotiateError(incoming.headers, query.get('pretty')), toYaml, protobuf }), headers)
}

function logBug({ log }: Context, { method, url }: Incoming, error: unknown): void {
  log.error('a request failed', { method, url, error: messageOf(error), stack: error instanceof Error ? error.stack : undefined })
}
