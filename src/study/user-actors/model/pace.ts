/** Measures a system's run without faults, so that random runs can spread their faults over its whole length. */

import { scenarioName } from '../definition.js'
import type { SystemDefinition } from '../types.js'
import { isBetweenActors } from './choices.js'
import { type Model, type Position, pathTo, withModel } from './model.js'
import { complete } from './runs.js'

export interface Pace {
  readonly steps: number
  /** The steps that changed an actor's state. */
  readonly changes: number
  /** The changes that no other actor caused. */
  readonly origins: number
  /** The changes that the scenario's messages caused. */
  readonly requests: number
  /** Whether timers were left at the end, as with heartbeats. */
  readonly repeats: boolean
}

const known = new WeakMap<SystemDefinition, Pace>()

/** Whether the last step changed what an actor stores or exposes, as a heartbeat usually does not. */
export const isChange = ({ world, previous }: Position): boolean =>
  world.slots.some(({ snapshot }, i) => !snapshot.equals(previous?.world.slots[i]?.snapshot))

/** Whether a timer or the scenario has just changed an actor's state. The other actors do not know of that yet. */
export const isOrigin = (position: Position): boolean =>
  position.choice !== undefined && !(position.choice.flight && isBetweenActors(position.choice.flight.message)) && isChange(position)

export const isRequest = (position: Position): boolean => position.choice?.flight?.message.from === scenarioName && isChange(position)

/** The same for every seed. */
export async function paceOf({ definition, options: { turn, signal, rejectionScope } }: Model): Promise<Pace> {
  const measure = async (model: Model): Promise<Pace> => {
    const end = await complete(model, await model.start())
    const whole = pathTo(end)
    // The rest of the run only observes that `eventually` keeps holding.
    const held = whole.findIndex(({ world }) => world.convergence?.heldSince !== undefined)
    const path = held < 0 ? whole : whole.slice(0, held + 1)
    return {
      steps: path.length,
      changes: path.filter(isChange).length,
      origins: path.filter(isOrigin).length,
      requests: path.filter(isRequest).length,
      repeats: end.beyond !== undefined,
    }
  }
  // An invariant may keep a history, which must not include this run.
  const pace =
    known.get(definition) ??
    (await withModel({ ...definition, invariants: {}, sometimes: {} }, { seed: '1', turn, signal, rejectionScope }, measure))
  known.set(definition, pace)
  return pace
}
