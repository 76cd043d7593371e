/**
 * Prepares a directed exploration: records the reference run, which has no faults, and derives the injection points from it. The same spec
 * always gives the same points, so a point's number is enough to replay it.
 */

import { CodedError } from '../../../base/errors.js'
import type { Plan } from '../../../faults/plan/plan.js'
import { Hidden } from '../../../faults/verdicts/hidden.js'
import { canonicalActor } from '../../../faults/vocabulary.js'
import { matchesActor } from '../../../kernel/faults.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { ScenarioRun } from '../run-scenario.js'
import type { SimulationResult } from '../simulation.js'
import type { DirectedScope } from '../tally.js'
import { type Point, pointsOf, writersOf } from './points.js'
import { recordReference } from './reference.js'

export interface Prepared extends DirectedScope {
  readonly points: readonly Point[]
  /** The objects at the end of the reference run. */
  readonly objects: readonly KubeObject[]
  /** The possible targets: every actor that wrote something. */
  readonly writers: readonly string[]
  /** The hash of the reference run. */
  readonly hash: string
}

/** The duration of directed plans. It covers the period in which the faults of random plans start, plus their length. */
const durationMs = 12_000

export interface PrepareOptions {
  readonly seed: string
  /** Actor names or roles. Default: the scenario's own actors or, if it has none, every writer except the scenario itself. */
  readonly targets?: readonly string[] | undefined
  /** The names of the scenario's own actors, such as a user's controllers. */
  readonly own: readonly string[]
  /** Runs the scenario once, with what is needed to record it. */
  readonly run: (recording: Pick<ScenarioRun, 'observer' | 'options' | 'listener'>) => Promise<SimulationResult>
}

/** Returns a plan without faults that lasts as long as the plans of injection points. */
export function referencePlan(seed: string): Plan {
  return { name: 'directed-0', stage: 'any', seed, durationMs, settleMs: 60_000, steps: [], probes: [] }
}

/** Throws 'ReferenceFailed' if the run fails without faults, and 'InvalidOption' for a target that wrote nothing. */
export async function prepare({ seed, targets: names, own, run }: PrepareOptions): Promise<Prepared> {
  const targets = names?.map(canonicalActor)
  const recorder = recordReference()
  const { outcome, message, hash } = await run({
    observer: recorder.observer,
    options: { plan: referencePlan(seed), isReference: true },
    listener: { planStarted: recorder.begin, finalObjects: recorder.end },
  })
  if (outcome === 'failed') throw new CodedError('ReferenceFailed', `Cannot explore: the run fails without any fault: ${message}`)
  const reference = recorder.reference()
  const writers = writersOf(reference)
  const roles = new Map(reference.writes.map(({ actor, role }) => [actor, role]))
  const actorsOf = (target: string): string[] => writers.filter((name) => matchesActor([target], { name, role: roles.get(name) ?? '' }))
  for (const target of targets ?? [])
    if (actorsOf(target).length === 0)
      throw new CodedError(
        'InvalidOption',
        `Cannot target "${target}": it makes no writes in this run; actors that do: ${writers.join(', ')}`,
        {
          details: { option: 'target' },
        },
      )
  const chosen = targets ?? (own.length > 0 ? own : writers.filter((name) => name !== 'cluster'))
  const hidden = new Hidden()
  const points = pointsOf(reference, { seed, targets: chosen, durationMs }, hidden)
  const wanted = (targets ?? own).map((name) => ({ name, actors: [name, ...actorsOf(name)], isNamed: targets !== undefined }))
  return { points, hidden: hidden.counts(), targets: wanted, objects: reference.objects, writers, hash }
}
