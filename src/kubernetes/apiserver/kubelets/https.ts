/** A kubelet in another process, Troupe's or upstream's. Upgraded connections pass through as bytes. */
import { ApiError, badRequest, internalError } from '../../api/meta/status.js'
import { parseIp } from '../../api/validation/ip.js'
import type { HttpRequest, HttpResponse } from '../../http/listener.js'
import { dialError } from '../../kubelet-api/backend.js'
import type { ExecMethod } from '../../kubelet-api/exec.js'
import type { ExecParams, LogsParams, PodName } from '../../kubelet-api/protocol.js'
import { passThrough, pickHeaders, relayExec, relayedRequest, relayPortForward, type Upgrade } from '../../kubelet-api/relay.js'
import type { RemoteEndpoint } from '../authn/protocol.js'
import type { ForwardedRequest, ForwardedResponse, Forwarding } from '../ports/forwarding.js'
import { reasonOf } from '../ports/outbound.js'
import type { Kubelet } from './kubelet.js'

type Route = Pick<ForwardedRequest, 'at' | 'serverName' | 'connectTimeoutMs'>
type Request = Omit<ForwardedRequest, keyof Route>
type Send = (request: Request) => Promise<ForwardedResponse>

const responseHeaders = ['content-type', 'content-encoding', 'content-length', 'content-range', 'last-modified', 'x-content-type-options']
const errorLengthMax = 50_000

export function httpsKubelet({ forwarding, endpoint, ...route }: Route & { forwarding: Forwarding; endpoint: RemoteEndpoint }): Kubelet {
  const send: Send = (request) => forwarding.forward(endpoint, { ...request, ...route })
  return {
    port: route.at.port,
    logs: (params, signal) => logs(send, params, signal),
    exec: (method, params, incoming) => exec(send, method, params, incoming),
    portForward: (pod, ports, incoming) => portForward(send, pod, ports, incoming),
    proxy: (target, incoming) => proxy(send, target, incoming),
    async dial({ pod, port, tls }, signal) {
      const host = pod?.ip ?? route.at.host
      if (!isGlobalUnicast(host)) throw badRequest('address not allowed')
      return forwarding.connect({ host, port }, { tls, signal })
    },
  }
}

async function logs(
  send: Send,
  { namespace, pod, container, ...options }: LogsParams,
  signal: AbortSignal,
): Promise<AsyncIterable<Uint8Array>> {
  const query = new URLSearchParams(Object.entries(options).map(([name, value]): [string, string] => [name, String(value)]))
  const target = `/containerLogs/${namespace}/${pod}/${container}?${query}`
  return (await expectStatus(200, send({ method: 'GET', target, headers: {}, signal }))).body
}

function exec(send: Send, method: ExecMethod, params: ExecParams, incoming: HttpRequest): Promise<HttpResponse> {
  const query = new URLSearchParams(params.command.map((word): [string, string] => ['command', word]))
  const flags = { input: params.stdin, output: params.stdout, error: params.stderr, tty: params.tty }
  for (const [name, isSet] of Object.entries(flags)) if (isSet) query.append(name, '1')
  return relayExec(upgradeAt(send, `/${method}/${params.namespace}/${params.pod}/${params.container}?${query}`), params, incoming)
}

function portForward(send: Send, { namespace, pod }: PodName, ports: readonly string[], incoming: HttpRequest): Promise<HttpResponse> {
  const query = new URLSearchParams(ports.length > 0 ? { port: ports.join() } : {})
  return relayPortForward(upgradeAt(send, `/portForward/${namespace}/${pod}?${query}`), incoming)
}

async function proxy(send: Send, target: string, incoming: HttpRequest): Promise<HttpResponse> {
  const hasBody = !incoming.upgrade && ['POST', 'PUT', 'PATCH'].includes(incoming.method)
  const response = await send({ ...relayedRequest(incoming), target, body: hasBody ? incoming.bodyStream() : undefined })
  if (response.connection) return passThrough({ headers: response.headers, connection: response.connection })
  if (response.status === 401) throw await errorOf(response)
  const headers = pickHeaders(response.headers, responseHeaders)
  // Clients follow redirects with their credentials, so the only one allowed adds a directory's slash.
  const directory = `${target.split('?', 1)[0]?.split('/').at(-1)}/`
  if (String(response.headers['location']).endsWith(directory)) headers['location'] = `./${directory}`
  return { type: 'stream', status: response.status, headers, chunks: response.body }
}

function upgradeAt(send: Send, target: string): Upgrade {
  return async (request) => {
    const { headers, connection } = await expectStatus(101, send({ ...request, target }))
    if (!connection) throw dialError('the kubelet did not upgrade the connection')
    return { headers, connection }
  }
}

async function expectStatus(status: number, sent: Promise<ForwardedResponse>): Promise<ForwardedResponse> {
  try {
    const response = await sent
    if (response.status === status) return response
    response.connection?.destroy()
    throw await errorOf(response)
  } catch (error) {
    throw error instanceof ApiError ? error : dialError(reasonOf(error))
  }
}

async function errorOf({ status, body }: ForwardedResponse): Promise<ApiError> {
  const decoder = new TextDecoder()
  let text = ''
  for await (const bytes of body) {
    text += decoder.decode(bytes, { stream: true })
    if (text.length > errorLengthMax) break
  }
  const message = text.slice(0, errorLengthMax).trim() || `the kubelet responded with status ${status}`
  // A 401 would tell the user that their own credentials are wrong.
  if (status === 401) return dialError("the kubelet rejected the API server's client certificate; check the kubelet's client CA")
  const reason = { 400: 'BadRequest', 403: 'Forbidden', 404: 'NotFound' }[status]
  return reason ? new ApiError(status, reason, message) : internalError(message)
}

/** Nodes report their own and their pods' addresses, and must not lead the proxy to this host's loopback or to link-local services. */
function isGlobalUnicast(host: string): boolean {
  const ip = parseIp(host)
  // The resolver reads a leading zero as octal.
  if (!ip || /(^|[.:])0\d+(\.|$)/.test(host)) return false
  const [first = 0, second = 0] = ip.bytes
  if (ip.family === 6) return first !== 0 && first < 0xfe
  return first !== 0 && first !== 127 && first < 224 && !(first === 169 && second === 254)
}
