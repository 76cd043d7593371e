/** The API server's Outbound port, for a scenario that has webhooks. Some responses are slow, so that other requests overtake them. */
import { type Clock, sleep } from '../../base/clock.js'
import { CodedError } from '../../base/errors.js'
import type { Random } from '../../base/random.js'
import type { Outbound } from '../../kubernetes/apiserver/ports/outbound.js'
import type { Surroundings } from './surroundings.js'

export function createSimOutbound(clock: Clock, random: Random, respond: NonNullable<Surroundings['respond']>): Outbound {
  return {
    async request({ url }, { body = '' }) {
      await sleep(clock, random.chance(0.1) ? random.below(200) : 1)
      const response = respond(url, body)
      if (!response) throw new CodedError('OutboundFailed', 'dial tcp: network is unreachable')
      return { status: 200, body: JSON.stringify(response) }
    },
  }
}
