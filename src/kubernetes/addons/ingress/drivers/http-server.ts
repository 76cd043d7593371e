/** The IngressServer port on Node's HTTP and HTTPS servers. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { createServer, IncomingMessage, type Server, ServerResponse } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import { createSecureContext, DEFAULT_CIPHERS, type SecureContext } from 'node:tls'
import { ingressRelaySource } from '../../../../base/cluster-names.js'
import { sniPreferences } from '../../../../base/pki/sni.js'
import { destroyIfEndedByReset } from '../../../../base/tcp-reset.js'
import type { NetworkClient } from '../../../node/network/protocol.js'
import { listenAddress } from '../class.js'
import type { Forward, IngressServer, KeyPair, Reply, RequestTarget, Router, Scheme } from '../server.js'
import { type Dial, ReverseProxy } from './proxy.js'

/** Node hands every Upgrade request to the 'upgrade' event. Offers other than WebSocket, such as Java's h2c, must be served as HTTP/1.1. */
class IngressRequest extends IncomingMessage {
  declare offersUpgrade: boolean
  set upgrade(value: boolean) {
    this.offersUpgrade = value
  }
  get upgrade(): boolean {
    return (
      this.offersUpgrade && (this.method === 'CONNECT' || (this.method === 'GET' && this.headers.upgrade?.toLowerCase() === 'websocket'))
    )
  }
}

const serverOptions = {
  IncomingMessage: IngressRequest,
  keepAliveTimeout: 75_000,
  headersTimeout: 60_000,
  requestTimeout: 0,
  maxHeaderSize: 32_768,
  noDelay: true,
}
const connectionsMax = 10_000

export class HttpIngressServer implements IngressServer {
  readonly #router: Router
  readonly #proxy: ReverseProxy
  readonly #defaultKeyPair: KeyPair
  /** By port. */
  readonly #servers = new Map<number, Server<typeof IngressRequest>>()
  readonly #connections = new Set<Socket>()
  readonly #contexts = new WeakMap<KeyPair, SecureContext>()
  readonly #network: NetworkClient | undefined
  readonly #podAddresses = new WeakMap<Socket, Promise<string>>()

  constructor(router: Router, dial: Dial, defaultKeyPair: KeyPair, network?: NetworkClient) {
    this.#network = network
    this.#router = router
    this.#defaultKeyPair = defaultKeyPair
    this.#proxy = new ReverseProxy(async (address, signal) => {
      const socket = await dial(address, signal)
      // With a port map, a pod that does not listen yet resolves to the same port of 127.0.0.1.
      if (socket.remoteAddress !== listenAddress || !this.#servers.has(socket.remotePort ?? 0)) return socket
      socket.destroy()
      throw new Error('the endpoint is the ingress itself')
    })
  }

  async listen(scheme: Scheme, port: number): Promise<number> {
    const server = scheme === 'http' ? createServer(serverOptions) : this.#secureServer()
    server.maxConnections = connectionsMax
    server.on('connection', (socket: Socket) => this.#connections.add(socket.once('close', () => this.#connections.delete(socket))))
    server.on('request', (request, response) => void this.#request(scheme, request, response).catch(() => response.destroy()))
    server.on('upgrade', (request, socket: Socket, head) => void this.#upgrade(scheme, request, socket, head).catch(() => socket.destroy()))
    await once(server.listen(port, listenAddress), 'listening')
    const bound = (server.address() as AddressInfo).port
    this.#servers.set(bound, server)
    return bound
  }

  checkKeyPair(pair: KeyPair): void {
    this.#contextOf(pair)
  }

  close(): void {
    for (const server of this.#servers.values()) server.close()
    this.#servers.clear()
    for (const socket of this.#connections) socket.destroy()
    this.#proxy.close()
  }

  #secureServer(): Server<typeof IngressRequest> {
    return createSecureServer({
      ...serverOptions,
      cert: this.#defaultKeyPair.certificate,
      key: this.#defaultKeyPair.key,
      ...sniPreferences('ec', DEFAULT_CIPHERS),
      SNICallback: (name, done) => done(null, this.#contextOf(this.#router.certificate(name.toLowerCase()) ?? this.#defaultKeyPair)),
    }).on('secureConnection', destroyIfEndedByReset)
  }

  #contextOf(pair: KeyPair): SecureContext {
    const known = this.#contexts.get(pair)
    if (known) return known
    // OpenSSL accepts a key of another type than the certificate's, and fails only in the handshake.
    if (!new X509Certificate(pair.certificate).checkPrivateKey(createPrivateKey(pair.key)))
      throw new Error('tls.key does not match tls.crt')
    const context = createSecureContext({ cert: pair.certificate, key: pair.key })
    this.#contexts.set(pair, context)
    return context
  }

  /** A pod's connection comes through a relay on the host's loopback, and must not pass an allow list as the host's. */
  #clientOf(socket: Socket): string | Promise<string> {
    if (socket.remoteAddress !== ingressRelaySource || !this.#network) return socket.remoteAddress ?? ''
    const found = this.#podAddresses.get(socket) ?? this.#network.query('ingressClient', { sourcePort: socket.remotePort ?? 0 })
    this.#podAddresses.set(socket, found)
    return found
  }

  async #route(scheme: Scheme, request: IncomingMessage): Promise<Forward | Reply> {
    const target = targetOf(scheme, request, await this.#clientOf(request.socket))
    if (!target) return { status: 400, message: 'Invalid host or path' }
    // The ingress is the first proxy, so a client's own values are not trusted.
    const { headers, socket } = request
    headers['x-forwarded-for'] = headers['x-real-ip'] = target.clientIp
    headers['x-forwarded-host'] = headers.host ?? ''
    headers['x-forwarded-port'] = String(socket.localPort)
    headers['x-forwarded-proto'] = scheme
    delete headers.forwarded
    return this.#router.route(target)
  }

  async #request(scheme: Scheme, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const decision = await this.#route(scheme, request)
    const reply = 'status' in decision ? decision : await this.#proxy.request(request, response, decision)
    if (!reply) return
    request.resume()
    send(response, reply)
  }

  async #upgrade(scheme: Scheme, request: IncomingMessage, socket: Socket, head: Buffer): Promise<void> {
    socket.on('error', () => {})
    const decision = await this.#route(scheme, request)
    const reply = 'status' in decision ? decision : await this.#proxy.webSocket(request, socket, head, decision)
    if (!reply) return
    const response = new ServerResponse(request).once('finish', () => socket.destroySoon())
    response.shouldKeepAlive = false
    response.assignSocket(socket)
    send(response, reply)
  }
}

function targetOf(scheme: Scheme, { url = '', headers }: IncomingMessage, clientIp: string): RequestTarget | undefined {
  const parts = /^(?:https?:\/\/([^/?#]+)|(?=\/))(\/[^?#]*)?(\?.*)?$/.exec(url)
  if (!parts) return undefined
  const [, authority, rawPath = '/', query = ''] = parts
  if (authority) headers.host = authority
  const host = /^([\w.-]*?|\[[\da-f:.]+\])\.?(?::\d*)?$/.exec(headers.host?.toLowerCase() ?? '')?.[1]
  if (host === undefined) return undefined
  // The backend gets the path that was matched, so /public/../admin cannot pass as /public.
  const path = /[/\\](\.|%2e)/i.test(rawPath) ? new URL(`http://host${rawPath}`).pathname : rawPath
  return { scheme, host, path, query, clientIp }
}

function send(response: ServerResponse, { status, message, location }: Reply): void {
  response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8', ...(location ? { location } : {}) }).end(`${message}\n`)
}
