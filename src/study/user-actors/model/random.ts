/**
 * Runs a model with random choices. As in swarm testing, each run first draws its own settings: how often it uses each kind of fault, how long
 * faults last, and how it orders messages. Most bugs need a message or an actor to be kept back for long, which uniform choices seldom do.
 */

import { createRandom, type Random } from '../../../base/random.js'
import { type Awaitable, andThen } from './awaitable.js'
import { cached } from './cached.js'
import type { Choice } from './choices.js'
import type { Model, Position } from './model.js'
import { busiest, endsOutage, hitting, isOutage, OutageChain } from './outages.js'
import { isChange, isOrigin, type Pace, paceOf } from './pace.js'
import { type Budget, type FaultKind, faultKinds } from './protocol.js'
import { advance } from './runs.js'

/** The chance that a step ignores the priorities, so that a loop of messages cannot starve the others. */
const fairness = 0.02
/** With more messages in flight, the oldest goes before a timer that takes no time. Such timers could send without end, and slow each step. */
const floodSize = 100

/** The rates of faults suit a run of this many steps. In a longer one they would spend the budget at its start. */
const stepsTypical = 40
/** At those rates, most runs that are shorter than this would have no fault. */
const stepsFew = 8
/** The share of runs with a chain of outages, in a long system with repeating timers. */
const chainShare = 0.5

export async function runAtRandom(model: Model, from: Position, seed: string): Promise<Position> {
  const random = createRandom(`model/${seed}`)
  const hasFaults = faultKinds.some((kind) => from.world.budget[kind] > 0)
  const pace = hasFaults ? await paceOf(model) : undefined
  const chain = pace && suitsChain(from, pace) && random.fork('chain').chance(chainShare) ? new OutageChain(model, pace, random) : undefined
  const faults = pace && !chain ? new FaultPicker(from.world.budget, pace, random) : undefined
  const isHeld = holds(random, chain)
  const restartsAtOnce = random.chance(0.7)
  const priorityOf = priorities(random)
  const choose = (position: Position): Choice => {
    const free = preferred(position.choices, ({ cost }) => !cost)
    const released = preferred(free, (choice) => !isHeld(choice, position))
    const open = chain && !isHeld(released[0] as Choice, position) ? preferred(released, (choice) => !chain.withholds(choice)) : released
    if (restartsAtOnce && open[0]?.type === 'restart') return open[0]
    return faults?.pick(position) ?? (random.chance(fairness) ? random.pick(open) : highest(open, priorityOf))
  }
  const interfere = (next: Position): Awaitable<Position> => {
    if (chain?.isDue(next)) return chain.strike(next)
    const cuts = !next.verdict && faults?.interrupts(next) ? model.interruptions(next) : undefined
    return cuts?.length ? model.take(next.previous as Position, random.pick(cuts)) : next
  }
  return advance(model, from, (position) => {
    if (position.verdict) return undefined
    const { world, choices } = position
    const drawn = choose(position)
    const choice = drawn.type === 'timer' && drawn.at === world.now && world.network.length > floodSize ? (choices[0] as Choice) : drawn
    return andThen(model.take(position, chain?.insteadOf(choice, position) ?? choice), interfere)
  })
}

/** The choices that pass the test, or all if none does. */
function preferred(choices: readonly Choice[], test: (choice: Choice) => boolean): readonly Choice[] {
  if (choices.every(test)) return choices
  const passing = choices.filter(test)
  return passing.length > 0 ? passing : choices
}

const suitsChain = ({ world: { budget } }: Position, { steps, repeats }: Pace): boolean =>
  repeats && steps > stepsTypical && budget.crashes + budget.partitions > 0

/** Draws a length for each partition, downtime and late message. Returns whether a choice would end one of them before that. */
function holds(random: Random, chain: OutageChain | undefined): (choice: Choice, position: Position) => boolean {
  const chance = random.pick([0, 0.5, 0.9, 1])
  const drawShare = (): number => {
    if (chain) return chain.endsOnProgress ? 1 : Math.sqrt(random.float())
    return random.chance(chance) ? random.pick([random.float() ** 3, random.float(), random.float(), 1]) : 0
  }
  const ends = new Map<unknown, number>()
  return ({ type, actor, flight }, { world: { now, partition, slots } }) => {
    const restart = type === 'restart' ? slots.find(({ name }) => name === actor)?.restart : undefined
    const fault = type === 'heal' ? partition : flight?.late ? flight : restart
    if (!fault) return false
    if (!ends.has(fault)) ends.set(fault, now + drawShare() * (fault.by - now))
    return now < (ends.get(fault) as number)
  }
}

class FaultPicker {
  readonly #random: Random
  readonly #rates: Budget
  /** Scales the rates at a position. */
  readonly #weightOf: (position: Position) => number
  /** The chance that the end of a fault brings the next, before the system has recovered. */
  readonly #followUp: number
  /** The chance that an outage hits the busiest actor, which is often a leader. */
  readonly #aim: number

  constructor(budget: Budget, { steps, changes, origins }: Pace, random: Random) {
    const isLong = steps > stepsTypical
    const evenly = () => stepsTypical / steps
    const atChanges = (position: Position) => (isChange(position) ? Math.min(2, stepsTypical / changes) : 0)
    const atOrigins = (position: Position) => (isOrigin(position) ? Math.min(3, stepsTypical / origins) : 0)
    this.#random = random
    this.#rates = ratesOf(budget, random)
    this.#weightOf = isLong
      ? random.pick([() => 1, evenly, () => evenly() / 3, changes > 3 ? atChanges : evenly, origins > 0 ? atOrigins : evenly])
      : () => (steps < stepsFew ? 3 : 1)
    this.#followUp = random.pick(isLong ? [0, 0.5, 1] : [0, 0, 0, 0.5])
    this.#aim = random.pick(isLong ? [0, 0.5, 0.9] : [0])
  }

  interrupts(position: Position): boolean {
    return this.#random.chance((this.#rates.crashes * this.#weightOf(position)) / 3)
  }

  pick(position: Position): Choice | undefined {
    const { choices, choice: last, world } = position
    const random = this.#random
    const follows = endsOutage(last) && random.chance(this.#followUp)
    // Such a run saves its next outage for the end of this one.
    const saves = this.#followUp === 1 && (world.partition || world.slots.some(({ restart }) => restart))
    const weight = this.#weightOf(position)
    const isDrawn = (kind: FaultKind): boolean =>
      isOutage(kind) && (follows || saves) ? follows : random.chance(this.#rates[kind] * weight)
    const kind = random.pick(faultKinds.filter((one) => isDrawn(one) && choices.some(({ cost }) => cost === one)))
    if (!kind) return undefined
    const all = choices.filter(({ cost }) => cost === kind)
    if (isOutage(kind) && random.chance(this.#aim)) return random.pick(hitting(all, busiest(position))) ?? random.pick(all)
    // Any other actor could as well have crashed after its own last step.
    return random.pick(kind === 'crashes' && !follows && random.chance(0.85) ? hitting(all, last?.actor) : all)
  }
}

/** The chance of each fault at each step. One kind can hide another's bug, so the more kinds there are, the more often each is off. */
function ratesOf(budget: Budget, random: Random): Budget {
  const off = 0.1 * faultKinds.filter((kind) => budget[kind] > 0).length
  const rateOf = (kind: FaultKind): number =>
    random.chance(kind === 'crashes' ? 0.1 : off) ? 0 : random.pick([0.01, 0.04, 0.08, 0.12, 0.25])
  return Object.fromEntries(faultKinds.map((kind) => [kind, rateOf(kind)])) as Budget
}

/** A run gives a lasting priority to each message, or to each kind of message on a link, or it makes a few links slow. */
function priorities(random: Random): (choice: Choice) => number {
  const mode = random.pick(['message', 'message', 'kind', 'link'] as const)
  // A duplicate has the serial number of its original, and should not follow it at once.
  const inOrder = new Map<string | number, number>()
  const loose = new Map<string | number, number>()
  return ({ type, flight }) => {
    if (type === 'restart' || type === 'heal') return random.float() * random.float()
    if (type === 'extend') return 3 * random.float()
    if (!flight) return random.float()
    if (mode === 'link') return random.float() * (cached(inOrder, flight.message.link, random.float) < 0.2 ? 0.01 : 1)
    return cached(flight.loose ? loose : inOrder, mode === 'kind' ? flight.message.label : flight.serial, random.float)
  }
}

function highest(choices: readonly Choice[], priorityOf: (choice: Choice) => number): Choice {
  let best: Choice | undefined
  let most = -1
  for (const choice of choices) {
    const priority = priorityOf(choice)
    if (priority <= most) continue
    best = choice
    most = priority
  }
  return best as Choice
}
