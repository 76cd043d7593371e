/** Helpers for defining and starting a lesson's actors. */
import { sleep } from '../base/clock.js'
import { type Client, createClient } from '../client/client.js'
import { createActorTransport } from '../client/transport-actor.js'
import type { Behaviour, Instance } from '../kernel/behaviour.js'
import type { Context } from '../kernel/context.js'
import type { Protocol } from '../kernel/protocol.js'
import type { ScenarioContext } from '../sim/scenario-context.js'

/** Creates a behaviour from its handlers. The `cluster` role gives it administrator rights. */
export function actorOf<P extends Protocol>(init: (context: Context) => Instance<P>): Behaviour<P, undefined, undefined> {
  return { role: 'cluster', init }
}

/** Longer than the time for a start to be announced to all actors. */
const newsMs = 5

/** Starts the actors in order, and resolves when they have all learned of each other. */
export async function startActors(
  sim: ScenarioContext,
  actors: Readonly<Record<string, Behaviour<never, undefined, undefined>>>,
): Promise<void> {
  for (const [name, behaviour] of Object.entries(actors)) await sim.join(name, behaviour as Behaviour<Protocol, undefined, undefined>)
  await sleep(sim.context.clock, newsMs)
}

/** Creates an API client for an actor. */
export function clientOf(context: Context): Client {
  return createClient({ transport: createActorTransport(context), clock: context.clock, userAgent: context.self.name })
}
