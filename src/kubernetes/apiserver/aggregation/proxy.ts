/**
 * Proxies requests to extension servers. The user's identity goes in X-Remote-* headers, which the extension server trusts because of this
 * server's client certificate (kube-aggregator's pkg/apiserver/handler_proxy.go).
 */

import type { Random } from '../../../base/random.js'
import type { HttpRequest, HttpResponse } from '../../http/listener.js'
import { splice } from '../../http/upgrade.js'
import { serviceAddress } from '../egress/service-address.js'
import type { User } from '../pipeline/request.js'
import type { Forwarding } from '../ports/forwarding.js'
import { type HeaderValues, type NetworkAddress, reasonOf } from '../ports/outbound.js'
import { unforwardedHeaders } from '../streaming/proxy-headers.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { hostOf } from './availability.js'
import { type ExtensionServer, userHeaders } from './extension-server.js'

export interface ProxyOptions {
  readonly lookup: Lookup
  readonly random: Random
  readonly forwarding: Forwarding | undefined
}

export interface ForwardedCall {
  readonly incoming: HttpRequest
  readonly user: User
  readonly auditId: string
}

/** Never rejects. Responds with 503 if the server is unavailable. */
export async function forwardTo(
  server: ExtensionServer,
  call: ForwardedCall,
  { lookup, random, forwarding }: ProxyOptions,
): Promise<HttpResponse> {
  const { incoming } = call
  if (!server.available) return plain(503, 'service unavailable')
  if (server.simulated) return simulatedResponse(server, incoming.url)
  let at: NetworkAddress
  try {
    at = serviceAddress(lookup, random, server.service)
  } catch {
    return plain(503, 'service unavailable')
  }
  if (!forwarding) return plain(503, 'error trying to reach service: network is unreachable')
  try {
    const { method, url: target, signal } = incoming
    const hasBody = method !== 'GET' && method !== 'HEAD' && !incoming.upgrade
    const body = hasBody ? { body: incoming.bodyStream() } : {}
    const response = await forwarding.forward(server.endpoint, { method, target, at, signal, headers: headersOf(call, at), ...body })
    const { connection, status } = response
    if (connection) return { type: 'raw', headers: mutable(response.headers), run: (client) => splice(client, connection) }
    if (status >= 300 && status < 400 && status !== 304)
      return plain(502, 'the backend attempted to redirect this request, which is not permitted', '')
    return { type: 'stream', status, headers: forwardable(response.headers), chunks: response.body }
  } catch (error) {
    return plain(503, `error trying to reach service: ${reasonOf(error)}`)
  }
}

function simulatedResponse({ group, version }: ExtensionServer, url: string): HttpResponse {
  const groupVersion = `${group}/${version}`
  if (url.replace(/\/?(\?.*)?$/, '') !== `/apis/${groupVersion}`)
    return plain(503, `${groupVersion} has no resources, because the pods that serve it are simulated`)
  const body = JSON.stringify({ kind: 'APIResourceList', apiVersion: 'v1', groupVersion, resources: [] })
  return { type: 'whole', status: 200, headers: { 'content-type': 'application/json' }, body }
}

function headersOf({ incoming, user, auditId }: ForwardedCall, at: NetworkAddress): HeaderValues {
  const headers: Record<string, string | readonly string[]> = {}
  for (const name of Object.keys(incoming.headers)) {
    if (unforwardedHeaders.has(name) || name.startsWith(':') || name.startsWith('impersonate-') || name.startsWith('x-remote-')) continue
    headers[name] = incoming.headers[name] as string
  }
  const client = incoming.remote.replace(/:\d+$/, '').replace(/^::ffff:/, '')
  const before = incoming.headers['x-forwarded-for']
  return {
    ...headers,
    host: hostOf(at),
    'audit-id': auditId,
    'x-forwarded-for': before === undefined ? client : `${before}, ${client}`,
    'x-forwarded-host': hostOf(at),
    'x-forwarded-proto': 'https',
    'x-forwarded-uri': incoming.url.replace(/\?.*/, ''),
    ...userHeaders(user),
    ...(incoming.upgrade ? { connection: 'Upgrade', upgrade: incoming.headers['upgrade'] ?? '' } : {}),
  }
}

const mutable = (headers: HeaderValues): Record<string, string | readonly string[]> => ({ ...headers })

function forwardable(headers: HeaderValues): Record<string, string | readonly string[]> {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !unforwardedHeaders.has(name)))
}

/** A plain-text error in the format of Go's net/http. */
function plain(status: number, text: string, end = '\n'): HttpResponse {
  return {
    type: 'whole',
    status,
    headers: { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff' },
    body: `${text}${end}`,
  }
}
