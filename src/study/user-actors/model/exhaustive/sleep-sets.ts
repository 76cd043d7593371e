/**
 * Sleep sets (Godefroid, 1996). Once the search has taken a delivery from a state, that delivery is "asleep" in the state's later branches:
 * it is skipped for as long as their steps commute with it. This skips transitions, but every state is still reached.
 */
import type { Choice } from '../choices.js'
import type { LocalStep } from '../local.js'
import type { Message } from '../message.js'
import type { Transition } from '../transition.js'
import type { World } from '../world.js'
import type { Part, Parts } from './parts.js'
import { none } from './visited.js'

/**
 * The delivery of the first message on a link, identified by that message. A `loose` message, which is outside its link's order, cannot be
 * identified this way and is never asleep.
 */
export type Delivery = Part<Message>

/** Whether a step affects only its own actor, apart from sending messages. */
const isLocal = ({ effects }: LocalStep): boolean =>
  effects.every(({ type }) => type === 'send' || type === 'store' || type === 'timer' || type === 'cancel' || type === 'log')

export const forOthers = (deliveries: readonly Delivery[], actor: string | undefined): readonly Delivery[] =>
  deliveries.length === 0 ? none : deliveries.filter(({ value }) => value.to !== actor)

export class SleepSets {
  readonly #parts: Parts
  /**
   * The deliveries whose step has sent a call or a reply. The fate of such a message depends on whether its receiver is up, so these
   * deliveries do not commute with crashes and restarts.
   */
  readonly #calling = new Set<Delivery>()

  constructor(parts: Parts) {
    this.#parts = parts
  }

  deliveryOf({ type, at, cost, flight }: Choice, { now }: World): Delivery | undefined {
    return type === 'deliver' && at === now && !cost && flight && !flight.loose ? this.#parts.message(flight.message) : undefined
  }

  /** Adds a delivery that has been taken to those that can sleep. */
  add(taken: Delivery[], delivery: Delivery, { step }: Transition): void {
    if (!step || !isLocal(step) || taken.includes(delivery)) return
    taken.push(delivery)
    if (step.effects.some((effect) => effect.type === 'send' && effect.message.type !== 'cast'))
      for (const image of delivery.images ?? [delivery]) this.#calling.add(image)
  }

  /** Returns the deliveries of `taken` that stay asleep after a transition from `before`, because they commute with it. */
  after(taken: readonly Delivery[], before: World, { type, at, actor, cut }: Choice, { world, step }: Transition): readonly Delivery[] {
    if (taken.length === 0 || at !== before.now || (step && !isLocal(step))) return none
    if (!cut && (type === 'deliver' || type === 'timer')) return forOthers(taken, actor)
    const isAlone = world.rules.length === 0 && world.slots.every((slot, i) => slot === before.slots[i] || slot.name === actor)
    if (!isAlone || !(cut || type === 'crash' || type === 'restart')) return none
    return taken.filter((one) => one.value.to !== actor && !this.#calling.has(one))
  }
}
