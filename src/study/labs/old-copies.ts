/** A runner that duplicates messages and delivers each copy as late as possible, when the receiver may have forgotten the original. */
import { createRandom } from '../../base/random.js'
import { cached } from '../user-actors/model/cached.js'
import { type Choice, isBetweenActors } from '../user-actors/model/choices.js'
import type { Model, Position } from '../user-actors/model/model.js'
import { canonical } from '../user-actors/values.js'

export async function runWithOldCopies(model: Model, start: Position, seed: string): Promise<Position> {
  const random = createRandom(`old copies/${seed}`)
  const chance = random.pick([0.15, 0.3])
  // A later copy can undo the damage of an earlier copy, so half of the runs duplicate only one message or broadcast.
  let left = random.pick([1, Number.POSITIVE_INFINITY])
  const copiedContents = new Map<string, boolean>()
  // Equal messages are duplicated at most once, because retries and heartbeats would otherwise use up the budget of duplicates.
  const seen = new Set<string>()

  function duplicationOf({ flight }: Choice, { choices, world }: Position): Choice | undefined {
    if (!flight || !isBetweenActors(flight.message) || world.returned || seen.has(flight.message.key)) return undefined
    const { key, from, method, payload } = flight.message
    seen.add(key)
    const isCopied = cached(copiedContents, `${from} ${method} ${canonical(payload)}`, () => random.chance(chance) && left-- > 0)
    return isCopied ? choices.find((one) => one.type === 'duplicate' && one.flight === flight) : undefined
  }

  let position = start
  while (!position.verdict) {
    const choice = random.pick(nextEvents(position))
    position = await model.take(position, duplicationOf(choice, position) ?? choice)
  }
  return position
}

/** Returns the earliest events that are not copies. If only copies are left, it returns the copies with the earliest deadline. */
function nextEvents({ choices }: Position): readonly Choice[] {
  const free = choices.filter(({ cost }) => !cost)
  const fresh = free.filter(({ flight }) => !flight?.isCopy)
  if (fresh.length > 0) return fresh.filter(({ at }) => at === fresh[0]?.at)
  const deadline = Math.min(...free.flatMap(({ flight }) => flight?.by ?? []))
  return free.filter(({ flight }) => flight?.by === deadline)
}
