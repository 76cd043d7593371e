/**
 * Runs a model with random choices. As in swarm testing, each run first draws its own settings: how often it uses each kind of fault, and
 * how it orders messages. Most bugs need one message to be kept back for long, which uniform choices seldom do.
 */
import { createRandom, type Random } from '../../base/random.js'
import { checkSignal } from '../definition.js'
import type { Choice } from './choices.js'
import type { Model, Position } from './model.js'
import { type Budget, type FaultKind, faultKinds } from './protocol.js'

/** The chance that a step ignores the priorities, so that a loop of messages cannot starve the others. */
const fairness = 0.02

export async function runAtRandom(model: Model, from: Position, seed: string): Promise<Position> {
  const random = createRandom(`model/${seed}`)
  const rates = ratesOf(from.world.budget, random)
  const restartsAtOnce = random.chance(0.7)
  const priorityOf = priorities(random)
  const choose = (position: Position): Choice => {
    const [first] = position.choices
    if (restartsAtOnce && first?.type === 'restart') return first
    const free = position.choices.filter(({ cost }) => !cost)
    return faultAt(position, rates, random) ?? (random.chance(fairness) ? random.pick(free) : highest(free, priorityOf))
  }
  let position = from
  while (!position.verdict) {
    checkSignal(model.options.signal)
    const next = await model.take(position, choose(position))
    const cuts = next.verdict || !random.chance(rates.crashes / 3) ? [] : model.interruptions(next)
    position = cuts.length > 0 ? await model.take(position, random.pick(cuts)) : next
  }
  return position
}

/** The chance of each fault at each step. One kind can hide another's bug, so the more kinds there are, the more often each is off. */
function ratesOf(budget: Budget, random: Random): Budget {
  const off = 0.1 * faultKinds.filter((kind) => budget[kind] > 0).length
  const rateOf = (kind: FaultKind): number =>
    random.chance(kind === 'crashes' ? 0.1 : off) ? 0 : random.pick([0.01, 0.04, 0.08, 0.12, 0.25])
  return Object.fromEntries(faultKinds.map((kind) => [kind, rateOf(kind)])) as Budget
}

function faultAt({ choices, choice: last }: Position, rates: Budget, random: Random): Choice | undefined {
  const kinds = faultKinds.filter((kind) => random.chance(rates[kind]) && choices.some(({ cost }) => cost === kind))
  const kind = random.pick(kinds)
  // Any other actor could as well have crashed after its own last step.
  const isAimed = kind === 'crashes' && random.chance(0.85)
  return random.pick(choices.filter(({ cost, actor }) => cost && cost === kind && (!isAimed || actor === last?.actor)))
}

/** A run gives a lasting priority to each message, or to each kind of message on a link, or it makes a few links slow. */
function priorities(random: Random): (choice: Choice) => number {
  const mode = random.pick(['message', 'message', 'kind', 'link'] as const)
  const drawn = new Map<string | number, number>()
  const lasting = (key: string | number): number => {
    if (!drawn.has(key)) drawn.set(key, random.float())
    return drawn.get(key) as number
  }
  return ({ type, flight }) => {
    if (type === 'restart' || type === 'heal') return random.float() * random.float()
    if (!flight) return random.float()
    if (mode === 'link') return random.float() * (lasting(flight.message.link) < 0.2 ? 0.01 : 1)
    // A duplicate has the serial number of its original, and should not follow it at once.
    return lasting(`${mode === 'kind' ? flight.message.label : flight.serial} ${flight.loose}`)
  }
}

function highest(choices: readonly Choice[], priorityOf: (choice: Choice) => number): Choice {
  const all = choices.map(priorityOf)
  return choices[all.indexOf(Math.max(...all))] as Choice
}
