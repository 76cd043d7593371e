/**
 * The request path, in kube-apiserver's order: RequestInfo, authentication, audit, impersonation, flow control, authorization, the handler
 * and response encoding. HTTPS requests and actor messages both come here. The former are authenticated by their credentials, and the
 * latter by the sender's address.
 *
 * Invariants:
 *   1. serve() never rejects. An ApiError becomes a response. Any other error is a bug, and becomes a 500 and a log line. A failed
 *      assertion also crashes the actor.
 *   2. Nothing is read or changed for a request until it is authorized, and content negotiation precedes the handler.
 *   3. A refusal is never due to a stale watch cache (stale-refusals.ts).
 */

import { metricsPortOf } from '../../../base/pod-route.js'
import { ApiError } from '../../api/meta/status.js'
import type { HttpRequest, HttpResponse, Serve } from '../../http/listener.js'
import type { Audit } from '../audit/audit.js'
import type { AuditContext } from '../audit/context.js'
import { createImpersonation } from '../authn/impersonation.js'
import { serveKubeletPort } from '../routes/kubelet-port.js'
import { isTestControl, needsNoCache, serveTestControl } from '../routes/test-controls.js'
import { handle, healthPaths } from './attempts.js'
import { attributesOf } from './attributes.js'
import { ClientTrace } from './client-trace.js'
import type { Headers, PipelineOptions, RequestContext } from './options.js'
import type { Sender, User, Waits } from './request.js'
import { closesConnection, errorResponse, withHeaders } from './responses.js'
import { isLongRunning, type RequestInfo, requestInfo } from './router.js'
import { withCurrentPolicy } from './stale-refusals.js'

export interface Pipeline {
  /** Serves an HTTPS request, authenticated by its credentials. */
  readonly serve: Serve
  /** Serves an actor's request as the given user. */
  readonly serveAs: (user: User, incoming: HttpRequest) => Promise<HttpResponse>
}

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
    let forKubelet: RequestInfo | undefined
    let requester: User | undefined
    let response: HttpResponse
    let auditContext: AuditContext | undefined
    const waits: Waits = { queue: 0, mutating: 0, validating: 0 }
    const trace = incoming.actor ? undefined : new ClientTrace(context.outside, incoming)
    try {
      forKubelet = options.kubeletPort(incoming)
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
    // A kubelet that is slow or down must not use up the API server's error budget.
    if (forKubelet) return response
    if (info) options.clients?.responded({ incoming, info, user: requester }, response.type === 'cut' ? 0 : statusOf(response))
    metrics.observe(info, {
      status: statusOf(response),
      elapsedMs: context.clock.monotonic() - started,
      waitedMs: waits.queue + waits.mutating + waits.validating,
      dryRun: query.has('dryRun'),
      bytes: response.type === 'whole' ? response.body.length : undefined,
    })
    return response
  }

  return {
    serve: (incoming) => serveMetricsPort(options, incoming) ?? serve(incoming, () => authenticator.authenticate(incoming)),
    serveAs: (user, incoming) => serve(incoming, () => user),
  }
}

const statusOf = (response: HttpResponse): number => ('status' in response ? response.status : 101)

/** Returns undefined unless the request came to a component's metrics port. */
function serveMetricsPort(options: PipelineOptions, incoming: HttpRequest): Promise<HttpResponse> | undefined {
  const { metricsPorts: components, authenticator } = options
  const port = components && metricsPortOf(incoming.remote)
  if (!port) return undefined
  const [path = ''] = incoming.url.split('?', 1)
  const query = new URLSearchParams(incoming.url.slice(path.length + 1))
  const user = async (): Promise<User> => {
    await options.ready()
    return authenticator.authenticate(incoming)
  }
  const respond = async () => components.serve(components.targetOf(port), { method: incoming.method, path, query, user })
  return respond().catch((error: unknown) => errorResponse(options, error, { incoming, query, headers: {} }))
}

/** Generates UUID-shaped audit IDs from a per-server random prefix and a counter. A fresh UUID would cost more than a cached read. */
function createAuditIds(uid: string): () => string {
  const own = uid.slice(0, 24)
  let count = 0
  return () => own + (++count).toString(16).padStart(12, '0')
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
