/** Evaluates `invariants` and `sometimes` once for each combination of the actors' values, which many states share. */
import type { PropertyWatch } from '../../properties.js'
import type { States } from '../../types.js'
import type { Draft, World } from '../world.js'
import { FingerprintTable } from './fingerprint-table.js'
import { type ActorState, imageOf, type Part, type Parts } from './parts.js'

export class Invariants {
  readonly #properties: PropertyWatch
  readonly #parts: Parts
  readonly #checked = new FingerprintTable()

  constructor(properties: PropertyWatch, parts: Parts) {
    this.#properties = properties
    this.#parts = parts
  }

  /**
   * Checks the state under the first `permutations` permutations of its actors, and returns the first under which an invariant breaks. Each
   * permutation is checked, because a property may treat interchangeable actors differently.
   */
  brokenImage({ slots }: World, permutations: number): number | undefined {
    if (this.#properties.isEmpty) return undefined
    const actors = slots.slice(0, -1).map((slot) => this.#parts.slot(slot))
    for (let i = 0; i < permutations; i++) if (this.#isNew(actors, i) && this.#properties.broken(statesOf(actors, i))) return i
    return undefined
  }

  #isNew(actors: readonly Part<ActorState>[], permutation: number): boolean {
    let high = 0
    let low = 0
    for (const actor of actors) {
      const { snapshot } = imageOf(actor, permutation).value
      high ^= snapshot.high
      low ^= snapshot.low
    }
    const next = this.#checked.size
    return this.#checked.numberOf(high, low) === next
  }
}

function statesOf(actors: readonly Part<ActorState>[], permutation: number): States {
  const states: Draft<States> = {}
  // The first loop gives the keys the order of the tree.
  for (const { value } of actors) states[value.name] = value.snapshot.value.values
  for (const actor of permutation > 0 ? actors : []) {
    const { name, snapshot } = imageOf(actor, permutation).value
    states[name] = snapshot.value.values
  }
  return states
}
