/**
 * How many requests are worked on at the same time, and whose turn it is: what the pipeline asks before it goes on with a
 * request. fairness.ts decides by FlowSchemas, max-in-flight.ts by two bounds alone; without either there is no control.
 */

import type { Incoming, Reply } from '../../http/listener.js'
import type { Answer, User, Waits } from '../pipeline/request.js'
import type { RequestInfo } from '../pipeline/router.js'

export interface FlowRequest {
  readonly incoming: Incoming
  readonly info: RequestInfo
  readonly user: User
  /** Of the answer; what decided is noted there. */
  readonly headers: Record<string, string | readonly string[]>
  readonly waits?: Waits | undefined
}

export interface FlowControl {
  /** Runs the request when it is its turn; or answers 429 in its place. */
  handle(request: FlowRequest, run: () => Promise<Reply>): Promise<Reply>
  /** Brings the gauges up to date, before somebody reads them. */
  gauge(): void
  /** /debug/api_priority_and_fairness/...; undefined for what there is not. */
  dump(name: string): Answer | undefined
}

/** What upstream answers when there is no room: plain text, to be tried again in a second. */
export function tooManyRequests(headers: FlowRequest['headers']): Reply {
  headers['retry-after'] = '1'
  headers['content-type'] = 'text/plain; charset=utf-8'
  headers['x-content-type-options'] = 'nosniff'
  return { type: 'whole', status: 429, headers, body: 'Too many requests, please try again later.\n' }
}
