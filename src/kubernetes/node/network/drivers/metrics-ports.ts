/**
 * Serves the metrics ports of the components that use plain HTTP. A component is an actor, and only another actor can read its metrics. So
 * each request is relayed to an API server (apiserver/metrics/components.ts), which identifies the component by the source address of the
 * relayed request.
 */

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { sendRequest } from '../../../../base/machine/http-request.js'
import { type MetricsPort, metricsPortSource, metricsPorts } from '../../../../base/pod-route.js'
import type { Address } from '../protocol.js'
import type { NamespaceSockets } from './namespace-sockets.js'
import type { Relay } from './relay.js'

const idleMs = 10_000
/** The paths that are relayed. The API server gets only the path of a pod's request, and not its headers, query or body. */
const relayedPaths: ReadonlySet<string> = new Set(['/metrics', '/metrics/slis', '/health', '/healthz', '/livez', '/readyz'])

export async function openMetricsPort(
  sockets: NamespaceSockets,
  host: string,
  port: MetricsPort,
  apiServers: readonly Address[],
): Promise<Relay> {
  const http = createServer((request, response) => void relayScrape(request, response, port, apiServers)).setTimeout(idleMs)
  const listener = await sockets.listen({ host, port: metricsPorts[port.component] })
  listener.on('connection', (socket) => http.emit('connection', socket))
  return { close: () => void listener.close() }
}

/** Relays one request to the first API server that responds, and copies the response back. It never rejects. */
export async function relayScrape(
  { url = '' }: IncomingMessage,
  response: ServerResponse,
  from: MetricsPort,
  apiServers: readonly Address[],
): Promise<void> {
  const [path = ''] = url.split('?')
  if (!relayedPaths.has(path)) {
    response.writeHead(404).end('404 page not found\n')
    return
  }
  const closed = new AbortController()
  response.once('close', () => closed.abort())
  for (const server of apiServers) {
    // The certificate is not verified, because the server is on this machine and the request carries no credentials.
    const options = { ...server, path, localAddress: metricsPortSource(from), family: 4, rejectUnauthorized: false }
    const scraped = await sendRequest({ ...options, protocol: 'https:', agent: false, signal: closed.signal }).catch(() => undefined)
    if (!scraped) continue
    response.writeHead(scraped.statusCode ?? 502, { 'content-type': scraped.headers['content-type'] ?? 'text/plain' })
    return pipeline(scraped, response).catch(() => {})
  }
  response.writeHead(503).end('Cannot read the metrics: no API server is running\n')
}
