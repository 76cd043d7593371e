/** An HTTPS endpoint on loopback for one external client. It hands each request to a function, which can hold or drop it. */
import { randomBytes, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { Duplex } from 'node:stream'
import { connect } from 'node:tls'
import { readAtMost } from '../../../base/bytes.js'
import { apiServerNames, routerAddresses } from '../../../base/cluster-names.js'
import { lingerMsMax } from '../../../base/linger.js'
import type { ApiGateway, GatewayClient, GatewayOptions } from '../gateway.js'
import { issueByClusterCa } from '../handle/drivers/test-certificates.js'
import type { Started } from '../lifecycle.js'

const host = '127.0.0.1'
/** Above the API server's limit, so that a client normally gets the API server's error. */
const bodyBytesMax = 4 * 2 ** 20
const localHeaders = ['authorization', 'connection', 'keep-alive', 'transfer-encoding', 'accept-encoding']

export async function openApiGateway(cluster: Started, options: GatewayOptions): Promise<ApiGateway & { readonly server: Server }> {
  const { pki, directory } = cluster.environment
  const { name, namespace, user, pods } = options
  const names = pods ? { ipAddresses: [routerAddresses.host], dnsNames: apiServerNames } : { ipAddresses: [host] }
  const { certificate: cert, key, ca } = issueByClusterCa(pki, { subject: { commonName: name }, usage: 'server', ...names })
  const token = randomBytes(24).toString('hex')
  const sockets = new Set<Duplex>()
  const podSockets = new Map<Duplex, string | undefined>()
  let lastExec: string | undefined
  async function authenticate({ headers, socket }: IncomingMessage): Promise<GatewayClient | undefined> {
    const given = headers.authorization?.replace(/^bearer /i, '') ?? ''
    if (!pods) return isSame(given, token) ? { user } : undefined
    const client = await pods.authenticate(given)
    if (socket.destroyed) throw new Error('the connection has closed')
    if (!podSockets.has(socket)) socket.once('close', () => podSockets.delete(socket))
    podSockets.set(socket, client?.pod ?? podSockets.get(socket))
    return client
  }
  const server = createServer({ cert, key, keepAliveTimeout: 0 }, (request, response) => {
    authenticate(request)
      .then((client) => (client ? forward(request, response, options, client) : void response.writeHead(401).end('Unauthorized\n')))
      .catch(() => response.destroy())
  })
  server.on('connection', (socket) => sockets.add(socket.once('close', () => sockets.delete(socket))))
  server.on('upgrade', (request, socket, head) => {
    socket.on('error', () => {}).unshift(head)
    authenticate(request)
      .then((client) => {
        if (!client) {
          socket.destroy()
          return
        }
        const { pathname, searchParams } = new URL(request.url ?? '/', url)
        if (pathname.endsWith('/exec')) lastExec = searchParams.getAll('command').join(' ')
        tunnel(cluster, client, request, socket)
      })
      .catch(() => socket.destroy())
  })
  await once(server.listen(pods?.port ?? 0, host).unref(), 'listening')
  const { port } = server.address() as AddressInfo
  const url = `https://${host}:${port}`
  const kubeconfig = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name, cluster: { server: url, 'certificate-authority-data': btoa(ca) } }],
    users: [{ name, user: { token } }],
    contexts: [{ name, context: { cluster: name, user: name, namespace } }],
    'current-context': name,
  }
  const kubeconfigPath = `${directory}/${name}.kubeconfig`
  await writeFile(kubeconfigPath, JSON.stringify(kubeconfig), { mode: 0o600 })
  const disconnect = (pod?: string): void => {
    for (const socket of pod ? podSockets.keys() : sockets) if (!pod || podSockets.get(socket) === pod) socket.destroy()
  }
  return {
    kubeconfigPath,
    access: { host, port, token, ca },
    disconnect,
    lastExec: () => lastExec,
    server,
    close() {
      server.close()
      disconnect()
    },
  }
}

function isSame(text: string, token: string): boolean {
  const given = Buffer.from(text)
  const expected = Buffer.from(token)
  return given.length === expected.length && timingSafeEqual(given, expected)
}

async function forward(
  request: IncomingMessage,
  response: ServerResponse,
  { serve }: GatewayOptions,
  client: GatewayClient,
): Promise<void> {
  const closed = new AbortController()
  response.once('close', () => closed.abort())
  const body = await readAtMost(request, bodyBytesMax, { drain: true })
  if (!body) {
    response.writeHead(413).end('Request entity too large\n')
    return
  }
  const { method = 'GET', url: path = '/' } = request
  const headers = Object.fromEntries(
    Object.entries(request.headers).flatMap(([name, value]) => (localHeaders.includes(name) ? [] : [[name, String(value)]])),
  )
  for await (const frame of serve({ method, path, headers, body: Buffer.from(body.buffer) }, closed.signal, client)) {
    if ('head' in frame) response.writeHead(frame.head.status, frame.head.headers).flushHeaders()
    else if (!response.write(frame.bytes)) await once(response, 'drain', { signal: closed.signal })
  }
  if (response.headersSent) response.end()
  else response.destroy()
}

function tunnel({ server, environment: { pki } }: Started, { user }: GatewayClient, request: IncomingMessage, socket: Duplex): void {
  if (!socket.readable) {
    socket.destroy()
    return
  }
  const { certificate: cert, key } = issueByClusterCa(pki, {
    subject: { commonName: user.name, organizations: user.groups },
    usage: 'client',
  })
  const { hostname, port } = new URL(server)
  const upstream = connect({ host: hostname, port: Number(port), ca: pki.caCertificate, cert, key })
  const { authorization: _, ...headers } = request.headersDistinct
  const lines = Object.entries(headers).flatMap(([name, values = []]) => values.map((value) => `${name}: ${value}\r\n`))
  upstream.write(`${request.method} ${request.url} HTTP/1.1\r\n${lines.join('')}\r\n`)
  copy(socket, upstream)
  copy(upstream, socket)
}

/** Pipes `from` to `to`. After `from` has closed normally, the peer of `to` gets time to read the rest, and what it sends is discarded. */
function copy(from: Duplex, to: Duplex): void {
  from.on('error', () => {}).pipe(to)
  from.once('close', () => {
    if (!from.readableEnded || to.destroyed) {
      to.destroy()
      return
    }
    const timer = setTimeout(() => to.destroy(), lingerMsMax).unref()
    to.once('close', () => clearTimeout(timer))
    to.unpipe(from).resume()
  })
}
