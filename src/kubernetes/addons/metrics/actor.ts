/** The metrics add-on. It keeps only recent samples, so a restart loses nothing, and it goes dormant when they have expired. */

import { messageOf } from '../../../base/errors.js'
import type { Behaviour } from '../../../kernel/behaviour.js'
import { ApiError, serviceUnavailable } from '../../api/meta/status.js'
import type { AddonApiProtocol } from '../../apiserver/aggregation/protocol.js'
import { createClient } from '../../client/client.js'
import { createActorTransport } from '../../client/transport-actor.js'
import type { ControllerProtocol } from '../../controllers/framework/activation/idle.js'
import { readMetrics } from './metrics-api.js'
import { Scraper, windowMsMax } from './scraper.js'

interface MetricsProtocol extends AddonApiProtocol {
  calls: ControllerProtocol['calls']
}

const pieceBytes = 256 * 1024

export const metricsActor: Behaviour<MetricsProtocol> = {
  role: 'addon',
  init(context) {
    context.activity.reportOnlyDeclared()
    const { clock } = context
    const client = createClient({ transport: createActorTransport(context), clock, userAgent: context.self.name })
    const scraper = new Scraper(context, client)
    let lastRequestAt = Number.NEGATIVE_INFINITY
    return {
      calls: { idle: () => clock.monotonic() - lastRequestAt > windowMsMax && !context.faults.any() },
      streams: {
        async read(request, stream) {
          lastRequestAt = clock.monotonic()
          const { status, body } = await readMetrics(client, scraper, request).then((found) => ({ status: 200, body: found }), failure)
          const bytes = new TextEncoder().encode(JSON.stringify(body))
          for (let at = 0; at < bytes.length; at += pieceBytes) await stream.send({ status, bytes: bytes.slice(at, at + pieceBytes) })
          stream.end()
        },
      },
    }
  },
}

function failure(error: unknown): { status: number; body: object } {
  const { status } = error instanceof ApiError ? error : serviceUnavailable(messageOf(error))
  return { status: status.code ?? 500, body: status }
}
