/**
 * Collects one request's audit data as it passes through the handler chain, and emits an event at each stage that the policy does not omit
 * (apiserver/pkg/endpoints/filters/audit.go). Bodies are recorded only at the levels that include them.
 */

import type { Clock } from '../../../base/clock.js'
import { type BodyFormat, decodeBody } from '../../api/codec/body.js'
import { parseExact } from '../../api/codec/exact-json.js'
import type { Status } from '../../api/meta/status.js'
import { formatMicroTime } from '../../api/meta/time.js'
import type { Registry } from '../../api/registry.js'
import type { ByteDuplex, HttpRequest, HttpResponse, MessageSocket } from '../../http/listener.js'
import type { Impersonated } from '../authn/impersonation-modes.js'
import type { Attributes, Authorizer } from '../authz/authorizer.js'
import type { Annotate, ApiCall, HandlerResult, User } from '../pipeline/request.js'
import type { RequestInfo } from '../pipeline/router.js'
import { isLarge } from '../response/list-stream.js'
import type { AuditEvent, AuditObjectReference, AuditUser } from './event.js'
import type { AuditVerdict } from './policy.js'
import type { AuditStage } from './protocol.js'

export interface AuditContextOptions {
  readonly verdict: AuditVerdict
  readonly clock: Clock
  readonly registry: Registry
  readonly incoming: HttpRequest
  readonly info: RequestInfo
  readonly auditId: string
  readonly user: User | undefined
  /** In mode 'blocking-strict', rejects if the request must fail. */
  readonly record: (event: AuditEvent) => Promise<void> | undefined
}

export class AuditContext {
  readonly #options: AuditContextOptions
  readonly #received: string
  readonly #annotations: Record<string, string> = {}
  #impersonated: Impersonated | undefined
  #call: ApiCall | undefined
  #body: { readonly object: unknown } | undefined
  #response: unknown
  #status: unknown

  constructor(options: AuditContextOptions) {
    this.#options = options
    this.#received = formatMicroTime(options.clock.now())
  }

  /** Emits the RequestReceived event. */
  received(): Promise<void> | undefined {
    return this.#emit('RequestReceived')
  }

  impersonated(impersonated: Impersonated): void {
    this.#impersonated = impersonated
  }

  /** Wraps an authorizer so that its decision becomes audit annotations. */
  recordDecisions(authorizer: Authorizer): Authorizer {
    return {
      rulesFor: (user, namespace) => authorizer.rulesFor(user, namespace),
      authorize: (attributes: Attributes) => {
        const decision = authorizer.authorize(attributes)
        this.#annotations['authorization.k8s.io/decision'] = decision.allowed ? 'allow' : 'forbid'
        this.#annotations['authorization.k8s.io/reason'] = decision.reason
        return decision
      },
    }
  }

  readonly annotate: Annotate = (key, value, level) => {
    if (level === undefined || this.#wants(level)) this.#annotations[key] ??= value
  }

  /** Returns a function that removes the annotations added after this call, for a request that is decided again. */
  markAnnotations(): () => void {
    const kept = Object.keys(this.#annotations)
    return () => {
      for (const key of Object.keys(this.#annotations)) if (!kept.includes(key)) delete this.#annotations[key]
    }
  }

  requested(call: ApiCall): void {
    this.#call = call
  }

  responded(result: HandlerResult): void {
    if (result.type === 'status') this.#status = statusOf(result.status)
    if (!this.#wants('RequestResponse')) return
    if (result.type === 'object') this.#response = result.served.object
    else if (result.type === 'status') this.#response = result.status
    // A streamed list is too large to hold decoded.
    else if (result.type === 'list' && isLarge(result.items)) this.annotate('audit.k8s.io/truncated', 'true')
    else if (result.type === 'list')
      this.#response = { kind: `${result.kind.kind}List`, apiVersion: this.#apiVersion(), items: result.items.map(({ object }) => object) }
  }

  failed(status: Status): void {
    this.#status = statusOf(status)
    if (this.#wants('RequestResponse')) this.#response = status
  }

  /** Emits the Panic event for an unexpected error. */
  panicked(): Promise<void> | undefined {
    this.#status = { metadata: {}, status: 'Failure', message: "APIServer panic'd: see the log", reason: 'InternalError', code: 500 }
    return this.#emit('Panic')
  }

  /**
   * Records the response. A buffered response is complete at once, and a stream when it ends. A long-running one also emits
   * ResponseStarted.
   */
  async follow(response: HttpResponse, longRunning: boolean): Promise<HttpResponse> {
    const code = 'status' in response ? response.status : response.type === 'cut' ? 0 : 101
    this.#status ??= { metadata: {}, code }
    if (response.type === 'whole' || response.type === 'cut') {
      await this.#emit('ResponseComplete')
      return response
    }
    if (longRunning) await this.#emit('ResponseStarted')
    const ended = async (): Promise<void> => {
      await this.#emit('ResponseComplete')
    }
    switch (response.type) {
      case 'stream':
        return { ...response, chunks: endingWith(response.chunks, ended) }
      case 'websocket': {
        const { run } = response
        return { ...response, run: (socket: MessageSocket) => run(socket).finally(ended) }
      }
      case 'raw': {
        const { run } = response
        return { ...response, run: (duplex: ByteDuplex) => run(duplex).finally(ended) }
      }
    }
  }

  #wants(level: 'Request' | 'RequestResponse'): boolean {
    const { level: own } = this.#options.verdict
    return own === 'RequestResponse' || own === level
  }

  #emit(stage: AuditStage): Promise<void> | undefined {
    const { verdict, record } = this.#options
    if (verdict.omitStages.has(stage)) return undefined
    return record(this.#event(stage))
  }

  #event(stage: AuditStage): AuditEvent {
    const { verdict, clock, incoming, info, auditId, user } = this.#options
    const after = stage !== 'RequestReceived'
    this.#body ??= after ? { object: this.#requestObject() } : undefined
    const requestObject = this.#wants('Request') ? this.#body?.object : undefined
    const reference = info.type === 'resource' ? this.#reference(this.#body?.object) : undefined
    const agent = incoming.headers['user-agent']
    return {
      kind: 'Event',
      apiVersion: 'audit.k8s.io/v1',
      level: verdict.level,
      auditID: auditId,
      stage,
      requestURI: incoming.url,
      verb: info.verb,
      user: user ? userOf(user) : { username: '' },
      ...(this.#impersonated ? { impersonatedUser: userOf(this.#impersonated.user) } : {}),
      ...(this.#impersonated?.constraint ? { authenticationMetadata: { impersonationConstraint: this.#impersonated.constraint } } : {}),
      sourceIPs: sourcesOf(incoming),
      ...(agent === undefined ? {} : { userAgent: agent.slice(0, 1024) }),
      ...(reference ? { objectRef: reference } : {}),
      ...(after ? { responseStatus: this.#status } : {}),
      ...(requestObject === undefined ? {} : { requestObject: this.#trimmed(requestObject) }),
      ...(after && this.#response !== undefined ? { responseObject: this.#trimmed(this.#response) } : {}),
      requestReceivedTimestamp: this.#received,
      stageTimestamp: formatMicroTime(clock.now()),
      ...(after && Object.keys(this.#annotations).length > 0 ? { annotations: this.#annotations } : {}),
    }
  }

  #apiVersion(): string {
    const { group, version } = this.#options.info
    return group === '' ? version : `${group}/${version}`
  }

  /** The URL of a create has no name, so the name comes from the request object. */
  #reference(requestObject: unknown): AuditObjectReference {
    const { group, version, resource, subresource, namespace, name } = this.#options.info
    const metadata = (requestObject as { metadata?: { name?: string; uid?: string; resourceVersion?: string } } | undefined)?.metadata ?? {}
    const named = name === '' ? (metadata.name ?? '') : name
    return {
      resource,
      ...(namespace === '' ? {} : { namespace }),
      ...(named === '' ? {} : { name: named }),
      ...(metadata.uid ? { uid: metadata.uid } : {}),
      ...(group === '' ? {} : { apiGroup: group }),
      apiVersion: version,
      ...(metadata.resourceVersion ? { resourceVersion: metadata.resourceVersion } : {}),
      ...(subresource === '' ? {} : { subresource }),
    }
  }

  #requestObject(): unknown {
    const call = this.#call
    if (!call || call.body.length === 0 || call.target.type !== 'resource') return undefined
    const type = (call.headers['content-type'] ?? '').split(';')[0]?.trim().toLowerCase() ?? ''
    try {
      if (type === '' || type.endsWith('json')) return parseExact(new TextDecoder().decode(call.body))
      const format: BodyFormat = type.endsWith('protobuf') ? 'protobuf' : 'yaml'
      const { kind } = call.target
      return decodeBody(call.body, format, { gvk: kind, schema: kind.schema, anyGroupVersion: true }, this.#options.registry, 'Ignore')
        .object
    } catch {
      // The handler also rejected this body, and the response status has the reason.
      return undefined
    }
  }

  #trimmed(object: unknown): unknown {
    return this.#options.verdict.omitManagedFields ? withoutManagedFields(object) : object
  }
}

function userOf({ name, uid, groups, extra }: User): AuditUser {
  return { username: name, ...(uid ? { uid } : {}), ...(groups.length > 0 ? { groups } : {}), ...(extra ? { extra } : {}) }
}

/** Like apimachinery's net.SourceIPs: the addresses from proxy headers, followed by the peer's address. */
function sourcesOf({ headers, remote }: HttpRequest): string[] {
  const forwarded = [...(headers['x-forwarded-for'] ?? '').split(','), headers['x-real-ip'] ?? '']
    .map((one) => one.trim())
    .filter((one) => one !== '')
  const own = remote.replace(/:\d+$/, '').replace(/^::ffff:/, '')
  return [...new Set([...forwarded, own])]
}

function statusOf({ status, message, reason, details, code }: Status): unknown {
  return { metadata: {}, status, message, reason, ...(details ? { details } : {}), code }
}

function withoutManagedFields(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  const object = value as { metadata?: { managedFields?: unknown }; items?: readonly unknown[] }
  const items = object.items ? { items: object.items.map(withoutManagedFields) } : {}
  if (!object.metadata?.managedFields) return object.items ? { ...object, ...items } : object
  const { managedFields: _, ...metadata } = object.metadata
  return { ...object, ...items, metadata }
}

async function* endingWith<T>(chunks: AsyncIterable<T>, ended: () => Promise<void>): AsyncGenerator<T> {
  try {
    yield* chunks
  } finally {
    await ended()
  }
}
