/** Adapts any run of `troupe sim` to the stepper. */
import { checkerOf, checkSpec, executeRun, type RunSpec } from '../run.js'
import type { Scenario } from '../scenarios/scenario.js'
import { formatDeviations, parseDeviations } from '../schedule/script.js'
import type { Turn } from '../timeline.js'
import type { Steppable } from './session.js'
import { beginOnTimeline } from './timeline-session.js'

interface StepEnvironment {
  readonly turn: Turn
  /** The loaded scenario, if the spec names a scenario file. */
  readonly scenario?: Scenario | undefined
  /** Returns the command line for a spec. */
  readonly replay: (spec: RunSpec) => string
}

/** The stepper decides the order of events, so a strategy is kept only if it also selects faults or configuration. */
export function steppableRun(spec: RunSpec, { turn, scenario, replay }: StepEnvironment): Steppable {
  const { strategy = '' } = spec
  const kept = strategy === 'swarm' || strategy.startsWith('directed:') ? strategy : undefined
  const of = (schedule: string): RunSpec => ({ ...spec, strategy: kept, schedule })
  const checker = checkerOf(scenario && checkSpec(spec, scenario))
  if (checker) return checker.steppable(spec, turn, (schedule) => replay(of(schedule)))
  return {
    seed: spec.seed,
    presentation: scenario?.presentation,
    parse: async (schedule) => parseDeviations(schedule),
    begin: (script) => beginOnTimeline((environment) => executeRun(of(formatDeviations(script)), { turn, scenario, ...environment })),
    replay: (schedule) => replay(of(schedule)),
  }
}
