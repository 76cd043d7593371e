/**
 * The HTTP client for admission and conversion webhooks. Its error texts are those of apiserver/pkg/util/webhook and client-go's REST
 * client.
 */

import { textOfBase64 } from '../../../base/bytes.js'
import { messageOf } from '../../../base/errors.js'
import type { Random } from '../../../base/random.js'
import { exact, exactJson, parseExact } from '../../api/codec/exact-json.js'
import { parseJson } from '../../api/codec/json-text.js'
import { type Gates, isGateOn } from '../../api/gates/history.js'
import { parseApiVersion } from '../../api/meta/object.js'
import type { Status } from '../../api/meta/status.js'
import type { WebhookClientConfig } from '../../api/types/admissionregistration-v1.js'
import type { RemoteEndpoint } from '../authn/protocol.js'
import { type NetworkAddress, type Outbound, type OutboundResponse, reasonOf } from '../ports/outbound.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { serviceAddress } from './service-address.js'
import { isSimulatedService, simulatedReviewResponse } from './simulated-service.js'

export interface Review {
  readonly apiVersion: string
  readonly kind: string
  readonly [field: string]: unknown
}

interface WebhookCall {
  readonly client: WebhookClientConfig
  readonly review: Review
  readonly timeoutMs: number
  /** Whether to pass the timeout to the webhook as a query parameter. */
  readonly sendsTimeout: boolean
  readonly userAgent: string
  readonly signal?: AbortSignal | undefined
}

/** Resolves with a response of the same kind and version as the request. Rejects with an Error that has upstream's text. */
export type CallWebhook = (call: WebhookCall) => Promise<Review>

export interface WebhookClientOptions {
  /** If absent, as in most simulations, every call to a real server fails. */
  readonly outbound?: Outbound | undefined
  readonly lookup: Lookup
  readonly random: Random
  readonly gates?: Gates
}

/** The number of endpoints to cache, each with its connection pool. */
const endpointsMax = 200
const httpsPort = 443

export function createWebhookClient({ outbound, lookup, random, gates = {} }: WebhookClientOptions): CallWebhook {
  const balancesCalls = isGateOn('WebhookRoundTripLoadBalancing', gates)
  /** Without load balancing, a call goes where there is an idle connection. The most recently used one is last. */
  const idle = new WeakMap<RemoteEndpoint, NetworkAddress[]>()
  const endpoints = new Map<string, RemoteEndpoint>()
  const endpointOf = (client: WebhookClientConfig, query: string): RemoteEndpoint => {
    const key = JSON.stringify([client, query])
    const known = endpoints.get(key)
    if (known) return known
    if (endpoints.size >= endpointsMax) endpoints.delete(endpoints.keys().next().value as string)
    const made = makeEndpoint(client, query)
    endpoints.set(key, made)
    if (!balancesCalls) idle.set(made, [])
    return made
  }
  return async ({ client, review, timeoutMs, sendsTimeout, userAgent, signal }) => {
    const service = client.service && { ...client.service, port: client.service.port ?? httpsPort }
    if (service && isSimulatedService(lookup, service))
      return { apiVersion: review.apiVersion, kind: review.kind, response: simulatedReviewResponse(review, service) }
    const endpoint = endpointOf(client, sendsTimeout ? `?timeout=${Math.ceil(timeoutMs / 1000)}s` : '')
    let response: OutboundResponse
    try {
      const at = service && serviceAddress(lookup, random, service, idle.get(endpoint)?.pop())
      if (!outbound) throw new Error('dial tcp: network is unreachable')
      response = await outbound.request(endpoint, { method: 'POST', body: exactJson(review), timeoutMs, userAgent, at, signal })
      if (at) idle.get(endpoint)?.push(at)
    } catch (error) {
      throw new Error(`Post ${JSON.stringify(endpoint.url)}: ${reasonOf(error)}`, { cause: error })
    }
    return decodeResponse(response, review)
  }
}

/** The webhook responded with an HTTP error status. */
export class WebhookRefusal extends Error {
  readonly code: number
  constructor(code: number, message: string) {
    super(message)
    this.code = code
  }
}

/** Drops repeated and trailing slashes, as client-go does. envtest's webhook URLs have the form `https://host//path`. */
const cleanPath = (path: string): string => `/${path.split('/').filter(Boolean).join('/')}`

function makeEndpoint({ url = '', service, caBundle }: WebhookClientConfig, query: string): RemoteEndpoint {
  const ca = caBundle ? { ca: textOfBase64(caBundle) } : {}
  if (!service) return { url: `${url.replace(/(?<=^\w+:\/\/[^/]+)\/.*/, cleanPath)}${query}`, ...ca }
  const serverName = `${service.name}.${service.namespace}.svc`
  return { url: `https://${serverName}:${service.port ?? httpsPort}${cleanPath(service.path ?? '')}${query}`, serverName, ...ca }
}

function decodeResponse({ status, body }: OutboundResponse, { kind, apiVersion }: Review): Review {
  if (status < 200 || status > 206) throw new WebhookRefusal(status, refusalOf(status, body))
  if (body === '') throw new Error(`0-length response with status code: ${status} and content type: application/json`)
  const received = parsed(body)
  if (typeof received !== 'object' || received === null)
    throw new Error("couldn't get version/kind; json parse error: json: cannot unmarshal the response into an object")
  const other = (received.kind && received.kind !== kind) || (received.apiVersion && received.apiVersion !== apiVersion)
  if (other) throw new Error(mismatch(received, { kind, apiVersion }))
  return { kind: '', apiVersion: '', ...received }
}

/** If parsing fails, parses again with the slower parser that produces Go's error texts. */
function parsed(body: string): Partial<Review> {
  try {
    return parseExact(body) as Partial<Review>
  } catch {
    try {
      return exact(parseJson(body).value) as Partial<Review>
    } catch (error) {
      throw new Error(`couldn't get version/kind; json parse error: ${messageOf(error)}`)
    }
  }
}

/** The error of upstream's serializer for a response of the wrong kind or version. */
function mismatch({ kind = '', apiVersion = '' }: Partial<Review>, sent: Pick<Review, 'kind' | 'apiVersion'>): string {
  const was = parseApiVersion(apiVersion)
  const is = parseApiVersion(sent.apiVersion)
  if (kind === sent.kind && was && was.group === is?.group && /^v1(beta1)?$/.test(was.version))
    return `converting (${was.version}.${kind}) to (${is.version}.${kind}): unknown conversion`
  return `no kind ${JSON.stringify(kind)} is registered for version ${JSON.stringify(apiVersion)} in scheme "pkg/runtime/scheme.go:111"`
}

const refusals: Readonly<Record<number, string>> = {
  400: 'the server rejected our request for an unknown reason',
  401: 'the server has asked for the client to provide credentials',
  404: 'the server could not find the requested resource',
  405: 'the server does not allow this method on the requested resource',
  409: 'the server reported a conflict',
  422: 'the server rejected our request due to an error in our request',
  429: 'the server has received too many requests and has asked us to try again later',
  503: 'the server is currently unable to handle the request',
  504: 'the server was unable to return a response in the time allotted, but may still be processing the request',
}

/** The message for an HTTP error: the one in its Status body, or else a generic one for its code (NewGenericServerResponse). */
function refusalOf(code: number, body: string): string {
  try {
    const { kind, message } = JSON.parse(body) as Partial<Status>
    if (kind === 'Status' && message) return message
  } catch {
    // The body is plain text.
  }
  const text = body.trim() || 'unknown'
  if (code === 403 || code === 406 || code === 415) return text
  if (refusals[code]) return refusals[code]
  if (code >= 500) return `an error on the server (${JSON.stringify(text)}) has prevented the request from succeeding`
  return `the server responded with the status code ${code} but did not return more information`
}
