/**
 * Hashes a state to a 64-bit fingerprint, which is equal for states with the same future. The hash is a sum with one term for each part,
 * such as an actor's state or a message (see parts.ts). So the order of actors and links does not matter, and one pass gives the hashes of
 * the state under all permutations of interchangeable actors. The "image" of a part is what a permutation turns it into.
 */

import { scenarioName } from '../../definition.js'
import { cached } from '../cached.js'
import type { Message } from '../message.js'
import type { Flight, Slot, World } from '../world.js'
import type { Part, Parts } from './parts.js'

/** Tags that are mixed into a term, so that the same part hashes differently in each role. */
const roles = { slot: 1, serving: 2, flight: 3, fired: 4, cutOff: 5, rest: 6 }
/** Markers for a missing number and for a number that is not a 32-bit integer. They are safe because no time or count is negative. */
const absent = -1
const fraction = -2

const float = new Float64Array(1)
const floatWords = new Int32Array(float.buffer)

/** The finalizer of MurmurHash3. */
function mix(word: number): number {
  const once = Math.imul(word ^ (word >>> 16), 0x85ebca6b)
  const twice = Math.imul(once ^ (once >>> 13), 0xc2b2ae35)
  return twice ^ (twice >>> 16)
}

export class Fingerprinter {
  /** The halves of the last state's fingerprint under each permutation. */
  readonly highs: Int32Array
  readonly lows: Int32Array
  readonly #parts: Parts
  readonly #scenario: Part
  readonly #texts = new Map<string, number>()
  #isSymmetric = false
  #lacksImage = false
  /** The hash of the current term's numbers. */
  #high = 0
  #low = 0

  constructor(parts: Parts, permutations: number) {
    this.#parts = parts
    this.#scenario = parts.down(scenarioName)
    this.highs = new Int32Array(permutations)
    this.lows = new Int32Array(permutations)
  }

  /**
   * Hashes a state into `highs` and `lows`, and returns the permutation that gives the smallest fingerprint. Returns undefined if
   * `isSymmetric` is set but the images of some part are unknown.
   */
  hash(world: World, isSymmetric: boolean): number | undefined {
    const { highs, lows } = this
    this.#isSymmetric = isSymmetric
    this.#lacksImage = false
    for (let i = 0; i < highs.length; i++) highs[i] = lows[i] = 0
    for (const slot of world.slots) this.#addSlot(slot)
    for (let i = 0; i < world.network.length; i++) this.#addFlight(world, i)
    for (const { name, site } of world.fired) {
      this.#text(site)
      this.#term(roles.fired, this.#parts.down(name))
    }
    if (world.partition) for (const name of world.partition.side) this.#term(roles.cutOff, this.#parts.down(name))
    this.#addRest(world)
    if (this.#lacksImage) return undefined
    let least = 0
    for (let i = 1; isSymmetric && i < highs.length; i++) if ((highs[i] as number) < (highs[least] as number)) least = i
    return least
  }

  #addSlot(slot: Slot): void {
    const { local, incarnation, timers, serving, restart } = slot
    if (timers.length > 0) for (const { id, due } of timers) this.#number(id).#number(due)
    if (!local) this.#number(incarnation)
    if (restart)
      this.#number(restart.due)
        .#number(restart.by)
        .#text(restart.after ?? '')
    this.#term(roles.slot, this.#parts.slot(slot))
    for (let i = 0; i < serving.length; i++) this.#number(i).#term(roles.serving, this.#parts.message(serving[i] as Message))
  }

  #addFlight({ network, now }: World, index: number): void {
    const { message, loose, late, due, by } = network[index] as Flight
    let place = loose ? absent : 0
    for (let i = 0; i < index && !loose; i++) {
      const other = network[i] as Flight
      if (other.message.link === message.link && !other.loose) place++
    }
    this.#number(place)
    if (late || due > now) this.#number(Math.max(now, due)).#number(by)
    this.#term(roles.flight, this.#parts.message(message))
  }

  #addRest({ now, slots, budget, partition, rules, restarts, returned, calmAt, unchecked, convergence }: World): void {
    const { drops, duplicates, reorders, delays, partitions, crashes } = budget
    this.#number(drops).#number(duplicates).#number(reorders).#number(delays).#number(partitions).#number(crashes)
    this.#number(now).#number(partition?.by).#number(returned?.faultsEndAt).#number(calmAt)
    this.#number(Number(this.#isSymmetric)).#number(restarts.length)
    for (const { supervisor, at } of restarts) this.#number(at).#text(supervisor)
    if (convergence && slots.some(({ timers }) => timers.length > 0)) for (const value of Object.values(convergence)) this.#number(value)
    if (rules.length + unchecked.length > 0) this.#text(JSON.stringify([rules, unchecked]))
    this.#term(roles.rest, this.#scenario)
  }

  #text(text: string): void {
    this.#word(cached(this.#texts, text, () => this.#texts.size))
  }

  #number(value = absent): this {
    if ((value | 0) === value) return this.#word(value)
    float[0] = value
    return this.#word(fraction)
      .#word(floatWords[0] as number)
      .#word(floatWords[1] as number)
  }

  #word(word: number): this {
    this.#high = mix((this.#high + 0x3c6ef372) ^ word)
    this.#low = mix((this.#low ^ 0x510e527f) + word)
    return this
  }

  /** Adds one term to the sums. It combines the part with the numbers that were hashed since the previous term. */
  #term(role: number, part: Part): void {
    const { highs, lows } = this
    const high = this.#high + role
    const low = this.#low + role
    const images = this.#isSymmetric ? part.images : undefined
    this.#lacksImage ||= this.#isSymmetric && !images
    this.#high = this.#low = 0
    for (let i = images ? images.length - 1 : 0; i >= 0; i--) {
      const image = images ? (images[i] as Part) : part
      highs[i] = (highs[i] as number) + mix(high ^ image.high)
      lows[i] = (lows[i] as number) + mix(low ^ image.low)
    }
  }
}
