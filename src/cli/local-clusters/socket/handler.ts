/** What the handlers of a socket's routes have in common. */
import type { IncomingMessage, ServerResponse } from 'node:http'

interface Call {
  /** The decoded path segments that the route's `*` match. */
  readonly params: readonly string[]
  readonly query: URLSearchParams
  readonly request: IncomingMessage
  readonly response: ServerResponse
}

/** It writes the response itself, or returns its JSON body. Undefined is sent as 204. */
export type Handler = (call: Call) => unknown

/** Handlers by method and path. */
export type Routes = Readonly<Record<string, Handler>>

/** It is aborted when the response has ended, or the client has disconnected. */
export function untilClosed(response: ServerResponse): AbortController {
  const closed = new AbortController()
  response.once('close', () => closed.abort())
  return closed
}
