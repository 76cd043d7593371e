/** What the handlers of a socket's routes have in common. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { text } from 'node:stream/consumers'
import { parseExact } from '../../../kubernetes/api/codec/exact-json.js'

interface Call {
  /** The decoded path segments that the route's `*` match. */
  readonly params: readonly string[]
  readonly query: URLSearchParams
  readonly request: IncomingMessage
  readonly response: ServerResponse
}

/** It writes the response itself, or returns its JSON body. Undefined is sent as 204. */
type Handler = (call: Call) => unknown

/** Handlers by method and path. The first that matches is called. */
export type Routes = Readonly<Record<string, Handler>>

/** Methods by name. `left` is aborted when the client disconnects. */
export type Methods = Readonly<Record<string, (fields: never, left: AbortSignal) => unknown>>

/** Serves methods with the path and the JSON of the control API. */
export function methodRoutes(methods: Methods): Routes {
  const routes: Record<string, Handler> = {}
  for (const [name, method] of Object.entries(methods))
    routes[`POST /troupe/v1/${name}`] = async ({ request, response }) => {
      const left = untilClosed(response).signal
      const fields = parseExact(await text(request))
      return { result: await method(fields as never, left) }
    }
  return routes
}

/** It is aborted when the response has ended, or the client has disconnected. */
export function untilClosed(response: ServerResponse): AbortController {
  const closed = new AbortController()
  response.once('close', () => closed.abort())
  return closed
}
