/**
 * Asks another server about who somebody is, or what they may: a review goes out and comes back with its status
 * (apiserver/pkg/util/webhook). What may pass is tried again, five times with growing pauses, as upstream.
 */
import { exactJson, parseExact } from '../../api/codec/exact-json.js'
import type { Clock } from '../../base/clock.js'
import { sleep } from '../../base/clock.js'
import type { RemoteEndpoint } from '../authn/protocol.js'
import { type Outbound, type OutboundResponse, reasonOf } from '../ports/outbound.js'

const triesMax = 5
/** The first pause; each is half as long again as the one before. */
const pauseMs = 500

export interface ReviewEndpointOptions {
  readonly endpoint: RemoteEndpoint
  /** Of one try. */
  readonly timeoutMs: number
  readonly clock: Clock
  readonly outbound: Outbound
}

/** The review as it comes back. Rejects with an Error that says why there is none. */
export async function askReview<Review>(review: object, { endpoint, timeoutMs, clock, outbound }: ReviewEndpointOptions): Promise<Review> {
  const body = exactJson(review)
  for (let tries = 1; ; tries++) {
    let response: OutboundResponse | undefined
    let problem: string
    try {
      response = await outbound.request(endpoint, { method: 'POST', body, timeoutMs })
      if (response.status === 200 || response.status === 201) return parseExact(response.body) as Review
      problem = `the server answered with status ${response.status}`
    } catch (error) {
      problem = reasonOf(error)
    }
    const mayPass = response === undefined || response.status >= 500 || response.status === 429
    if (!mayPass || tries === triesMax) throw new Error(`Post ${JSON.stringify(endpoint.url)}: ${problem}`)
    await sleep(clock, pauseMs * 1.5 ** (tries - 1))
  }
}
