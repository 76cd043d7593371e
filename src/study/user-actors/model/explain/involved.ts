/** Finds the actors that a failure concerns. */
import type { Properties, States } from '../../types.js'
import { actorsNamedBy } from '../named-actors.js'
import type { Step } from './steps.js'

/** Runs a broken property once more, and returns the actors that its error names, if it throws one. */
export function actorsBlamedBy(property: Properties[string], states: States): string[] | undefined {
  try {
    // An async property has already been reported as an error. The catch only prevents an unhandled rejection.
    Promise.resolve(property(states)).catch(() => {})
    return undefined
  } catch (error) {
    return actorsNamedBy(error)
  }
}

export const actorsIn = (steps: readonly Step[]): string[] =>
  steps.flatMap(({ choice: { actor, flight } }) => [actor ?? [], flight?.message.from ?? []].flat())

/** Finds the first of `lists` that names any of the system's actors, and returns those actors in the system's order. */
export function firstInvolved(states: States, lists: readonly (readonly string[] | undefined)[]): string[] {
  const known = lists.map((list) => Object.keys(states).filter((name) => list?.includes(name)))
  return known.find((list) => list.length > 0) ?? []
}
