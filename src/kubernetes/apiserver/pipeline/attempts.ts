/** Authorizes a request and runs its handler, and does so once more if a stale watch cache may have caused a refusal. */

import { assert } from '../../../base/assert.js'
import { toYaml } from '../../api/codec/yaml-text.js'
import { type Gates, isGateOn } from '../../api/gates/history.js'
import { omitManagedFieldsHeader } from '../../api/meta/headers.js'
import { ApiError, timeout } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import type { HttpResponse } from '../../http/listener.js'
import type { Authorizer } from '../authz/authorizer.js'
import { authorizeOrForbid } from '../authz/forbidden.js'
import { retryWhenResolved } from '../authz/pending-decision.js'
import { type Encoding, includeObjectOf } from '../response/encoding.js'
import { negotiate } from '../response/negotiation.js'
import { pageNotFound } from '../routes/paths.js'
import { attributesOf } from './attributes.js'
import { Call, within } from './call.js'
import { deadlineOf } from './deadline.js'
import type { PipelineOptions, RequestContext } from './options.js'
import type { ApiCall, Attempt, HandlerResult } from './request.js'
import { finish, jsonEncoding, logBug, withHeaders } from './responses.js'
import { isLongRunning, type RequestInfo, resolve } from './router.js'
import { catchUpForDiscovery, isDenial, isRefusal, mayBeOutdated } from './stale-refusals.js'
import { warningHeaders } from './warnings.js'

const noBody = new Uint8Array(0)
export const healthPaths = /^\/(healthz|livez|readyz)(\/|$)/

/** An Attempt, with the parts that only the pipeline uses. */
interface HandlingAttempt extends Attempt {
  /** The time that the first attempt took, which is subtracted from the request's deadline. It is 0 in the first attempt. */
  readonly spentMs: number
  /** Set if the attempt's response is a refusal that was returned instead of thrown, such as a plain 404 or a denied access review. */
  isRefused: boolean
  /** Kept for the next attempt, because a body can be read only once. */
  body: Uint8Array | undefined
}

/** Handles the request, and once more if it was refused and the watch cache may have been stale. */
export async function handle(options: PipelineOptions, request: RequestContext): Promise<HttpResponse> {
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
    // The cache caught up during the attempt, but after the kind was resolved. So retry only if the kind's CRD has changed since.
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
  assert(first.committedRevision === undefined, 'a request that has written is not handled again')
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
    // A non-resource path is never retried. Only discovery depends on the watch cache, and it waits for the cache to catch up first.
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
    const followed = options.clients?.handled(request, result) ?? result
    return finish(request.trace?.handled(followed) ?? followed, encoding, request, call.warnings)
  } catch (error) {
    // Error responses carry warnings too.
    if (call.warnings.size > 0) headers.warning = warningHeaders(call.warnings)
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

const noWarnings: ReadonlySet<string> = new Set()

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
