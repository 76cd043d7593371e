/** What a scenario of the simulator is: a program that plays with a world and rejects when the world did not keep its promises. */

import type { KubeObject } from '../../api/meta/object.js'
import { CodedError } from '../../base/errors.js'
import { describeViolation, type Violation } from '../../chaos/invariants/violation.js'
import type { Plan } from '../../chaos/plan.js'
import type { RandomPlanOptions } from '../../chaos/random-plan.js'
import type { ChaosResult } from '../../chaos/result.js'
import type { TracePresentation } from '../../trace/event.js'
import type { ExpectedCrash } from '../crash-watch.js'
import type { OwnActor } from '../own-actor.js'
import type { Stagehand } from '../stagehand.js'
import type { SimulateOptions } from '../world.js'

export interface ScenarioOptions {
  readonly seed: string
  /** The faults; by default those that the seed draws. */
  readonly plan?: Plan | undefined
  /** Bugs on purpose (sim/mutants.ts), for those that scenarios have themselves. */
  readonly mutants?: readonly string[] | undefined
  /** Draws the faults where none are given; default randomPlan(). */
  readonly draw?: ((options: RandomPlanOptions) => Plan) | undefined
  /** Is told the plan that is carried out. */
  readonly onPlan?: (plan: Plan) => void
  /** Is told what became of the plan. */
  readonly onResult?: (result: ChaosResult) => void
  /** What there is at the end must be what was at the end of a run without faults: these objects. */
  readonly reference?: readonly KubeObject[] | undefined
  /** Is told how many operations of clients were judged; 0 when the search for an order of them was given up. */
  readonly onJudged?: (operations: number) => void
  /** Called for what could not be injected or observed. It makes the run inconclusive. */
  readonly onUnchecked?: (reason: string) => void
  /** Is told what there is at the end, once everything has come to rest. */
  readonly onEnd?: (objects: readonly KubeObject[]) => void
  /** From here on the order of what happens is what the scenario is about: an exhaustive exploration begins to decide. */
  readonly explore?: () => void
}

export interface Scenario {
  readonly name: string
  readonly description: string
  readonly presentation?: TracePresentation
  /** Who is on stage: see SimulateOptions.cast. */
  readonly cast: NonNullable<SimulateOptions['cast']>
  readonly nodes?: number
  readonly replicas?: number
  /** What the seed draws of the world itself, or the scenario wants of it: how many nodes and replicas, and settings of these. */
  readonly world?: (seed: string) => Pick<SimulateOptions, 'nodes' | 'replicas' | 'store' | 'components'>
  /** Actors that it brings with it; made anew for each run. */
  readonly own?: (onUnchecked?: ScenarioOptions['onUnchecked']) => readonly OwnActor[]
  readonly expectedCrashes?: readonly ExpectedCrash[] | undefined
  /** Whether it carries out any plan that it is given, and tells its end: what directed exploration asks for. */
  readonly directed?: boolean
  /** Whether its faults, if it has any, are part of it. */
  readonly takesNoPlan?: boolean
  /** Whether all orders of it can be tried: it is small, and says from where on. */
  readonly exhaustible?: boolean
  /** Rejects with code 'Violated' when something promised did not hold, and with other codes when it could not be played. */
  readonly play: (hand: Stagehand, options: ScenarioOptions) => Promise<void>
}

/** How many violations are told in words. */
const toldMax = 3

/** Rejects when there are violations: the first few in words, all of them in `details`. */
export function mustHold(violations: readonly Violation[]): void {
  if (violations.length === 0) return
  const told = violations.slice(0, toldMax).map(describeViolation)
  const more = violations.length - told.length
  throw new CodedError('Violated', [...told, ...(more > 0 ? [`and ${more} more`] : [])].join('\n'), { details: { violations } })
}

/** Rejects when the plan's run failed. One that never came about proves nothing, but breaks nothing either. */
export function mustPass({ verdict }: ChaosResult): void {
  if (verdict.outcome === 'failed' || verdict.outcome === 'aborted')
    throw new CodedError('Violated', `chaos plan ${verdict.outcome}: ${verdict.reasons.join('; ')}`)
}
