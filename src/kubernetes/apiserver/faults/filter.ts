/**
 * The handler chain's fault injection filter. It can reject or delay a request, drop its response, execute it twice or count it. It runs
 * after authentication, so faults can select a user and treat HTTPS and actor requests alike. views.ts implements the faults that change
 * what reads return. With no active faults, the cost is one check of an empty list.
 */

import { sleep } from '../../../base/clock.js'
import type { Context } from '../../../kernel/context.js'
import {
  ApiError,
  conflict,
  expired,
  forbidden,
  internalError,
  notFound,
  serviceUnavailable,
  timeout,
  tooManyRequests,
  unauthorized,
} from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import type { HttpRequest, HttpResponse } from '../../http/listener.js'
import { forbiddenText } from '../authz/forbidden.js'
import { attributesOf } from '../pipeline/attributes.js'
import type { Handler } from '../pipeline/request.js'
import type { Setbacks } from '../write-history/setbacks.js'
import { RepeatableRequest } from './repeatable-request.js'
import { type ApiSpec, apiSpecs, type FaultRequest, HitCounter, selects } from './selector.js'
import { createViews } from './views.js'

export interface FaultFilter {
  /** Runs `handle` subject to the active faults. Throws injected errors and those of `handle`. */
  around(request: FaultRequest, handle: (incoming: HttpRequest) => Promise<HttpResponse>): Promise<HttpResponse>
  /** Wraps a handler so that its reads and watches are subject to the active faults. */
  view(request: FaultRequest, handler: Handler): Handler
}

/** `revision` returns the watch cache's current revision. */
export function createApiFaults(context: Context, registry: Registry, revision: () => number, setbacks?: Setbacks): FaultFilter {
  const { faults } = context
  const turns = new HitCounter(context.random.fork('api faults'))
  const hit = (id: string, request: FaultRequest): void => {
    faults.hit(id)
    setbacks?.recordHit(id, request)
  }
  const views = createViews({ context, faults, hit, turns, registry, revision })
  const counts = new Map<string, number>()
  const active = (): readonly ApiSpec[] => apiSpecs(faults.of('api'))
  faults.onChange(() => {
    turns.keep(active())
    for (const id of counts.keys()) if (!active().some((spec) => spec.id === id)) counts.delete(id)
  })

  /** Counts a request for an `observe` fault, and delays it if the fault's count is reached. */
  async function observe(spec: ApiSpec & { type: 'observe' }, signal: AbortSignal): Promise<void> {
    const count = (counts.get(spec.id) ?? 0) + 1
    counts.set(spec.id, count)
    faults.hit(spec.id)
    if (count % spec.count === 0 && spec.holdMs > 0) await sleep(context.clock, spec.holdMs, signal).catch(() => undefined)
  }

  async function inject(
    specs: readonly ApiSpec[],
    request: FaultRequest,
    handle: (incoming: HttpRequest) => Promise<HttpResponse>,
  ): Promise<HttpResponse> {
    let { incoming } = request
    let lost = false
    let twice: 'first' | 'second' | undefined
    for (const spec of specs) {
      if (spec.type === 'observe') {
        if (spec.moment === 'before') await observe(spec, incoming.signal)
        continue
      }
      if (!requestFaultTypes.has(spec.type) || !turns.take(spec)) continue
      if (spec.type !== 'latency' || spec.delayMs + spec.jitterMs > 0) hit(spec.id, request)
      if (spec.type === 'latency')
        await sleep(context.clock, spec.delayMs + context.random.float() * spec.jitterMs, incoming.signal).catch(() => undefined)
      else if (spec.type === 'error') throw errorOf(spec, request)
      else if (spec.type === 'response-lost') lost = true
      else if (spec.type === 'applied-twice') twice = spec.answer
    }
    if (twice) incoming = new RepeatableRequest(incoming)
    const response = await settled(() => handle(incoming))
    const second = twice && (await settled(() => handle(incoming)))
    const chosen = second && twice === 'second' ? second : response
    for (const spec of specs)
      if (spec.type === 'observe' && spec.moment === 'after' && succeeded(response)) await observe(spec, incoming.signal)
    if (lost) return { type: 'cut' }
    if ('error' in chosen) throw chosen.error
    return chosen.reply
  }

  return {
    around(request, handle) {
      const all = active()
      if (all.length === 0) return handle(request.incoming)
      const specs = all.filter(({ requests }) => selects(requests, request, registry))
      return specs.length === 0 ? handle(request.incoming) : inject(specs, request, handle)
    },
    view: (request, handler) => views.of(request, handler),
  }
}

const requestFaultTypes: ReadonlySet<string> = new Set<ApiSpec['type']>(['error', 'latency', 'response-lost', 'applied-twice'])

type Settled = { readonly reply: HttpResponse } | { readonly error: unknown }

async function settled(work: () => Promise<HttpResponse>): Promise<Settled> {
  try {
    return { reply: await work() }
  } catch (error) {
    return { error }
  }
}

function succeeded(outcome: Settled): boolean {
  return 'reply' in outcome && 'status' in outcome.reply && outcome.reply.status < 300
}

/** By these, clients such as client-go tell one error from another. */
const otherReasons: Readonly<Record<number, string>> = {
  400: 'BadRequest',
  405: 'MethodNotAllowed',
  406: 'NotAcceptable',
  413: 'RequestEntityTooLarge',
  415: 'UnsupportedMediaType',
  422: 'Invalid',
}

/** Builds an injected error with the text that Kubernetes would give for that status code. */
function errorOf({ code, message, retryAfterSeconds = 1 }: ApiSpec & { type: 'error' }, { info, user }: FaultRequest): ApiError {
  const resource = { group: info.group, resource: info.resource }
  switch (code) {
    case 401:
      return message === undefined ? unauthorized() : new ApiError(401, 'Unauthorized', message)
    case 403:
      return forbidden(resource, info.name, message ?? forbiddenText(attributesOf(info, user, new URLSearchParams())))
    case 404:
      return message === undefined ? notFound(resource, info.name) : new ApiError(404, 'NotFound', message)
    case 409:
      return conflict(
        resource,
        info.name,
        message ?? 'the object has been modified; please apply your changes to the latest version and try again',
      )
    case 410:
      return expired(message ?? 'The resourceVersion for the provided list is too old.')
    case 429:
      return tooManyRequests(message ?? 'The apiserver is overloaded, please try again later.', retryAfterSeconds)
    case 500:
      return internalError(message ?? 'etcdserver: request timed out')
    case 503:
      return serviceUnavailable(message ?? 'apiserver is shutting down')
    case 504:
      return timeout(message ?? 'request did not complete within the allotted timeout', retryAfterSeconds)
    default:
      return new ApiError(code, otherReasons[code] ?? '', message ?? `the server responded with the status code ${code}`)
  }
}
