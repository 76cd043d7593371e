/**
 * Chooses a chain of outages for a long run. A replicated system repairs one outage within a heartbeat, so independent faults seldom add up.
 * Here the first outage hits an actor that knows something the others do not, and each later one starts before that actor has caught up.
 */

import type { Random } from '../../../base/random.js'
import type { Awaitable } from './awaitable.js'
import { type Choice, isBetweenActors } from './choices.js'
import type { Model, Position } from './model.js'
import { isOrigin, isRequest, type Pace } from './pace.js'
import type { FaultKind } from './protocol.js'
import { visibleOf } from './transition.js'

/** The number of recent messages that show which actor is the busiest. */
const recentMessages = 12
/** The chance that an outage hits the actor that it aims at. */
const aim = 0.9
/** Some outages wait for a few triggers after the previous one has ended, to hit a recovery that is under way. */
const lag = { chance: 0.2, triggers: 4 }

export const isOutage = (kind: FaultKind | undefined): boolean => kind === 'partitions' || kind === 'crashes'

export const endsOutage = (choice: Choice | undefined): boolean => choice?.type === 'heal' || choice?.type === 'restart'

export const hitting = (choices: readonly Choice[], name = ''): Choice[] =>
  choices.filter(({ actor, side }) => (side ? side.includes(name) : actor === name))

/** The actor that has lately sent and received the most messages, which is often a leader. */
export function busiest(position: Position, except: readonly string[] = []): string | undefined {
  const counts = new Map<string, number>()
  let seen = 0
  for (let one: Position | undefined = position; one && seen < recentMessages; one = one.previous)
    for (const event of one.events) {
      if (!('message' in event) || !isBetweenActors(event.message)) continue
      const name = event.type === 'sent' ? event.message.from : event.message.to
      if (except.includes(name)) continue
      counts.set(name, (counts.get(name) ?? 0) + 1)
      seen++
    }
  return [...counts].sort((a, b) => b[1] - a[1])[0]?.[0]
}

export class OutageChain {
  /** Whether an outage ends soon after the other actors have served a request, instead of at a random time. */
  readonly endsOnProgress: boolean
  readonly #model: Model
  readonly #random: Random
  /** Which steps can start an outage, and how many of them are still to pass. */
  readonly #isTrigger: (position: Position) => boolean
  #wait: number
  /** The actors of the latest outage. */
  #victims: readonly string[] = []
  /** Set when no outage is left. Drops and delays then keep the victims behind. */
  #isSpent = false
  /** What must still happen before the outage ends, in this order. */
  #left = { requests: 0, timers: 0 }

  constructor(model: Model, { steps, origins, requests }: Pace, random: Random) {
    // Requests have twice the weight.
    const triggers = [
      { count: steps, test: () => true },
      { count: origins, test: isOrigin },
      { count: requests, test: isRequest },
      { count: requests, test: isRequest },
    ]
    const { count, test } = random.pick(triggers.filter((one) => one.count > 0))
    this.#model = model
    this.#random = random
    this.#isTrigger = test
    // An early start leaves the scenario time to show the damage.
    this.#wait = Math.min(random.below(count), random.below(count))
    this.endsOnProgress = requests > 0 && random.chance(0.6)
  }

  /** Whether an outage starts in or after the last step. Call it once for each step. */
  isDue(next: Position): boolean {
    if (next.verdict) return false
    if (this.#left.requests === 0) this.#left.timers -= Number(next.choice?.type === 'timer')
    else if (isRequest(next) && !this.#victims.includes(next.choice?.actor ?? '')) this.#left.requests--
    if (this.#wait >= 0) return this.#isTrigger(next) && this.#wait-- === 0
    if (!endsOutage(next.choice)) return false
    if (this.#random.chance(lag.chance)) this.#wait = this.#random.below(lag.triggers)
    return this.#wait < 0
  }

  async strike(next: Position): Promise<Position> {
    const hasNews = !endsOutage(next.choice) && isOrigin(next)
    const outage = this.#outageOf(next, hasNews ? next.choice?.actor : busiest(next, this.#victims))
    this.#isSpent = !outage
    if (!outage) return next
    this.#victims = outage.side ?? [outage.actor ?? '']
    this.#left = { requests: this.#random.pick([1, 1, 1, 2]), timers: this.#random.below(6) }
    return (hasNews && (await this.#silence(next, outage))) || this.#model.take(next, outage)
  }

  /** Whether this delivers a message that should rather be dropped or delayed. */
  withholds({ flight }: Choice): boolean {
    return this.#isSpent && !!flight && !flight.late && isBetweenActors(flight.message) && this.#victims.includes(flight.message.to)
  }

  /** The end of the outage instead of a timer, if it is due, or a fault instead of a withheld delivery. */
  insteadOf(choice: Choice, { choices }: Position): Choice | undefined {
    const isOver = this.endsOnProgress && this.#left.requests === 0 && this.#left.timers <= 0
    if (isOver && choice.type === 'timer') return choices.find(endsOutage)
    if (!this.withholds(choice)) return undefined
    const fault = choices.findLast(({ cost, flight }) => cost === 'delays' || (cost === 'drops' && flight === choice.flight))
    if (!fault) this.#victims = []
    return fault
  }

  #outageOf({ choices }: Position, target: string | undefined): Choice | undefined {
    const random = this.#random
    const kind = random.pick([...new Set(choices.map(({ cost }) => cost).filter(isOutage))])
    const all = choices.filter(({ cost }) => kind && cost === kind)
    return (random.chance(aim) && random.pick(hitting(all, target))) || random.pick(all)
  }

  /** Takes the last step again, so that the outage stops its messages. */
  async #silence(next: Position, outage: Choice): Promise<Position | undefined> {
    const model = this.#model
    const before = next.previous as Position
    const again = (from: Position, id: string | undefined): Awaitable<Position> | undefined => {
      const choice = from.choices.find((one) => one.id === id)
      return choice && model.take(from, choice)
    }
    if (outage.type === 'partition') {
      const split = await again(before, outage.id)
      return split && again(split, next.choice?.id)
    }
    const cuts = hitting(model.interruptions(next), outage.actor)
    const beforeSends = cuts[visibleOf(next.step).findIndex(({ type }) => type === 'send') - 1]
    const cut = (this.#random.chance(0.5) && beforeSends) || this.#random.pick(cuts)
    return cut && model.take(before, cut)
  }
}
