/**
 * Crashes an actor in each kind of step that it takes. A long run has hundreds of ordinary steps for each step that compacts a log or takes
 * a snapshot, so a crash at a random time seldom hits those rare steps.
 */
import { createRandom } from '../../base/random.js'
import type { Choice } from '../user-actors/model/choices.js'
import { type Model, type Position, pathTo } from '../user-actors/model/model.js'
import { complete } from '../user-actors/model/runs.js'
import { visibleOf } from '../user-actors/model/transition.js'

/** The most crashes that one seed tries. The rarest kinds of step come first. */
const crashesMax = 20

export async function runWithRareCrashes(model: Model, start: Position, seed: string): Promise<Position> {
  const random = createRandom(`rare crashes/${seed}`)
  let end = await complete(model, start)
  const crashes = random
    .shuffle(stepsByKind(model, end))
    .sort((a, b) => a.length - b.length)
    .flatMap((steps) => crashesAt(model, random.pick(steps)))
  for (const [from, crash] of crashes.slice(0, crashesMax))
    if (end.verdict?.outcome === 'passed') end = await complete(model, await model.take(from, crash))
  return end
}

function stepsByKind({ limits }: Model, end: Position): Position[][] {
  const kinds = new Map<string, Position[]>()
  for (const position of pathTo(end)) {
    if (!limits.crashable.includes(position.choice?.actor ?? '')) continue
    const kind = kindOf(position)
    kinds.set(kind, [...(kinds.get(kind) ?? []), position])
  }
  return [...kinds.values()]
}

/** Classifies a step by its handler and its sequence of sends and stores. A store that shrinks the storage counts as 'free'. */
function kindOf({ previous, choice, step }: Position): string {
  let size = previous?.world.slots.find(({ name }) => name === choice?.actor)?.stored?.length ?? 0
  const effects = visibleOf(step).map((effect) => {
    if (effect.type !== 'store') return effect.type
    const frees = effect.stored.length < size
    size = effect.stored.length
    return frees ? 'free' : 'store'
  })
  return `${choice?.flight?.message.method ?? choice?.type} ${effects}`
}

/** Returns the crashes within a step and right after it, each paired with the position from which it can be taken. */
function crashesAt(model: Model, position: Position): (readonly [Position, Choice])[] {
  const after = position.choices.filter(({ type, actor }) => type === 'crash' && actor === position.choice?.actor)
  return [
    ...model.interruptions(position).map((crash) => [position.previous as Position, crash] as const),
    ...after.map((crash) => [position, crash] as const),
  ]
}
