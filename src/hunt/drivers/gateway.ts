/** An HTTPS endpoint on loopback for one external client. It hands each request to a function, which can hold or drop it. */
import { randomBytes, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { type Duplex, pipeline } from 'node:stream'
import { connect } from 'node:tls'
import { issueByClusterCa } from '../../cluster/handle/drivers/test-certificates.js'
import type { Started } from '../../cluster/lifecycle.js'
import type { Gateway, GatewayOptions } from '../ports.js'

const host = '127.0.0.1'
/** Above the API server's limit, so that a client normally gets the API server's error. */
const bodyBytesMax = 4 * 2 ** 20
const localHeaders = ['authorization', 'connection', 'keep-alive', 'transfer-encoding', 'accept-encoding']

export async function openGateway(cluster: Started, options: GatewayOptions): Promise<Gateway> {
  const { pki, directory } = cluster.environment
  const { name, namespace } = options
  const { certificate: cert, key, ca } = issueByClusterCa(pki, { subject: { commonName: name }, usage: 'server', ipAddresses: [host] })
  const token = randomBytes(24).toString('hex')
  const sockets = new Set<Duplex>()
  const server = createServer({ cert, key, keepAliveTimeout: 0 }, (request, response) => {
    if (hasToken(request, token)) forward(request, response, options).catch(() => response.destroy())
    else response.writeHead(401).end('Unauthorized\n')
  })
  server.on('connection', (socket) => sockets.add(socket.once('close', () => sockets.delete(socket))))
  server.on('upgrade', (request, socket, head) => {
    if (!hasToken(request, token)) return void socket.destroy()
    socket.unshift(head)
    tunnel(cluster, options, request, socket)
  })
  await once(server.listen(0, host).unref(), 'listening')
  const url = `https://${host}:${(server.address() as AddressInfo).port}`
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
  const disconnect = (): void => {
    for (const socket of sockets) socket.destroy()
  }
  return {
    kubeconfigPath,
    disconnect,
    close() {
      server.close()
      disconnect()
    },
  }
}

function hasToken({ headers }: IncomingMessage, token: string): boolean {
  const [given, expected] = [Buffer.from(headers.authorization?.replace(/^bearer /i, '') ?? ''), Buffer.from(token)]
  return given.length === expected.length && timingSafeEqual(given, expected)
}

async function forward(request: IncomingMessage, response: ServerResponse, { serve }: GatewayOptions): Promise<void> {
  const closed = new AbortController()
  response.once('close', () => closed.abort())
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of request) {
    size += chunk.length
    if (size <= bodyBytesMax) chunks.push(chunk)
  }
  if (size > bodyBytesMax) return void response.writeHead(413).end('Request entity too large\n')
  const { method = 'GET', url: path = '/' } = request
  const headers = Object.fromEntries(
    Object.entries(request.headers).flatMap(([name, value]) => (localHeaders.includes(name) ? [] : [[name, String(value)]])),
  )
  for await (const frame of serve({ method, path, headers, body: Buffer.concat(chunks) }, closed.signal)) {
    if ('head' in frame) response.writeHead(frame.head.status, frame.head.headers).flushHeaders()
    else if (!response.write(frame.bytes)) await once(response, 'drain', { signal: closed.signal })
  }
  if (response.headersSent) response.end()
  else response.destroy()
}

function tunnel({ server, environment: { pki } }: Started, { user }: GatewayOptions, request: IncomingMessage, socket: Duplex): void {
  const { certificate: cert, key } = issueByClusterCa(pki, {
    subject: { commonName: user.name, organizations: user.groups },
    usage: 'client',
  })
  const { hostname, port } = new URL(server)
  const upstream = connect({ host: hostname, port: Number(port), ca: pki.caCertificate, cert, key })
  const { authorization: _, ...headers } = request.headersDistinct
  const lines = Object.entries(headers).flatMap(([name, values = []]) => values.map((value) => `${name}: ${value}\r\n`))
  upstream.write(`${request.method} ${request.url} HTTP/1.1\r\n${lines.join('')}\r\n`)
  pipeline(socket, upstream, socket, () => upstream.destroy())
}
