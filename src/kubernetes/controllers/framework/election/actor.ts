/** The elector: competes for Leases on behalf of its host's actors. Their side is client/leadership.ts. */

import { asHeartbeat, sleep } from '../../../../base/clock.js'
import { messageOf } from '../../../../base/errors.js'
import type { Behaviour } from '../../../../kernel/behaviour.js'
import type { Context } from '../../../../kernel/context.js'
import type { Stream } from '../../../../kernel/stream.js'
import type { LeaseTerm } from '../../../api/meta/lease-term.js'
import { createClient } from '../../../client/client.js'
import type { Election, ElectorProtocol } from '../../../client/leadership.js'
import { createActorTransport } from '../../../client/transport-actor.js'
import { Candidate } from './candidate.js'
import type { ElectorConfig } from './config.js'

type Member = Stream<never, LeaseTerm>

const resignTimeoutMs = 2000

/** The candidacy for one Lease, and the actors that wait for it. */
class Campaign {
  readonly candidate: Candidate
  readonly #context: Context
  readonly #election: Election
  readonly #members = new Set<Member>()
  #lastLeftAt = 0

  constructor(context: Context, election: Election, identity: string) {
    const { clock, log } = context
    this.#context = context
    this.#election = election
    const client = createClient({
      transport: createActorTransport(context),
      clock,
      userAgent: context.self.name,
      fieldManager: election.name,
    })
    const onChange = (term: LeaseTerm | undefined): void => {
      log.info(term ? 'Became the leader' : 'Stopped leading', { lease: election.name })
      for (const member of this.#members) notify(member, term)
    }
    this.candidate = new Candidate({ client, clock, election, identity, onChange })
  }

  async serve(member: Member): Promise<void> {
    this.#members.add(member)
    if (this.candidate.term) notify(member, this.candidate.term)
    await member.closed
    this.#members.delete(member)
    this.#lastLeftAt = this.#context.clock.monotonic()
  }

  async run(): Promise<void> {
    const { clock, random, signal } = this.#context
    const { namespace, name, renewDeadlineMs, retryPeriodMs } = this.#election
    while (!signal.aborted) {
      const nextAt = clock.monotonic() + retryPeriodMs + random.below(Math.ceil(retryPeriodMs / 5))
      // The Lease outlasts a restart of its actors, but a host on which they stay down gives way.
      const isWanted = this.#members.size > 0 || clock.monotonic() - this.#lastLeftAt < renewDeadlineMs
      const problem = await (isWanted ? this.candidate.attempt(signal) : this.resign()).then(
        () => undefined,
        (error: unknown) => `Cannot use the Lease ${namespace}/${name}: ${messageOf(error)}`,
      )
      if (!signal.aborted) this.#context.problem(name, problem)
      // A request that was lost in an etcd election is repeated at once, within the renew deadline.
      await sleep(clock, Math.max(1, nextAt - clock.monotonic()), signal, asHeartbeat)
    }
  }

  resign(): Promise<void> {
    // Not the actor's signal, which is already aborted when it stops.
    return this.candidate.resign({ signal: new AbortController().signal, timeoutMs: resignTimeoutMs })
  }
}

function notify(member: Member, term: LeaseTerm | undefined): void {
  if (term) member.send(term).catch(() => member.close())
  else member.close()
}

export const electorActor: Behaviour<ElectorProtocol, ElectorConfig> = {
  role: 'elector',
  init(context, { identity }) {
    const campaigns = new Map<string, Campaign>()
    return {
      streams: {
        lead(election, member) {
          const key = `${election.namespace}/${election.name}`
          const known = campaigns.get(key)
          const campaign = known ?? new Campaign(context, election, identity)
          campaigns.set(key, campaign)
          const served = campaign.serve(member)
          if (!known) context.spawn(`elect ${key}`, () => campaign.run())
          return served
        },
      },
      async terminate() {
        await Promise.allSettled([...campaigns.values()].map((campaign) => campaign.resign()))
      },
      inspect: () => ({ identity, leads: [...campaigns].filter(([, { candidate }]) => candidate.term).map(([key]) => key) }),
    }
  },
}
