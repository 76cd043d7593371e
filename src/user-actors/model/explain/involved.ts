/** Finds the actors that a failure concerns. */
import type { Properties, States } from '../../types.js'
import { actorsNamedBy } from '../named-actors.js'
import type { Step } from './steps.js'

/** Runs a broken property once more, for the error that it throws. */
export function actorsBlamedBy(property: Properties[string], states: States): string[] | undefined {
  try {
    // An async property has been refused already, and its promise must not reject unhandled.
    Promise.resolve(property(states)).catch(() => {})
    return undefined
  } catch (error) {
    return actorsNamedBy(error)
  }
}

export const actorsIn = (steps: readonly Step[]): string[] =>
  steps.flatMap(({ choice: { actor, flight } }) => [actor ?? [], flight?.message.from ?? []].flat())

/** The first of the lists that names an actor, in the order of the system's actors. */
export function firstInvolved(states: States, lists: readonly (readonly string[] | undefined)[]): string[] {
  const known = lists.map((list) => Object.keys(states).filter((name) => list?.includes(name)))
  return known.find((list) => list.length > 0) ?? []
}
