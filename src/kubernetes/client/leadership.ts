/**
 * How an actor works only while its host leads. The host's elector (controllers/framework/election/) holds the Leases, so that
 * many actors can share one. Every write carries the term, and the store rejects it once the Lease has changed hands.
 */

import { sleep } from '../../base/clock.js'
import type { Context } from '../../kernel/context.js'
import type { Protocol } from '../../kernel/protocol.js'
import { formatLeaseTerm, type LeaseTerm, leaseTermHeader } from '../api/meta/lease-term.js'
import type { ApiRequest, Transport } from './transport.js'
import { createActorTransport } from './transport-actor.js'

export const electorName = 'leader-elector'

/** The Lease and timing of an election, as in upstream's LeaderElectionConfiguration. */
export interface Election {
  readonly namespace: string
  readonly name: string
  readonly leaseDurationMs: number
  readonly renewDeadlineMs: number
  readonly retryPeriodMs: number
}

/** What the user has set. */
export type ElectionSettings = Partial<Election> & { readonly enabled?: boolean }

export const defaultElection = (name: string): Election => ({
  namespace: 'kube-system',
  name,
  leaseDurationMs: 15_000,
  renewDeadlineMs: 10_000,
  retryPeriodMs: 2000,
})

export interface ElectorProtocol extends Protocol {
  streams: {
    /** Makes the host a candidate. Sends the term when the host leads, and ends with that term. */
    lead: { params: Election; up: never; down: LeaseTerm }
  }
}

const reconnectMs = 100

/**
 * Calls `start` once, when this host leads, with a transport whose writes are fenced. When the term ends the actor stops, and its
 * supervisor starts it again as a standby. Without an election, `start` is called at once.
 */
export function whileLeading(context: Context, election: Election | undefined, start: (transport: Transport) => void): void {
  const transport = createActorTransport(context)
  if (!election) {
    start(transport)
    return
  }
  const { signal } = context
  context.supervise({ type: 'activate', name: electorName })
  context.spawn('leadership', async () => {
    for (;;) {
      const terms = context.actor<ElectorProtocol>(electorName).stream('lead', election, { signal })[Symbol.asyncIterator]()
      const first = await terms.next().catch(() => undefined)
      if (first && !first.done) {
        start(fenced(transport, first.value))
        await terms.next().catch(() => undefined)
        if (!signal.aborted) context.finish()
        return
      }
      await sleep(context.clock, reconnectMs, signal)
    }
  })
}

function fenced(transport: Transport, term: LeaseTerm): Transport {
  const token = formatLeaseTerm(term)
  const mark = (request: ApiRequest): ApiRequest => ({ ...request, headers: { ...request.headers, [leaseTermHeader]: token } })
  return {
    request: (request, options) => transport.request(mark(request), options),
    open: (request, options) => transport.open(mark(request), options),
  }
}
