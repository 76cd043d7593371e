/** The Scenario interface. A scenario drives a simulated cluster and rejects if the cluster violates a guarantee. */

import { CodedError } from '../../../base/errors.js'
import type { Obligation, OnUnchecked } from '../../../base/obligations.js'
import type { Plan } from '../../../faults/plan/plan.js'
import type { RandomPlanOptions } from '../../../faults/plan/random-plan.js'
import type { ChaosResult } from '../../../faults/result.js'
import { describeViolation, type Violation } from '../../../faults/verdicts/invariants/violation.js'
import type { TracePresentation } from '../../../kernel/trace/event.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { CrashRule } from '../crash-watch.js'
import type { OwnActor } from '../own-actor.js'
import type { PortOptions } from '../ports.js'
import type { ScenarioContext } from '../scenario-context.js'
import type { SimulateOptions } from '../simulation.js'
import type { TreeOptions } from '../tree.js'

/** Receives what a scenario does and measures while it runs. runScenario() builds the run's result from that. */
export interface ScenarioReporter {
  /** The chaos plan that is about to run. */
  readonly planStarted: (plan: Plan) => void
  readonly planFinished: (result: ChaosResult) => void
  /** A fault of the scenario's own. Returns the number by which `skip` leaves it out. */
  readonly faultRequested: (description: string) => number
  /** A generated request. Returns its number, which is in one sequence with those of the faults. */
  readonly requestDrawn: (description: string) => number
  /** The number of client operations checked, or 0 if the linearizability search gave up. */
  readonly historyChecked: (operations: number) => void
  /** Something that this run must have measured in order to pass, and how much of it there was. */
  readonly measured: (obligation: Obligation) => void
  /** Like `measured`, but in a search it is enough that one of the runs meets it. */
  readonly goal: (obligation: Obligation) => void
  /** Something that could not be injected or observed. It makes the run inconclusive. */
  readonly unchecked: OnUnchecked
  /** What a user's workload or test has returned. */
  readonly returned: (value: unknown) => void
  /** The objects at the end of a reference run, once the cluster is idle. */
  readonly finalObjects: (objects: readonly KubeObject[]) => void
}

export interface ScenarioOptions {
  readonly seed: string
  readonly reporter: ScenarioReporter
  /** The faults to inject. Default: a random plan generated from the seed. */
  readonly plan?: Plan | undefined
  /** The names of the enabled planted bugs, for those that are in the scenario itself. */
  readonly mutants?: readonly string[] | undefined
  /** Generates the plan if `plan` is not set. Default: randomPlan(). */
  readonly draw?: ((options: RandomPlanOptions) => Plan) | undefined
  /** Whether this is the reference run of a directed exploration, which has no faults and must report its final objects. */
  readonly isReference?: boolean
  /** The final objects of the reference run. This run must end in the same state. */
  readonly reference?: readonly KubeObject[] | undefined
  /** The numbers of the scenario's own faults and generated requests to leave out, from 1. */
  readonly skip?: readonly number[] | undefined
  /** The scenario calls this at the point where exhaustive exploration should start to vary the order of events. */
  readonly explore?: () => void
}

export interface Scenario {
  readonly name: string
  readonly description: string
  readonly presentation?: TracePresentation
  /** The part of the cluster to start. See SimulateOptions. */
  readonly topology: NonNullable<SimulateOptions['topology']>
  readonly nodes?: number
  readonly replicas?: number
  /** Cluster settings, which may depend on the seed. */
  readonly settings?: (
    seed: string,
  ) => TreeOptions & PortOptions & Pick<SimulateOptions, 'limits' | 'wire' | 'failsOnLoggedBugs' | 'journal'>
  /** Creates the scenario's own actors. It is called for each run. */
  readonly own?: (onUnchecked?: OnUnchecked) => readonly OwnActor[]
  /** Creates a copy of the scenario for one run, if its parts share state. */
  readonly fresh?: () => Scenario
  readonly monitor?: SimulateOptions['monitor']
  /** Whether it supports `skip`. */
  readonly skippable?: boolean
  readonly expectedCrashes?: readonly CrashRule[] | undefined
  /** Whether the scenario supports directed exploration: it runs any given plan and reports its final objects. */
  readonly directed?: boolean
  /** Whether the scenario has fixed faults, or none, and so accepts no plan. */
  readonly takesNoPlan?: boolean
  /** Whether the scenario supports exhaustive exploration: it is small, and calls `explore`. */
  readonly exhaustible?: boolean
  /** Rejects with code 'Violated' if a check fails, and with another code if the scenario could not run. */
  readonly run: (sim: ScenarioContext, options: ScenarioOptions) => Promise<void>
}

/**
 * Numbers the requests, and returns those that `skip` does not name. Call it before the first fault, so that the numbers do not depend on
 * the course of the run.
 */
export function withoutSkipped<T>({ reporter, skip = [] }: ScenarioOptions, requests: readonly T[], describe: (request: T) => string): T[] {
  return requests.filter((request) => !skip.includes(reporter.requestDrawn(describe(request))))
}

/** The number of violations described in an error message. */
const describedMax = 3

/** Throws 'Violated' if there are violations. The message describes the first few, and `details` has all of them. */
export function mustHold(violations: readonly Violation[]): void {
  if (violations.length === 0) return
  const described = violations.slice(0, describedMax).map(describeViolation)
  const more = violations.length - described.length
  throw new CodedError('Violated', [...described, ...(more > 0 ? [`and ${more} more`] : [])].join('\n'), { details: { violations } })
}

/** Throws 'Violated' if the plan failed or was aborted. An inconclusive plan is not a failure. */
export function mustPass({ verdict, contention, statements }: ChaosResult): void {
  mustHold(contention?.violations ?? [])
  if (verdict.outcome === 'failed' || verdict.outcome === 'aborted')
    throw new CodedError('Violated', `chaos plan ${verdict.outcome}: ${verdict.reasons.join('; ')}`, {
      details: { symptom: statements.find(({ symptom }) => symptom)?.symptom },
    })
}
