/**
 * Runs a sequence of requests in which each depends on the previous one, and sends each request to the next API server. Every request has
 * exactly one correct response. A wrong response is a violation and is not retried, because a retry would hide a server that has missed the
 * previous write.
 */

import { sleep } from '../../../../../base/clock.js'
import { messageOf } from '../../../../../base/errors.js'
import { clientOf } from '../../../../../faults/fault-target.js'
import { injectedCodes, type Plan } from '../../../../../faults/plan/plan.js'
import { namesWithRole } from '../../../../../faults/plan/random-faults.js'
import { ApiError } from '../../../../../kubernetes/api/meta/status.js'
import type { Client } from '../../../../../kubernetes/client/client.js'
import type { User } from '../../controllers/user.js'
import { mustHold } from '../../scenario.js'

/** Sends one request. Without `code` it must succeed. With `code` it must fail with that HTTP status, and the result is undefined. */
export type Step = <T>(what: string, request: (client: Client) => Promise<T>, code?: number) => Promise<T>

/** Thrown if a request's outcome is unknown, or if a fault has refused it. The state is then unknown, so the sequence starts over. */
class Interrupted extends Error {}

/** A name and a client for each API server. */
export function serversOf({ sim: { faultTarget, context } }: User): { server: string; client: Client }[] {
  return namesWithRole(faultTarget.actors(), 'apiserver').map((server) => ({
    server,
    client: clientOf({ clock: context.clock, transport: faultTarget.transportTo?.(server) ?? faultTarget.transport }),
  }))
}

type Steps = (step: Step, name: string, user: User) => Promise<void>

/**
 * Turns `steps` into a task that starts over after each interruption. Each attempt gets a new name for its objects: `prefix-1`, `prefix-2`
 * and so on. `cleanUp` is called with the name of each interrupted attempt.
 */
export const sequence =
  (steps: Steps, prefix: string, cleanUp?: (user: User, name: string) => Promise<void>) =>
  async (user: User, plan: Plan): Promise<void> => {
    const { context } = user.sim
    const servers = serversOf(user)
    let turn = context.random.below(servers.length)
    const step: Step = async (what, request, code) => {
      const { server, client } = servers[turn++ % servers.length] as (typeof servers)[number]
      const wrong = (response: string) =>
        mustHold([{ invariant: 'ResponseIsJustified', objects: [what], message: `${server} ${response}` }])
      const outcome = await request(client).then(
        (value) => ({ value }),
        (error: unknown) => ({ error }),
      )
      if ('value' in outcome) {
        if (code) wrong(`accepted the request, but must refuse it with ${code}`)
        return outcome.value
      }
      const seen = outcome.error instanceof ApiError ? (outcome.error.status.code ?? 500) : 500
      if (seen !== code && (seen >= 500 || injectedCodes(plan).includes(seen)))
        throw new Interrupted(`${what}: ${messageOf(outcome.error)}`)
      if (seen !== code) wrong(`refused the request with ${seen}: ${messageOf(outcome.error)}`)
      return undefined as never
    }
    const end = context.clock.monotonic() + plan.durationMs + attemptsMsMax
    for (let attempt = 1; ; attempt++)
      try {
        return await steps(step, `${prefix}-${attempt}`, user)
      } catch (error) {
        if (!(error instanceof Interrupted) || context.clock.monotonic() > end) throw error
        await cleanUp?.(user, `${prefix}-${attempt}`)
        await sleep(context.clock, context.random.between(100, 1_000))
      }
  }

/** How long after the faults a sequence may still be interrupted. */
const attemptsMsMax = 60_000

/** Reports a violation unless `seen` and `wanted` have the same JSON text. */
export function mustBe(what: string, seen: unknown, wanted: unknown): void {
  const is = JSON.stringify(seen)
  const right = JSON.stringify(wanted)
  if (is !== right) mustHold([{ invariant: 'ResponseIsJustified', objects: [what], message: `is ${is}, but must be ${right}` }])
}
