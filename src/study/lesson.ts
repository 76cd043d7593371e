/**
 * The Lesson type. A lesson is a small simulated system with one bug, a question for the reader, and a checker that fails with the bug and
 * passes without it. Its page is docs/study/NAME.md.
 */
import type { Violation } from '../chaos/invariants/violation.js'
import type { ScenarioContext } from '../sim/scenario-context.js'
import type { SimulateOptions } from '../sim/simulation.js'
import type { Selection } from '../trace/select.js'

export interface Lesson {
  readonly name: string
  readonly title: string
  /** The bug's name and a one-sentence description. */
  readonly bug: { readonly name: string; readonly about: string }
  readonly question: string
  /** Stepper commands that lead to the bug. */
  readonly hints: readonly string[]
  readonly repair: string
  /** The part of the cluster to start, in addition to the lesson's own actors. */
  readonly topology: NonNullable<SimulateOptions['topology']>
  /** The number of store replicas. Default: 1. */
  readonly replicas?: number
  /** The planted bugs that cause the lesson's bug. See docs/internals/mutants.md. */
  readonly mutants?: readonly string[]
  /** The default seed. */
  readonly seed: string
  /** The part of the trace that the lesson's diagram shows. */
  readonly diagram: Selection
  /** Runs the lesson, with the bug if `buggy` is set. Rejects with code 'Violated' if the checker fails. */
  run(sim: ScenarioContext, options: { readonly buggy: boolean }): Promise<void>
}

/** Collects a lesson's violations, and records each in the trace as it is found. */
export interface Checker {
  readonly violations: readonly Violation[]
  /** Reports a violation at the current time. `actor` is the actor that caused it. */
  report(violation: Omit<Violation, 'timeMs'>, actor: string): void
}

export function createChecker(sim: ScenarioContext): Checker {
  const violations: Violation[] = []
  return {
    violations,
    report(violation, actor) {
      const stamped = { ...violation, timeMs: Math.round(sim.context.clock.monotonic() * 1_000) / 1_000 }
      violations.push(stamped)
      sim.violated(stamped, actor)
    },
  }
}
