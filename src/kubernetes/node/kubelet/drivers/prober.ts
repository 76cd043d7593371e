/** The Prober port on sockets: HTTP, TCP and gRPC checks. Node's HTTP modules are loaded on first use, to keep the kubelet's start short. */

import type { IncomingMessage } from 'node:http'
import { isIP, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { defaultKubernetesVersion } from '../../../../base/kubernetes-version.js'
import { sendRequest } from '../../../../base/machine/http-request.js'
import { relayedSocket } from '../../../../base/machine/relayed-socket.js'
import { asNewConnection } from '../../../../base/new-connection.js'
import { put } from '../../../../base/records.js'
import { type Dial, dialHost } from '../../network/drivers/dial.js'
import type { Address } from '../../network/protocol.js'
import type { HttpRequest, ProbeResult, Prober } from '../probes.js'

const redirectsMax = 10
const bodyBytesMax = 10 * 1024

/** gRPC's first connection back-off. */
const grpcRetryMs = 1_000

/** With `retryMs`, it tries until the check's deadline. */
type Connect = (address: Address, retryMs?: number) => Promise<Socket>

/** Creates a Prober that connects through `dial`. It never rejects: every error is a failed check. */
export function createProber(dial: Dial = dialHost, kubernetesVersion = defaultKubernetesVersion): Prober {
  const userAgent = `kube-probe/${kubernetesVersion}`
  const hookAgent = `kube-lifecycle/${kubernetesVersion}`
  /** Runs a check under its deadline, then closes its connections. */
  async function attempt(
    { host, port, timeoutMs }: Address & { readonly timeoutMs: number },
    messages: { readonly timeout: string; readonly errorPrefix: string },
    check: (connect: Connect) => Promise<ProbeResult>,
  ): Promise<ProbeResult> {
    const finished = new AbortController()
    const connect: Connect = async (address, retryMs) => {
      const socket = await dial(address, finished.signal).catch(async (error: unknown) => {
        if (!retryMs) throw error
        await sleep(retryMs, undefined, { signal: finished.signal })
        return connect(address, retryMs)
      })
      if (finished.signal.aborted) socket.destroy()
      finished.signal.addEventListener('abort', () => socket.destroy())
      return socket
    }
    let timer: NodeJS.Timeout | undefined
    const timedOut = new Promise<ProbeResult>(
      (resolve) => (timer = setTimeout(resolve, timeoutMs, { ok: false, message: messages.timeout })),
    )
    try {
      return await Promise.race([check(connect), timedOut])
    } catch (error) {
      if (isNotTls(error as Error))
        return { ok: false, message: `${messages.errorPrefix}http: server gave HTTP response to HTTPS client`, isPlainHttp: true }
      return { ok: false, message: messages.errorPrefix + dialError(error as Error, host, port) }
    } finally {
      clearTimeout(timer)
      finished.abort()
    }
  }
  return {
    http(target) {
      const errorPrefix = `Get "${urlOf(target)}": `
      const timeout = `${errorPrefix}context deadline exceeded (Client.Timeout exceeded while awaiting headers)`
      return attempt(target, { timeout, errorPrefix }, (connect) => checkHttp(connect, target, target.isHook ? hookAgent : userAgent))
    },
    tcp: (target) =>
      attempt(target, { timeout: `dial tcp ${target.host}:${target.port}: i/o timeout`, errorPrefix: '' }, async (connect) => {
        await connect(target)
        return { ok: true, message: '' }
      }),
    grpc(target) {
      const timeout = `timeout: failed to connect service "${target.host}:${target.port}" within ${target.timeoutMs / 1000}s: context deadline exceeded`
      return attempt(target, { timeout, errorPrefix: 'error: ' }, (connect) => checkGrpc(connect, target, userAgent))
    },
  }
}

const urlOf = ({ scheme, host, port, path }: HttpRequest): string => `${scheme}://${host}:${port}${path}`

async function checkHttp(connect: Connect, first: HttpRequest, userAgent: string): Promise<ProbeResult> {
  let target = first
  for (let redirects = 0; redirects < redirectsMax; redirects++) {
    const response = await get(connect, target, userAgent)
    const { statusCode: status = 0, headers } = response
    if (status < 200 || status >= 400) return { ok: first.isHook === true, message: `HTTP probe failed with statuscode: ${status}` }
    if (status < 300) return { ok: true, message: String(await readTruncated(response)) }
    const to = headers.location ? new URL(headers.location, urlOf(target)) : undefined
    if (to?.hostname !== target.host)
      return { ok: true, message: `Probe terminated redirects, Response body: ${await readTruncated(response)}` }
    const scheme = to.protocol === 'https:' ? 'https' : 'http'
    target = { ...target, scheme, path: to.pathname + to.search, port: Number(to.port) || (scheme === 'https' ? 443 : 80) }
  }
  throw new Error(`stopped after ${redirectsMax} redirects`)
}

async function get(
  connect: Connect,
  { scheme, host, port, path, headers: custom }: HttpRequest,
  userAgent: string,
): Promise<IncomingMessage> {
  const tls = scheme === 'https' ? await import('node:tls') : undefined
  const headers: Record<string, string> = { host: `${host}:${port}`, 'user-agent': userAgent, accept: '*/*', connection: 'close' }
  for (const { name, value } of custom) put(headers, name.toLowerCase(), value)
  const socket = await connect({ host, port })
  const createConnection = () =>
    asNewConnection(tls?.connect({ socket, rejectUnauthorized: false, ...(isIP(host) ? {} : { servername: host }) }) ?? socket)
  return sendRequest({ path: path.replace(/[^!-~]+/g, encodeURI), headers, createConnection })
}

async function readTruncated(stream: AsyncIterable<Buffer>): Promise<Buffer> {
  let body = Buffer.alloc(0)
  for await (const chunk of stream) {
    body = Buffer.concat([body, chunk])
    if (body.length >= bodyBytesMax) break
  }
  return body.subarray(0, bodyBytesMax)
}

/** A length-prefixed HealthCheckRequest, whose field 1 is the service's name. */
function healthCheckRequest(service: string): Buffer {
  const name = Buffer.from(service)
  const head = [0, 0, 0, 0, 0, ...(name.length > 0 ? [0x0a] : [])]
  for (let rest = name.length; rest > 0; rest >>= 7) head.push(rest > 0x7f ? (rest & 0x7f) | 0x80 : rest)
  const message = Buffer.concat([Buffer.from(head), name])
  message.writeUInt32BE(message.length - 5, 1)
  return message
}

async function checkGrpc(
  connect: Connect,
  { host, port, service }: Address & { readonly service: string },
  userAgent: string,
): Promise<ProbeResult> {
  const http2 = await import('node:http2')
  const socket = await connect({ host, port }, grpcRetryMs)
  const session = http2.connect(`http://${host}:${port}`, { createConnection: () => relayedSocket(socket) }).on('error', () => {})
  try {
    const stream = session.request({
      ':method': 'POST',
      ':path': '/grpc.health.v1.Health/Check',
      'content-type': 'application/grpc',
      te: 'trailers',
      'user-agent': userAgent,
    })
    const headers: Record<string, string> = {}
    for (const event of ['response', 'trailers']) stream.on(event, (received) => Object.assign(headers, received))
    const body = await readTruncated(stream.end(healthCheckRequest(service)))
    const { 'grpc-status': code = '0', 'grpc-message': description = '' } = headers
    if (code !== '0') throw new Error(`rpc error: code = ${code} desc = ${description}`)
    // Field 1 of HealthCheckResponse.
    const status = (body[5] === 0x08 && ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN'][body[6] ?? 0]) || 'UNKNOWN'
    return status === 'SERVING'
      ? { ok: true, message: 'service healthy' }
      : { ok: false, message: `service unhealthy (responded with "${status}")` }
  } finally {
    session.destroy()
  }
}

/** OpenSSL's reasons for a first record that is not TLS, which depend on its version. During a write, the error's code is only EPROTO. */
const isNotTls = ({ message }: Error): boolean => /SSL routines:.*(wrong version number|packet length too long)/.test(message)

/** Go's wording of the common connection errors. */
function dialError(error: Error & { code?: string }, host: string, port: number): string {
  switch (error.code) {
    case 'ECONNREFUSED':
      return `dial tcp ${host}:${port}: connect: connection refused`
    case 'EHOSTUNREACH':
      return `dial tcp ${host}:${port}: connect: no route to host`
    case 'ECONNRESET':
      return `read tcp ${host}:${port}: read: connection reset by peer`
    default:
      return error.message
  }
}
