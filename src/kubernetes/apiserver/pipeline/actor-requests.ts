/** Passes requests that arrive as actor messages to the pipeline. */
import { unreachable } from '../../../base/assert.js'
import { joinBytes } from '../../../base/bytes.js'
import { CodedError } from '../../../base/errors.js'
import { limits } from '../../../base/limits.js'
import type { Received } from '../../../kernel/behaviour.js'
import type { Stream } from '../../../kernel/stream.js'
import type { HttpRequest, HttpResponse } from '../../http/listener.js'
import type { ApiFrame, ApiRequest, ApiResponse } from '../protocol.js'
import type { Pipeline } from './pipeline.js'
import type { Sender, User } from './request.js'

/** Leaves room in the message for the headers. */
const bodyBytesMax = limits.messageBytesMax - 2 * 1024 * 1024

export async function serveCall(pipeline: Pipeline, user: User, request: ApiRequest, received: Received): Promise<ApiResponse> {
  const response = await pipeline.serveAs(user, new ActorRequest(request, received))
  if (response.type === 'stream' || response.type === 'whole') {
    const body = response.type === 'whole' ? bytesOf(response.body) : await collect(asConnection(response.chunks))
    if (body && body.length <= bodyBytesMax) return { status: response.status, headers: flat(response.headers), body }
    // A deletecollection cannot be repeated as a stream, and may return a Status instead of the deleted objects.
    if (request.method === 'DELETE' && response.status === 200)
      return { status: 200, headers: { 'content-type': 'application/json' }, body: bytesOf(successStatus) }
    throw new CodedError('ResponseTooLarge', `The response to ${request.method} ${request.path} exceeds ${bodyBytesMax} bytes`)
  }
  if (response.type === 'cut') throw connectionBroken()
  return { status: 400, headers: { 'content-type': 'text/plain' }, body: bytesOf('Upgrade requests need HTTPS\n') }
}

export async function serveStream(
  pipeline: Pipeline,
  user: User,
  request: ApiRequest,
  stream: Stream<unknown, ApiFrame>,
  received: Received,
): Promise<void> {
  const response = await pipeline.serveAs(user, new ActorRequest(request, received))
  switch (response.type) {
    case 'whole':
      await stream.send({ head: { status: response.status, headers: flat(response.headers) } })
      return sendBytes(stream, bytesOf(response.body))
    case 'stream':
      await stream.send({ head: { status: response.status, headers: flat(response.headers) } })
      for await (const chunk of asConnection(response.chunks)) await sendBytes(stream, bytesOf(chunk))
      return
    case 'cut':
      throw connectionBroken()
    case 'websocket':
    case 'raw':
      return stream.send({ head: { status: 400, headers: {} } })
    default:
      return unreachable(response)
  }
}

/** As over HTTPS, a body that fails midway, such as an extension server's, breaks only this request. An uncoded error would crash the actor. */
async function* asConnection<T>(chunks: AsyncIterable<T>): AsyncGenerator<T> {
  try {
    yield* chunks
  } catch {
    throw connectionBroken()
  }
}

/** Returns undefined if the body does not fit in a message. */
async function collect(chunks: AsyncIterable<string | Uint8Array>): Promise<Uint8Array | undefined> {
  const parts: Uint8Array[] = []
  let size = 0
  for await (const chunk of chunks) {
    parts.push(bytesOf(chunk))
    size += chunk.length
    if (size > bodyBytesMax) return undefined
  }
  return joinBytes(parts)
}

async function sendBytes(stream: Stream<unknown, ApiFrame>, bytes: Uint8Array): Promise<void> {
  if (bytes.length > 0 && bytes.length <= bodyBytesMax) return stream.send({ bytes })
  for (let at = 0; at < bytes.length; at += bodyBytesMax) await stream.send({ bytes: bytes.subarray(at, at + bodyBytesMax) })
}

/** It creates its signal on first use, because signals are expensive and most requests need none. */
class ActorRequest implements HttpRequest {
  readonly method: string
  readonly url: string
  readonly headers: Readonly<Record<string, string>>
  readonly remote: string
  readonly actor: Sender
  readonly local = 'cast'
  readonly #body: Uint8Array
  readonly #received: Received
  #abort: AbortController | undefined

  constructor({ method, path, headers = {}, body = noBytes, cause }: ApiRequest, received: Received) {
    this.method = method
    this.url = path
    this.headers = headers
    this.remote = received.from.name
    this.actor = cause ? { ...received.from, cause } : received.from
    this.#body = body
    this.#received = received
  }

  get signal(): AbortSignal {
    if (this.#abort) return this.#abort.signal
    this.#abort = new AbortController()
    const { signal } = this.#received
    if (signal.aborted) this.abort()
    else signal.addEventListener('abort', () => this.abort(), { once: true })
    return this.#abort.signal
  }

  abort(): void {
    this.#abort ??= new AbortController()
    this.#abort.abort()
  }

  values(name: string): readonly string[] {
    return this.headers[name]?.split(',').map((one) => one.trim()) ?? []
  }

  body(): Promise<Uint8Array> {
    return Promise.resolve(this.#body)
  }

  async *bodyStream(): AsyncGenerator<Uint8Array> {
    yield this.#body
  }
}

/** An actor sees a broken connection as it sees a crash of the server: the request's outcome is unknown. */
function connectionBroken(): CodedError {
  return new CodedError('ActorDown', 'The connection broke; the outcome of the request is unknown')
}

const successStatus = JSON.stringify({ kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Success' })
const noBytes = new Uint8Array(0)
const encoder = new TextEncoder()

function bytesOf(text: string | Uint8Array): Uint8Array {
  return typeof text === 'string' ? encoder.encode(text) : text
}

function flat(headers: Extract<HttpResponse, { type: 'whole' }>['headers']): Record<string, string> {
  return Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, typeof value === 'string' ? value : value.join(', ')]))
}
