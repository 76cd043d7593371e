/** The ways to make one run of a model: by a schedule, in the default order, or at random. */
import { CodedError } from '../../base/errors.js'
import { createRandom, type Random } from '../../base/random.js'
import { checkSignal } from '../definition.js'
import type { Choice } from './choices.js'
import type { Model, Position } from './model.js'
import { faultKinds } from './protocol.js'

export const parseSchedule = (schedule: string): string[] => schedule.split(/[\s,]+/).filter((id) => id !== '')

/** Takes the choice with this id. Undefined if it is not on offer. */
async function takeId(model: Model, from: Position, id: string): Promise<Position | undefined> {
  const whole = id.split('!')[0]
  const choice = from.choices.find((one) => one.id === whole)
  const next = choice && (await model.take(from, choice))
  if (!next || whole === id) return next
  const cut = model.interruptions(next).find((one) => one.id === id)
  return cut && model.take(from, cut)
}

/** Follows a schedule. A step that is not on offer is skipped if `lenient`, and otherwise throws 'InvalidOption'. */
export async function follow(model: Model, from: Position, ids: readonly string[], lenient: boolean): Promise<Position> {
  let position = from
  for (const [index, id] of ids.entries()) {
    const next =
      (await takeId(model, position, id)) ?? (lenient ? ((await takeId(model, position, id.replace(/[!#].*/, ''))) ?? position) : undefined)
    if (!next) {
      const offered = position.verdict ? 'the run is over' : `the choices are ${position.choices.map((one) => one.id).join(', ')}`
      throw new CodedError('InvalidOption', `Cannot replay step ${index + 1} of the schedule, "${id}": ${offered}`, {
        details: { option: 'schedule' },
      })
    }
    position = next
  }
  return position
}

/** Runs to the verdict without further faults, oldest message first. */
export async function complete(model: Model, from: Position): Promise<Position> {
  let position = from
  while (!position.verdict) {
    checkSignal(model.options.signal)
    position = await model.take(position, position.choices[0] as Choice)
  }
  return position
}

/**
 * Runs to the verdict with random choices. Each run first draws its own habits, as in swarm testing: which faults it uses, how often, and
 * which links are slow. Uniform choices would seldom keep one message back for long.
 */
export async function runAtRandom(model: Model, from: Position, seed: string): Promise<Position> {
  const random = createRandom(`model/${seed}`)
  const faultRate = random.pick([0.01, 0.03, 0.08, 0.15, 0.3])
  const kinds = faultKinds.filter(() => random.chance(0.75))
  const weightOf = weights(random)
  let position = from
  while (!position.verdict) {
    checkSignal(model.options.signal)
    const { choices } = position
    const affordable = random.chance(faultRate) ? kinds.filter((kind) => choices.some(({ cost }) => cost === kind)) : []
    const kind = affordable.length > 0 ? random.pick(affordable) : undefined
    const pool = choices.filter(({ cost }) => cost === kind)
    const next = await model.take(position, kind ? random.pick(pool) : weighted(random, pool, weightOf))
    const cuts = kinds.includes('crashes') && !next.verdict ? model.interruptions(next) : []
    position = cuts.length > 0 && random.chance(faultRate) ? await model.take(position, random.pick(cuts)) : next
  }
  return position
}

function weights(random: Random): (choice: Choice) => number {
  const skew = random.pick([0, 2, 4, 8])
  const recovery = random.pick([0.05, 1, 50])
  const lateness = random.pick([0.02, 0.2, 1])
  // A link keeps one speed, or each kind of message on it has its own.
  const perMethod = random.chance(0.5)
  const speeds = new Map<string, number>()
  const speedOf = (key: string): number => {
    const speed = speeds.get(key) ?? Array.from({ length: skew }, random.float).reduce((product, one) => product * (0.1 + one), 1)
    speeds.set(key, speed)
    return speed
  }
  return ({ id, type, flight }) => {
    if (type === 'restart' || type === 'heal') return recovery
    if (!flight) return speedOf(id)
    return speedOf(perMethod ? flight.message.label : flight.message.link) * (flight.late ? lateness : 1)
  }
}

function weighted(random: Random, pool: readonly Choice[], weightOf: (choice: Choice) => number): Choice {
  const all = pool.map(weightOf)
  let left = random.float() * all.reduce((sum, one) => sum + one, 0)
  return pool.find((_, i) => (left -= all[i] as number) < 0) ?? (pool[0] as Choice)
}
