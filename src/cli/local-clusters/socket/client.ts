/** The client side of a cluster's command socket. A response that is cut off is an error, never a shorter response. */
import { type IncomingMessage, request } from 'node:http'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { CodedError, fromWire, messageOf } from '../../../base/errors.js'
import { exactJson } from '../../../kubernetes/api/codec/exact-json.js'

/** A method and a path, as in routes.ts. */
export type Route = `${'GET' | 'POST'} /${string}`

export interface SendOptions {
  /** Sent as JSON. */
  readonly body?: unknown
  /** Sent as it is, in place of `body`. The request fails with its error. */
  readonly upload?: AsyncIterable<Uint8Array> | undefined
  /** The longest silence. Default 10 s; 0 waits for ever. */
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
}

/** Read it in one of these ways, once. Each throws the cluster's CodedError, or 'NotRunning' if it is unreachable or stops early. */
export interface SocketResponse {
  bytes(): AsyncIterable<Buffer>
  text(): Promise<string>
  /** Undefined for an empty body. */
  json<T>(): Promise<T>
  /** One JSON value for each line. */
  lines<T>(): AsyncIterable<T>
  /** Unlike the others, it returns the cluster's error as text. */
  withStatus(): Promise<{ readonly status: number; readonly text: string }>
}

/** The request is sent when the response is read. */
export function send(socketPath: string, route: Route, options: SendOptions = {}): SocketResponse {
  async function* bytes(): AsyncGenerator<Buffer> {
    const response = await open(socketPath, route, options)
    if ((response.statusCode ?? 500) >= 300) throw fromWire(JSON.parse(await text(bodyOf(response))))
    yield* bodyOf(response, options.signal)
  }
  return {
    bytes,
    text: () => text(bytes()),
    json: () => text(bytes()).then((body) => (body === '' ? undefined : JSON.parse(body))),
    async withStatus() {
      const response = await open(socketPath, route, options)
      return { status: response.statusCode ?? 500, text: await text(bodyOf(response, options.signal)) }
    },
    async *lines() {
      const decoder = new TextDecoder()
      let rest = ''
      for await (const chunk of bytes()) {
        const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n')
        rest = lines.pop() ?? ''
        for (const line of lines) yield JSON.parse(line)
      }
    },
  }
}

/** Whether a request failed after its response had begun. */
export const isCutOff = (error: unknown): boolean => error instanceof CutOffError

class CutOffError extends CodedError {
  constructor(cause: unknown) {
    super('NotRunning', 'The response is incomplete: the cluster, or the actor that was sending it, stopped', { cause })
  }
}

function open(socketPath: string, route: string, { body, upload, timeoutMs = 10_000, signal }: SendOptions): Promise<IncomingMessage> {
  const [method, path] = route.split(' ')
  return new Promise((resolve, reject) => {
    const outgoing = request({ socketPath, method, path, signal, ...(timeoutMs ? { timeout: timeoutMs } : {}) }, resolve)
    if (timeoutMs) outgoing.on('timeout', () => outgoing.destroy(new Error(`no response within ${timeoutMs / 1000} s`)))
    outgoing.on('error', (error) => reject(new CodedError('NotRunning', `Cannot reach the cluster: ${messageOf(error)}`)))
    if (!upload) {
      outgoing.end(exactJson(body))
      return
    }
    Readable.from(upload)
      .on('error', (error) => {
        reject(error)
        outgoing.destroy()
      })
      .pipe(outgoing)
  })
}

async function* bodyOf(response: IncomingMessage, signal?: AbortSignal): AsyncGenerator<Buffer, void, void> {
  try {
    yield* response
  } catch (cause) {
    signal?.throwIfAborted()
    throw new CutOffError(cause)
  }
}
