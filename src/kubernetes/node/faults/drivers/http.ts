/**
 * Redirects a pod's connections to one port number, incoming and outgoing, through an HTTP/1 proxy. It applies abort, delay, replace and
 * patch, in that order.
 */

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { pipeline } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { readAtMost } from '../../../../base/bytes.js'
import { sendRequest } from '../../../../base/machine/http-request.js'
import { asNewConnection } from '../../../../base/new-connection.js'
import type { HttpEffect } from '../../../../base/pod-effects.js'
import { mergePatch } from '../../../api/patch/merge-patch.js'
import { matchesWildcard } from '../wildcard.js'
import type { FaultScope } from './scope.js'

interface Content {
  readonly headers: NodeJS.Dict<string[]>
  readonly body: AsyncIterable<Buffer> | Buffer[]
}

/** Only a body that is patched is held in memory. */
const patchedBytesMax = 16 * 1024 * 1024

/** The proxy makes its outgoing connections from this address, which exempts them from the redirect. */
const proxyAddress = '127.255.255.254'

export async function interceptHttp(scope: FaultScope, effect: HttpEffect): Promise<void> {
  const { sockets, config } = scope.pod
  const port = Number(effect.port)
  const onHit = (): void => {
    if (effect.abort || effect.delay || Object.keys({ ...effect.replace, ...effect.patch }).length > 0) scope.meter.hits++
  }
  const serve = (host: string, dial: (client: Socket) => Promise<Socket>): Promise<number> => {
    const proxy = createServer({ requireHostHeader: false }, (request, response) => {
      exchange(request, response, effect, dial, onHit).catch(() => response.destroy())
    })
    return scope.listen(host, (socket) => proxy.emit('connection', socket))
  }
  // No redirect covers a connection that stays inside the pod.
  const incomingPort = await serve(config.ip, () => sockets.connect({ host: config.ip, port }))
  const outgoingPort = await serve('127.0.0.1', async ({ remoteAddress: host }) => {
    if (!host) throw new Error('the client has closed the connection')
    return sockets.connect({ host, port }, proxyAddress)
  })
  const incoming = `iifname "eth0" tcp dport ${port}`
  const outgoing = `oifname "eth0" ip saddr != ${proxyAddress} tcp dport ${port}`
  await scope.addTable({
    incoming: { hook: 'nat hook prerouting priority -100', rules: [`${incoming} redirect to :${incomingPort}`] },
    outgoing: { hook: 'nat hook output priority -100', rules: [`${outgoing} redirect to :${outgoingPort}`] },
    sources: {
      hook: 'nat hook postrouting priority 100',
      rules: [
        // Node cannot read SO_ORIGINAL_DST, so the proxy gets the original destination as the connection's source.
        `ip daddr 127.0.0.1 tcp dport ${outgoingPort} snat to ct original ip daddr`,
        `ip saddr ${proxyAddress} snat to ${config.ip}`,
      ],
    },
    // A connection from before the fault would bypass the proxy.
    earlierIncoming: { hook: 'filter hook input priority 0', rules: [`${incoming} reject with tcp reset`] },
    earlierOutgoing: { hook: 'filter hook output priority 0', rules: [`${outgoing} reject with tcp reset`] },
  })
}

async function exchange(
  request: IncomingMessage,
  response: ServerResponse,
  effect: HttpEffect,
  dial: (client: Socket) => Promise<Socket>,
  onHit: () => void,
): Promise<void> {
  const { socket: client } = request
  const closed = new AbortController()
  const { signal } = closed
  response.once('close', () => closed.abort())
  const isSelected = matchesRequest(request, effect)
  const onRequest = isSelected && effect.target === 'Request' ? effect : undefined
  if (onRequest) onHit()
  const { headers, body } = await transform(request, onRequest, signal)
  // A patch needs an uncompressed response, and the proxy does not switch protocols.
  if (isSelected && effect.target === 'Response' && effect.patch?.body) delete headers['accept-encoding']
  delete headers['upgrade']
  const socket = await dial(client)
  try {
    const method = onRequest?.replace?.method ?? request.method
    const createConnection = () => asNewConnection(socket)
    const answer = await sendRequest({ createConnection, method, path: urlOf(request, onRequest), headers, body, setHost: false, signal })
    const matches = (effect.code ?? answer.statusCode) === answer.statusCode && hasHeaders(answer, effect.response_headers)
    const onResponse = isSelected && matches && effect.target === 'Response' ? effect : undefined
    if (onResponse) onHit()
    const content = await transform(answer, onResponse, signal)
    await pipeline(content.body, response.writeHead(onResponse?.replace?.code ?? answer.statusCode ?? 502, content.headers))
  } finally {
    socket.destroy()
  }
}

function matchesRequest(request: IncomingMessage, { path = '*', method, request_headers }: HttpEffect): boolean {
  const hasMethod = method === undefined || method.toUpperCase() === request.method
  return hasMethod && matchesWildcard(path, request.url?.split('?')[0] ?? '') && hasHeaders(request, request_headers)
}

function hasHeaders({ headersDistinct }: IncomingMessage, wanted: Readonly<Record<string, string>> = {}): boolean {
  return Object.entries(wanted).every(([name, value]) => headersDistinct[name.toLowerCase()]?.includes(value))
}

function urlOf({ url = '/' }: IncomingMessage, { replace, patch }: Partial<HttpEffect> = {}): string {
  const [own = ''] = url.split('?')
  const path = replace?.path ?? own
  const search = url.slice(own.length)
  if (!replace?.queries && !patch?.queries) return path + search
  const query = new URLSearchParams(search)
  for (const [name, value] of Object.entries(replace?.queries ?? {})) query.set(name, value)
  for (const [name, value] of patch?.queries ?? []) query.append(name, value)
  return `${path}?${query}`
}

/** A rejection closes the connection. */
async function transform(message: IncomingMessage, effect: HttpEffect | undefined, signal: AbortSignal): Promise<Content> {
  const { abort, delay, replace, patch } = effect ?? {}
  if (abort) throw new Error('aborted by the fault')
  if (delay) await sleep(delay, undefined, { signal })
  const headers: Content['headers'] = Object.assign(Object.create(null), message.headersDistinct)
  let body = replace?.body === undefined ? undefined : Buffer.from(replace.body, 'base64')
  if (patch?.body)
    body = Buffer.from(JSON.stringify(mergePatch(jsonOrNull(body ?? (await readBody(message))), JSON.parse(patch.body.value))))
  if (body) {
    message.resume()
    delete headers['transfer-encoding']
    delete headers['content-encoding']
    headers['content-length'] = [String(body.length)]
  }
  for (const [name, value] of Object.entries(replace?.headers ?? {})) headers[name.toLowerCase()] = [value]
  for (const [name, value] of patch?.headers ?? []) headers[name.toLowerCase()] = [...(headers[name.toLowerCase()] ?? []), value]
  return { headers, body: body ? [body] : message }
}

async function readBody(message: IncomingMessage): Promise<Buffer> {
  const body = await readAtMost(message, patchedBytesMax)
  if (!body) throw new Error('the body is too large to patch')
  return Buffer.from(body.buffer)
}

function jsonOrNull(bytes: Buffer) {
  try {
    return JSON.parse(bytes.toString())
  } catch {
    return null
  }
}
