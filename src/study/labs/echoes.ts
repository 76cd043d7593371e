/**
 * A network that repeats old messages. A random run makes a few copies, which seldom arrive just when they would do harm. Here every message
 * of some kinds leaves a copy, and the copies arrive in bursts long after. Some links are slow, so that old replies can overtake new requests.
 */
import { createRandom } from '../../base/random.js'
import type { Choice } from '../user-actors/model/choices.js'
import type { Model, Position } from '../user-actors/model/model.js'
import { runAtRandom } from '../user-actors/model/random.js'

/** Half of the seeds make an ordinary random run. */
export async function runWithEchoes(model: Model, start: Position, seed: string): Promise<Position> {
  const random = createRandom(`echoes/${seed}`)
  if (random.chance(0.5)) return runAtRandom(model, start, seed)
  const drawn = new Map<string, boolean>()
  const lasting = (key: string, chance: number): boolean => {
    if (!drawn.has(key)) drawn.set(key, random.chance(chance))
    return drawn.get(key) === true
  }
  const burstChance = random.pick([0.02, 0.08, 0.25])
  let position = start
  const take = async (type: Choice['type'], { flight }: Choice): Promise<void> => {
    const choice = position.choices.find((one) => one.type === type && one.flight === flight)
    if (choice) position = await model.take(position, choice)
  }
  while (!position.verdict) {
    const free = position.choices.filter(({ cost }) => !cost)
    const copies = free.filter(({ flight }) => flight?.loose)
    const fresh = free.filter(({ flight }) => flight && !flight.loose)
    const fast = fresh.filter(({ flight }) => !lasting(`slow ${flight?.message.link}`, 0.25))
    if (copies.length > 0 && random.chance(fast.length > 0 ? burstChance : 3 * burstChance)) {
      for (const copy of random.shuffle(copies)) {
        if (random.chance(0.3)) await take('duplicate', copy)
        if (random.chance(0.7)) await take('deliver', copy)
      }
    } else if (fresh.length > 0) {
      const next = random.pick(fast.length > 0 && random.chance(0.98) ? fast : fresh)
      if (lasting(`echoed ${next.flight?.message.method}`, 0.5)) await take('duplicate', next)
      await take('deliver', next)
    } else position = await model.take(position, free.find(({ flight }) => !flight) ?? (position.choices[0] as Choice))
  }
  return position
}
