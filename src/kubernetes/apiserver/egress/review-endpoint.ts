/**
 * Posts a TokenReview or SubjectAccessReview to a webhook (apiserver/pkg/util/webhook). As in upstream, transient failures get five
 * attempts with exponential backoff.
 */

import type { Clock } from '../../../base/clock.js'
import { sleep } from '../../../base/clock.js'
import { exactJson, parseExact } from '../../api/codec/exact-json.js'
import type { RemoteEndpoint } from '../authn/protocol.js'
import { type Outbound, type OutboundResponse, reasonOf } from '../ports/outbound.js'

const triesMax = 5
/** The first backoff delay. Each later one is 1.5 times longer. */
const backoffMs = 500

export interface ReviewEndpointOptions {
  readonly endpoint: RemoteEndpoint
  /** Per attempt. */
  readonly timeoutMs: number
  readonly clock: Clock
  readonly outbound: Outbound
}

/** Returns the webhook's response. Rejects with the last failure. */
export async function postReview<Review>(review: object, { endpoint, timeoutMs, clock, outbound }: ReviewEndpointOptions): Promise<Review> {
  const body = exactJson(review)
  for (let tries = 1; ; tries++) {
    let response: OutboundResponse | undefined
    let problem: string
    try {
      response = await outbound.request(endpoint, { method: 'POST', body, timeoutMs })
      if (response.status === 200 || response.status === 201) return parseExact(response.body) as Review
      problem = `the server responded with status ${response.status}`
    } catch (error) {
      problem = reasonOf(error)
    }
    const isTransient = response === undefined || response.status >= 500 || response.status === 429
    if (!isTransient || tries === triesMax) throw new Error(`Post ${JSON.stringify(endpoint.url)}: ${problem}`)
    await sleep(clock, backoffMs * 1.5 ** (tries - 1))
  }
}
