/**
 * Sends HTTP/1.1 requests, with Node's client. It follows no redirect and uses no proxy: the caller's `agent`, `createConnection` or
 * `socketPath` decides where a request goes.
 *
 * Requests are sent from many threads and from short commands. In each of them, undici's first request would cost 110 ms and 24 MiB,
 * against 9 ms and 2 MiB here.
 */
import type { ClientRequest, IncomingMessage } from 'node:http'
import type { RequestOptions } from 'node:https'
import type { Socket } from 'node:net'
import { Readable } from 'node:stream'
import { readAtMost } from '../bytes.js'

export interface HttpRequest extends Omit<RequestOptions, 'timeout'> {
  /** The other options override its parts. */
  readonly url?: URL | undefined
  /** The error of an iterable fails the request. */
  readonly body?: string | Uint8Array | Iterable<Uint8Array> | AsyncIterable<Uint8Array> | undefined
  /** Limits the wait for a new connection. */
  readonly connectLimit?: { readonly ms: number; readonly message: string } | undefined
  /** Limits the wait for the response's headers, and then each silence in its body. 0 is no limit. */
  readonly idleMs?: number | undefined
  /** Limits the whole exchange, up to the end of the response's body. */
  readonly timeoutMs?: number | undefined
  /** Called before anything is sent. */
  readonly onRequest?: ((request: ClientRequest) => void) | undefined
}

export interface UpgradeResponse {
  readonly response: IncomingMessage
  /** The connection, if it has left HTTP. The caller must close it. */
  readonly socket?: Socket
}

interface BoundedResponse {
  readonly status: number
  /** Undefined if the body is larger than the limit. */
  readonly body: Uint8Array | undefined
}

/** `idleMs` or `timeoutMs` has passed. */
export class RequestTimeout extends Error {}

/** Node's own modules are loaded on first use. An import of node:http would also load fetch, and one of node:https would load TLS. */
export const httpModuleFor = (protocol: string | null | undefined): Pick<typeof import('node:http'), 'request' | 'Agent'> =>
  protocol === 'https:' ? process.getBuiltinModule('node:https') : process.getBuiltinModule('node:http')

/**
 * Resolves when the response's headers arrive, whatever its status. Rejects with a RequestTimeout, an AbortError, the error of `body`, or
 * Node's error. A later failure is thrown by the response's body.
 */
export async function sendRequest(options: HttpRequest): Promise<IncomingMessage> {
  const { response, socket } = await sendUpgrade(options)
  if (!socket) return response
  socket.destroy()
  throw new Error('the server switched protocols, which was not requested')
}

/** Like sendRequest(), and reads the body. */
export async function boundedRequest(options: HttpRequest & { readonly timeoutMs: number }, bytesMax: number): Promise<BoundedResponse> {
  const response = await sendRequest(options)
  return { status: response.statusCode ?? 0, body: await readAtMost(response, bytesMax) }
}

/** Like sendRequest(), for a CONNECT request or one that the server may upgrade. The signal and the limits end with the upgrade. */
export function sendUpgrade({
  url,
  body,
  signal,
  connectLimit,
  idleMs,
  timeoutMs,
  onRequest,
  ...options
}: HttpRequest): Promise<UpgradeResponse> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) throw abortError(signal)
    const http = httpModuleFor(options.protocol ?? url?.protocol)
    const request = url ? http.request(url, options) : http.request(options)
    let response: IncomingMessage | undefined

    // A request that still waits for its socket reports nothing when it is destroyed, so the promise is rejected here.
    const fail = (error: Error): void => {
      reject(error)
      response?.destroy(error)
      // Without the error: a socket on its way back to the pool has no listener for one.
      request.destroy()
      release()
    }
    const abort = (): void => fail(abortError(signal))
    const silence = (): Error => new RequestTimeout(`no response for ${Number(idleMs) / 1000} s`)
    const failAfter = (ms: number | undefined, error: () => Error) => (ms ? setTimeout(() => fail(error()), ms) : undefined)
    const connectTimer = failAfter(request.reusedSocket ? 0 : connectLimit?.ms, () => new Error(connectLimit?.message))
    const headersTimer = failAfter(idleMs, silence)
    const totalTimer = failAfter(timeoutMs, () => new RequestTimeout(`no response within ${timeoutMs} ms`))
    function release(): void {
      for (const timer of [connectTimer, headersTimer, totalTimer]) clearTimeout(timer)
      signal?.removeEventListener('abort', abort)
    }

    signal?.addEventListener('abort', abort)
    request.once('close', release)
    request.on('error', (error) => {
      reject(error)
      if (!response) release()
    })
    if (connectTimer) request.once('socket', (socket) => whenConnected(socket, () => clearTimeout(connectTimer)))
    request.once('response', (message) => {
      response = message
      clearTimeout(connectTimer)
      clearTimeout(headersTimer)
      if (idleMs) request.setTimeout(idleMs, () => fail(silence()))
      resolve({ response })
    })
    request.once(options.method === 'CONNECT' ? 'connect' : 'upgrade', (message: IncomingMessage, socket: Socket, head: Buffer) => {
      release()
      socket.on('error', () => {})
      if (head.length > 0) socket.unshift(head)
      resolve({ response: message, socket })
    })
    onRequest?.(request)
    writeBody(request, body, fail)
  })
}

function whenConnected(socket: Socket, then: () => void): void {
  if (socket.connecting) socket.once('connect', then)
  else then()
}

function writeBody(request: ClientRequest, body: HttpRequest['body'], fail: (error: Error) => void): void {
  if (body === undefined || typeof body === 'string' || ArrayBuffer.isView(body)) {
    request.end(body)
    return
  }
  // Not pipeline(), which would destroy the source. It can be an incoming request, whose client still needs our response.
  const source = body instanceof Readable ? body : Readable.from(body)
  source.on('error', fail).pipe(request)
}

/** Node's own error for an aborted operation. */
const abortError = (signal: AbortSignal | undefined): Error =>
  Object.assign(new Error('The operation was aborted', { cause: signal?.reason }), { name: 'AbortError', code: 'ABORT_ERR' })
