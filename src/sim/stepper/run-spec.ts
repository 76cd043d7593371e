/** A simulated run as something to step: any that `troupe sim` plays. */
import { playRun, type RunSpec } from '../run.js'
import type { Scenario } from '../scenarios/scenario.js'
import type { Turn } from '../timeline.js'
import type { Steppable } from './session.js'

interface Around {
  readonly turn: Turn
  /** Where the spec names a user's own: what its module exports. */
  readonly scenario?: Scenario | undefined
  /** The command line of a spec. */
  readonly replay: (spec: RunSpec) => string
}

/** Of a strategy only what it draws besides the order is left: in which order things happen is the stepper's to decide. */
export function steppableRun(spec: RunSpec, { turn, scenario, replay }: Around): Steppable {
  const { strategy = '' } = spec
  const drawing = strategy === 'swarm' || strategy.startsWith('directed:') ? strategy : undefined
  const of = (schedule: string): RunSpec => ({ ...spec, strategy: drawing, schedule })
  return {
    seed: spec.seed,
    presentation: scenario?.presentation,
    play: (schedule, around) => playRun(of(schedule), { turn, scenario, ...around }),
    replay: (schedule) => replay(of(schedule)),
  }
}
