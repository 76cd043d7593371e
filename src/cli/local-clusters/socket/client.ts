/** The client side of a cluster's command socket. A response that is cut off is an error, never a shorter response. */
import type { IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'
import { CodedError, messageOf } from '../../../base/errors.js'
import { sendRequest } from '../../../base/machine/http-request.js'
import { resultOf } from '../../../cluster/threads/control/wire.js'
import { exactJson, parseExact } from '../../../kubernetes/api/codec/exact-json.js'

export interface SendOptions {
  /** Sent as JSON. */
  readonly body?: unknown
  /** Sent as it is, in place of `body`. The request fails with its CodedError. */
  readonly upload?: AsyncIterable<Uint8Array> | undefined
  /** The longest silence. Default 10 s; 0 waits for ever. */
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
}

/** The cluster stopped, or the connection broke, after a response had begun. */
export class CutOffError extends CodedError {
  constructor(cause: unknown) {
    super('NotRunning', 'The response is incomplete: the cluster, or the actor that was sending it, stopped', { cause })
  }
}

/** Resolves with the response's JSON, or undefined for an empty one. Rejects with the cluster's CodedError, or 'NotRunning'. */
export async function post(socket: string, path: string, options: SendOptions = {}): Promise<unknown> {
  return readJson(await openResponse(socket, path, options), options.signal)
}

/** Like post(), for a response that has one JSON value on each line. */
export async function* postForLines<T>(socket: string, path: string, options: SendOptions): AsyncGenerator<T> {
  const response = await openResponse(socket, path, options)
  const decoder = new TextDecoder()
  let rest = ''
  for await (const chunk of bodyOf(response, options.signal)) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) yield JSON.parse(line)
  }
}

/** Like post(), but resolves when the headers of a successful response arrive. */
export async function openResponse(socketPath: string, path: string, options: SendOptions): Promise<IncomingMessage> {
  const { body, upload, timeoutMs = 10_000, signal } = options
  const request = { socketPath, method: 'POST', path, body: upload ?? exactJson(body), idleMs: timeoutMs, signal }
  const response = await sendRequest(request).catch((error: unknown) => {
    throw error instanceof CodedError ? error : new CodedError('NotRunning', `Cannot reach the cluster: ${messageOf(error)}`)
  })
  if ((response.statusCode ?? 500) < 300) return response
  return resultOf({ ...Object(await readJson(response, signal)), status: 'Failure' })
}

async function readJson(response: IncomingMessage, signal: AbortSignal | undefined): Promise<unknown> {
  const body = await text(bodyOf(response, signal))
  return body === '' ? undefined : parseExact(body)
}

async function* bodyOf(response: IncomingMessage, signal: AbortSignal | undefined): AsyncGenerator<Buffer, void, void> {
  try {
    yield* response
  } catch (cause) {
    signal?.throwIfAborted()
    throw new CutOffError(cause)
  }
}
