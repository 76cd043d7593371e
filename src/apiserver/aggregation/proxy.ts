/**
 * Hands requests on to extension servers, with who asks in headers that they believe because of this server's certificate
 * (kube-aggregator's pkg/apiserver/handler_proxy.go).
 */

import type { Random } from '../../base/random.js'
import type { Incoming, Reply } from '../../http/listener.js'
import { splice } from '../../http/upgrade.js'
import { serviceAddress } from '../egress/service-address.js'
import type { User } from '../pipeline/request.js'
import type { Forwarding } from '../ports/forwarding.js'
import { type HeaderValues, type NetworkAddress, reasonOf } from '../ports/outbound.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { hostOf } from './availability.js'
import { type ExtensionServer, userHeaders } from './extension-server.js'

export interface ProxyOptions {
  readonly lookup: Lookup
  readonly random: Random
  readonly forwarding: Forwarding | undefined
}

/** Of one connection only, or meant for this server. */
const ownHeaders: ReadonlySet<string> = new Set([
  'authorization',
  'connection',
  'host',
  'keep-alive',
  'proxy-authenticate',
  'proxy-authorization',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
])

export interface ForwardedCall {
  readonly incoming: Incoming
  readonly user: User
  readonly auditId: string
}

/** Always an answer: 503 when the server cannot be had. */
export async function forwardTo(
  server: ExtensionServer,
  call: ForwardedCall,
  { lookup, random, forwarding }: ProxyOptions,
): Promise<Reply> {
  const { incoming } = call
  if (!server.available) return plain(503, 'service unavailable')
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
    const answer = await forwarding.forward(server.endpoint, { method, target, at, signal, headers: headersOf(call, at), ...body })
    const { connection, status } = answer
    if (connection) return { type: 'raw', headers: mutable(answer.headers), run: (client) => splice(client, connection) }
    if (status >= 300 && status < 400 && status !== 304)
      return plain(502, 'the backend attempted to redirect this request, which is not permitted', '')
    return { type: 'stream', status, headers: keptOf(answer.headers), chunks: answer.body }
  } catch (error) {
    return plain(503, `error trying to reach service: ${reasonOf(error)}`)
  }
}

function headersOf({ incoming, user, auditId }: ForwardedCall, at: NetworkAddress): HeaderValues {
  const headers: Record<string, string | readonly string[]> = {}
  for (const name of Object.keys(incoming.headers)) {
    if (ownHeaders.has(name) || name.startsWith(':') || name.startsWith('impersonate-') || name.startsWith('x-remote-')) continue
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

function keptOf(headers: HeaderValues): Record<string, string | readonly string[]> {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !ownHeaders.has(name)))
}

/** As net/http writes errors. */
function plain(status: number, text: string, end = '\n'): Reply {
  return {
    type: 'whole',
    status,
    headers: { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff' },
    body: `${text}${end}`,
  }
}
