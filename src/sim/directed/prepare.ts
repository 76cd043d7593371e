/**
 * Before a directed exploration: the run without faults is played and read along in, and its points are enumerated. The same spec gives
 * the same points, so a point's number is enough to play it again.
 */
import type { KubeObject } from '../../api/meta/object.js'
import { CodedError } from '../../base/errors.js'
import type { Plan } from '../../chaos/plan.js'
import { matchesActor } from '../../kernel/faults.js'
import type { StageObserver } from '../../kernel/recording.js'
import type { ScenarioOptions } from '../scenarios/scenario.js'
import type { SimulationResult } from '../world.js'
import { type Point, pointsOf, writersOf } from './points.js'
import { recordReference } from './reference.js'

export interface Prepared {
  readonly points: readonly Point[]
  /** What there was at the end of the run without faults. */
  readonly objects: readonly KubeObject[]
  /** Who may be a target: everybody who wrote something. */
  readonly writers: readonly string[]
  /** Of the run without faults. */
  readonly hash: string
}

/** How long the plans of directed runs go on: as long as the faults of drawn plans begin, and for what they take. */
const durationMs = 12_000

export interface PrepareOptions {
  readonly seed: string
  /** Names or roles; default the scenario's own actors, else everybody who wrote something but the scenario itself. */
  readonly targets?: readonly string[] | undefined
  readonly own: readonly string[]
  /** Plays the scenario with these. */
  readonly play: (observer: StageObserver, options: Partial<ScenarioOptions>) => Promise<SimulationResult>
}

/** No faults, for as long as those of points go on. */
export function calmPlan(seed: string): Plan {
  return { name: 'directed-0', stage: 'any', seed, durationMs, settleMs: 60_000, steps: [], probes: [] }
}

/** Throws 'ReferenceFailed' when the run fails without faults, and 'InvalidOption' for a target that wrote nothing. */
export async function prepare({ seed, targets, own, play }: PrepareOptions): Promise<Prepared> {
  const recorder = recordReference()
  const onEnd = (objects: readonly KubeObject[]): void => recorder.end(objects)
  const { ok, message, hash } = await play(recorder.observer, { plan: calmPlan(seed), onPlan: () => recorder.begin(), onEnd })
  if (!ok) throw new CodedError('ReferenceFailed', `Cannot explore: the run fails without any fault: ${message}`)
  const reference = recorder.reference()
  const writers = writersOf(reference)
  const roles = new Map(reference.writes.map(({ actor, role }) => [actor, role]))
  for (const target of targets ?? [])
    if (!writers.some((name) => matchesActor([target], { name, role: roles.get(name) ?? '' })))
      throw new CodedError(
        'InvalidOption',
        `Cannot target "${target}": it makes no writes in this run; actors that do: ${writers.join(', ')}`,
        {
          details: { option: 'target' },
        },
      )
  const chosen = targets ?? (own.length > 0 ? own : writers.filter((name) => name !== 'cluster'))
  return { points: pointsOf(reference, { seed, targets: chosen, durationMs }), objects: reference.objects, writers, hash }
}
