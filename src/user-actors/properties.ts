/** Reads an actor's state, and evaluates `invariants` and `eventually` over the states of all actors. */
import { messageOf } from '../base/errors.js'
import { settleMs } from './scenario.js'
import type { Properties, States, SystemDefinition } from './types.js'
import { canonical } from './values.js'

/** An actor's state at one moment. It shares nothing with the actor. */
export interface Snapshot {
  readonly values: States[string]
  /** Equal for equal values. */
  readonly text: string
}

/** Combines the stored JSON with what the actor exposes. Throws a TypeError if that is not an object of plain data. */
export function snapshotOf(stored: string | undefined, read?: () => object, previous?: Snapshot): Snapshot {
  const exposed = read ? read() : {}
  if (typeof exposed !== 'object' || exposed === null || Array.isArray(exposed) || exposed instanceof Promise)
    throw new TypeError('The argument of expose() must return an object, as in expose(() => ({ count }))')
  const text = `${stored ?? '{}'}${canonical(exposed)}`
  if (text === previous?.text) return previous
  return { text, values: { ...JSON.parse(stored ?? '{}'), ...(read && structuredClone({ ...exposed })) } }
}

export interface Broken {
  readonly property: string
  readonly message: string
}

export function brokenInvariant({ invariants }: SystemDefinition, states: States): Broken | undefined {
  return firstBroken(invariants, states, (name) => `Invariant "${name}" does not hold`)
}

export function unmetEventually({ eventually }: SystemDefinition, states: States): Broken | undefined {
  return firstBroken(eventually, states, (name) => `"${name}" does not hold within ${settleMs / 1000} s after the faults end`)
}

function firstBroken(properties: Properties = {}, states: States, headline: (name: string) => string): Broken | undefined {
  for (const [property, holds] of Object.entries(properties))
    try {
      const result: unknown = holds(states)
      if (result instanceof Promise) {
        result.catch(() => {})
        throw new TypeError('it returned a promise, but a property must be synchronous')
      }
      if (result === false) return { property, message: headline(property) }
      // `state.done` may be undefined, and a text may be a complaint. Neither can count as holding.
      if (result !== true) throw new TypeError(`it returned ${canonical(result)}, but a property must return true or false`)
    } catch (error) {
      return { property, message: `${headline(property)}: ${messageOf(error)}` }
    }
  return undefined
}
