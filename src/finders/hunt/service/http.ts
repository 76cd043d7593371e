/** The HTTP messages between the operator and its outside service, and the service as a run sees it. */
import { joinBytes } from '../../../base/bytes.js'

/** As in Node: names are in lower case. */
export type HttpHeaders = Readonly<Record<string, string | string[] | undefined>>

export interface HttpRequest {
  readonly method: string
  /** The path and the query. */
  readonly target: string
  readonly headers: HttpHeaders
  readonly body: Uint8Array
}

export interface HttpResponse<Body = Iterable<Uint8Array> | AsyncIterable<Uint8Array>> {
  readonly status: number
  readonly headers: HttpHeaders
  readonly body: Body
}

export type WholeResponse = HttpResponse<readonly [Uint8Array]>

/** Decides whether and when a request is forwarded. Rejecting breaks the connection. `closed` aborts if the client closes it. */
export type CallHandler = (request: HttpRequest, closed: AbortSignal) => Promise<HttpResponse>

export interface OutsideService {
  /** The service's own address. The check and reset commands use it, so that their calls get no faults. */
  readonly directUrl: string
  /** The address of hunt's proxy in front of the service. The operator gets this address. */
  readonly url: string
  /** The traffic that the proxy could not handle, as sentences for the report. */
  readonly problems: ReadonlySet<string>
  /**
   * Passes the calls to a run's handler until `ended` aborts. Calls between two runs wait for the next, because an operator in a pod
   * restarts at once.
   */
  handle(handler: CallHandler, ended: AbortSignal): void
  forward(request: HttpRequest, signal: AbortSignal): Promise<HttpResponse>
  /** Replaces the service with a fresh instance, unless the current instance is still unused. */
  restart(signal: AbortSignal): Promise<void>
  /** Whether the operator is waiting for a response. A long poll does not count. */
  isAwaited(): boolean
  /** Describes how the service's process ended, if it exited by itself. */
  failure(): string | undefined
  close(): Promise<void>
}

/** Only this much of a body is searched for names, ids and credentials. */
export const searchedBytesMax = 256 * 1024
export const textOf = (body: Uint8Array): string => new TextDecoder().decode(body.subarray(0, searchedBytesMax))

/** Reads a response's body to its end, and returns the response with the body in one chunk. */
export async function whole({ body, ...head }: HttpResponse): Promise<WholeResponse> {
  const chunks: Uint8Array[] = []
  for await (const chunk of body) chunks.push(chunk)
  return { ...head, body: [joinBytes(chunks)] }
}
