/** Forwards requests with httpxy, and adds connection pools and failover between endpoints. */
import { Agent, type ClientRequestArgs, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from 'node:http'
import { isIP, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { createProxyServer } from 'httpxy'
import { messageOf } from '../../../../base/errors.js'
import { asNewConnection } from '../../../../base/new-connection.js'
import { wasReset } from '../../../../base/tcp-reset.js'
import type { Address } from '../../../node/network/protocol.js'
import type { Forward, Reply, Scheme } from '../server.js'

export type Dial = (address: Address, signal: AbortSignal) => Promise<Socket>

const connectTimeoutMs = 5_000
/** Below the 5 s after which Node and Apache close an idle connection. */
const idleTimeoutMs = 4_000
const attemptsMax = 3
const idempotentMethods = new Set(['GET', 'HEAD', 'OPTIONS', 'PUT', 'DELETE'])
/** Node has already answered Expect. It frames each body itself, according to Content-Length and Transfer-Encoding. */
const hopByHopHeaders = ['connection', 'keep-alive', 'proxy-connection', 'te', 'trailer', 'upgrade', 'expect']
const keepAlive = { connection: 'keep-alive' }

/** Nothing was sent, so any request may go to another endpoint. */
class ConnectError extends Error {}

/** httpxy always speaks plain HTTP to these connections, which may be tunnels or TLS. */
function agentOf(connect: (address: Address) => Promise<Socket>, isPooled: boolean): Agent {
  return Object.assign(new Agent(isPooled ? { keepAlive: true, timeout: idleTimeoutMs } : {}), {
    createConnection({ host, port }: ClientRequestArgs, done: (error: Error | null, socket?: Socket) => void): undefined {
      connect({ host: host ?? '', port: Number(port) }).then((socket) => done(null, asNewConnection(socket)), done)
    },
  })
}

export class ReverseProxy {
  readonly #proxy = createProxyServer({ preserveHeaderKeyCase: true })
  readonly #dial: Dial
  readonly #pools: Readonly<Record<Scheme, Agent>>

  constructor(dial: Dial) {
    this.#dial = dial
    const pool = (scheme: Scheme) => agentOf((address) => this.#connect(scheme, address), true)
    this.#pools = { http: pool('http'), https: pool('https') }
    this.#proxy.on('proxyRes', (incoming, _request, response) => {
      removeHopByHop(incoming.headers)
      if (!incoming.headers['content-length'] && !incoming.headers['transfer-encoding']) cutOnReset(incoming, response)
      // A stream of events may send nothing for a long time after its headers.
      if (!incoming.headers['content-length']) setImmediate(() => response.headersSent || response.destroyed || response.flushHeaders())
    })
  }

  /** Resolves with a reply if the client has not got a response. */
  request(request: IncomingMessage, response: ServerResponse, forward: Forward): Promise<Reply | undefined> {
    const { headers, method = '' } = request
    const isReplayable = idempotentMethods.has(method) && !headers['transfer-encoding'] && !Number(headers['content-length'])
    removeHopByHop(headers)
    // httpxy copies this to the response.
    headers.connection = response.shouldKeepAlive ? 'keep-alive' : 'close'
    request.url = forward.url
    return withFailover(forward, isReplayable, async (target) => {
      try {
        await this.#proxy.web(request, response, { target, agent: this.#pools[forward.scheme], headers: keepAlive })
      } catch (error) {
        if (!response.headersSent && !response.destroyed) throw error
        if (!response.writableEnded) response.destroy()
      }
    })
  }

  /** Connects first, because httpxy closes the client's socket when an endpoint fails. */
  webSocket(request: IncomingMessage, client: Socket, head: Buffer, forward: Forward): Promise<Reply | undefined> {
    request.url = forward.url
    return withFailover(forward, false, async (target) => {
      const backend = await this.#connect(forward.scheme, target)
      const agent = agentOf(async () => backend, false)
      // httpxy leaves the client paused when the backend closes, which would hide the client's own close.
      backend.once('close', () => setImmediate(() => client.resume()))
      if (!client.destroyed) await this.#proxy.ws(request, client, { target, agent }, head).catch(() => client.destroy())
      backend.destroySoon()
    })
  }

  close(): void {
    for (const pool of Object.values(this.#pools)) pool.destroy()
  }

  async #connect(scheme: Scheme, address: Address): Promise<Socket> {
    const deadline = new AbortController()
    const timer = setTimeout(() => deadline.abort(), connectTimeoutMs)
    try {
      const socket = await this.#dial(address, deadline.signal)
      if (scheme === 'http') return socket
      // Like ingress-nginx, it does not verify backends: their certificates rarely name a pod address.
      const name = isIP(address.host) ? {} : { servername: address.host }
      return connectTls({ socket, rejectUnauthorized: false, ...name }).on('error', () => {})
    } catch (error) {
      throw new ConnectError(deadline.signal.aborted ? `no connection within ${connectTimeoutMs / 1000} s` : messageOf(error))
    } finally {
      clearTimeout(timer)
    }
  }
}

/** A body without a length ends with its connection, and Node takes it for complete even after a reset. */
function cutOnReset(incoming: IncomingMessage, response: ServerResponse): void {
  const { socket } = incoming
  const check = (): void => {
    if (!incoming.complete && wasReset(socket)) response.destroy()
  }
  socket.prependListener('error', check).prependListener('end', check)
  response.once('close', () => socket.off('error', check).off('end', check))
}

async function withFailover(
  forward: Forward,
  isReplayable: boolean,
  send: (endpoint: Address) => Promise<void>,
): Promise<Reply | undefined> {
  const failed: Address[] = []
  let reply: Reply = { status: 503, message: 'The backend Service has no ready endpoints' }
  let endpoint = forward.pick(failed)
  while (endpoint && failed.length < attemptsMax)
    try {
      await send(endpoint)
      return undefined
    } catch (error) {
      reply = { status: 502, message: `The backend failed: ${messageOf(error)}` }
      const wasSent = !(error instanceof ConnectError)
      if (wasSent && !isReplayable) break
      failed.push(endpoint)
      // A lone endpoint gets another try, since it may only have closed a pooled connection.
      endpoint = forward.pick(failed) ?? (wasSent ? endpoint : undefined)
    }
  return reply
}

function removeHopByHop(headers: IncomingHttpHeaders): void {
  for (const token of headers.connection?.split(',') ?? []) {
    const name = token.trim().toLowerCase()
    if (!/^(content-length|transfer-encoding|host|x-forwarded-.*|x-real-ip)$/.test(name)) delete headers[name]
  }
  for (const name of hopByHopHeaders) delete headers[name]
}
