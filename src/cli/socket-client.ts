/** The client side of a cluster's command socket. A response that is cut off is an error, never a shorter response. */
import { type IncomingMessage, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { CodedError, fromWire, messageOf } from '../base/errors.js'

export interface SocketRequest {
  readonly method: 'GET' | 'POST'
  readonly path: string
  /** Sent as JSON. */
  readonly body?: unknown
  /** The longest silence. */
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
}

/** Yields the response body. Throws the cluster's CodedError, or 'NotRunning' if it is unreachable or the response is cut off. */
export async function* receive(socketPath: string, options: SocketRequest): AsyncGenerator<Buffer, void, void> {
  const response = await send(socketPath, options)
  if ((response.statusCode ?? 500) >= 300) throw fromWire(JSON.parse(await text(bodyOf(response))))
  yield* bodyOf(response, options.signal)
}

export const receiveText = (socketPath: string, options: SocketRequest): Promise<string> => text(receive(socketPath, options))

/** Whether receive() failed after the response had begun. */
export const isCutOff = (error: unknown): boolean => error instanceof CutOffError

class CutOffError extends CodedError {
  constructor(cause: unknown) {
    super('NotRunning', 'The response is incomplete: the cluster, or the actor that was sending it, stopped', { cause })
  }
}

function send(socketPath: string, { method, path, body, timeoutMs, signal }: SocketRequest): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const outgoing = request({ socketPath, method, path, signal, ...(timeoutMs ? { timeout: timeoutMs } : {}) }, resolve)
    if (timeoutMs) outgoing.on('timeout', () => outgoing.destroy(new Error(`no response within ${timeoutMs / 1000} s`)))
    outgoing.on('error', (error) => reject(new CodedError('NotRunning', `Cannot reach the cluster: ${messageOf(error)}`)))
    outgoing.end(JSON.stringify(body))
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
