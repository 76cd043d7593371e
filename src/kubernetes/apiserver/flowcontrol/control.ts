/**
 * The FlowControl interface, which limits concurrent requests. fairness.ts implements API Priority and Fairness, and max-in-flight.ts the
 * two simple limits that apply when it is off.
 */

import type { HttpRequest, HttpResponse } from '../../http/listener.js'
import type { HandlerResult, User, Waits } from '../pipeline/request.js'
import type { RequestInfo } from '../pipeline/router.js'

export interface FlowRequest {
  readonly incoming: HttpRequest
  readonly info: RequestInfo
  readonly user: User
  /** The response headers, to which the matched FlowSchema and priority level are added. */
  readonly headers: Record<string, string | readonly string[]>
  readonly waits?: Waits | undefined
}

export interface FlowControl {
  /** Runs the request once it has a seat, or responds with 429. */
  handle(request: FlowRequest, run: () => Promise<HttpResponse>): Promise<HttpResponse>
  /** Refreshes the gauges before a scrape. */
  gauge(): void
  /** Serves /debug/api_priority_and_fairness/NAME. Returns undefined for an unknown name. */
  dump(name: string): HandlerResult | undefined
}

/** Upstream's 429 response: plain text, with Retry-After of one second. */
export function tooManyRequests(headers: FlowRequest['headers']): HttpResponse {
  headers['retry-after'] = '1'
  headers['content-type'] = 'text/plain; charset=utf-8'
  headers['x-content-type-options'] = 'nosniff'
  return { type: 'whole', status: 429, headers, body: 'Too many requests, please try again later.\n' }
}
