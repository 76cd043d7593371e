/** The results of the model checker. All values are JSON, so they can cross to a page or another thread. */
import type { Assessment } from '../../../base/obligations.js'
import type { TraceFile } from '../../../kernel/trace/event.js'

export const faultKinds = ['drops', 'duplicates', 'reorders', 'delays', 'partitions', 'crashes'] as const
export type FaultKind = (typeof faultKinds)[number]
export type Budget = Readonly<Record<FaultKind, number>>

/** Something that can happen next. A schedule is a list of these ids, joined by commas. */
export interface ChoiceView {
  /** Names the step in a schedule. */
  readonly id: string
  /** The kind of step. */
  readonly type: 'deliver' | 'drop' | 'duplicate' | 'timer' | 'crash' | 'restart' | 'partition' | 'heal'
  /** The step in words. */
  readonly text: string
  /** The receiver, or the actor whose timer fires or that crashes or restarts. */
  readonly actor?: string
  /** Set if the actor crashes in the middle of the step, as in 'after storing, before replying to a'. */
  readonly crashPoint?: string
  /** The index of its message in `inFlight`. */
  readonly message?: number
  /** The part of the budget that it uses. */
  readonly cost?: FaultKind
  /** Set for a step of the system's `hiddenMethods`. */
  readonly isHidden?: true
}

export interface MessageView {
  /** The sender. */
  readonly from: string
  /** The receiver. */
  readonly to: string
  /** A one-way message, a request, a request's result or failure, or a monitor's notification. */
  readonly type: 'cast' | 'call' | 'result' | 'failure' | 'monitor'
  /** The name of the handler that it concerns. */
  readonly method: string
  /** As JSON text. Empty for a message without a value. */
  readonly value: string
  /** Set for a message of the system's `hiddenMethods`. */
  readonly isHidden?: true
}

export interface ActorView {
  /** The actor's name. */
  readonly name: string
  /** Whether it is running. */
  readonly up: boolean
  /** Its stored values and, while it runs, what it exposes. */
  readonly state: Readonly<Record<string, unknown>>
  /** The keys of `state` that the last step changed. */
  readonly changed: readonly string[]
  /** Its values of the system's `hiddenValues`, which `state` lacks. */
  readonly hiddenState?: Readonly<Record<string, unknown>>
}

/** An operation of a history that is not linearizable. Values are JSON text, and `call` and `return` number the history's events. */
export interface OperationView {
  /** The input that was passed to `system.record()`. */
  readonly input: string
  /** The position of its invocation in the history. */
  readonly call: number
  /** Absent if it failed or did not return. */
  readonly return?: number
  /** What it returned. */
  readonly output?: string
  /** Its place in the longest valid order, from 1. */
  readonly place?: number
  /** Set if it could have come next in that order, had it returned this. */
  readonly expected?: string
}

export interface Verdict {
  /** The verdict on this run. */
  readonly outcome: 'passed' | 'failed' | 'inconclusive'
  /** The property that failed, such as an invariant's name. Empty otherwise. */
  readonly property: string
  /** Why the run did not pass. */
  readonly message: string
  /** Set if the property is 'linearizable'. */
  readonly operations?: readonly OperationView[]
  /** The actor that crashed, or those in the `actors` property of the scenario's error. */
  readonly actors?: readonly string[]
}

/** One step of a failed run, or a stretch of steps that is folded. */
export interface ExplainedSteps {
  /** The number of the first step, from 1. */
  readonly first: number
  /** The number of the last step. It equals `first` unless the steps are folded. */
  readonly last: number
  /** The step in words, or the kinds of the folded steps. */
  readonly text: string
  /** The stored and exposed values that differ afterwards, as in `balance: 0 → 10`. A fold names routine counters in `text` instead. */
  readonly changes: string
}

/** The step after which a run could no longer avoid its failure, as far as a sample shows. */
export interface TurningPoint {
  /** The number of the step, from 1. */
  readonly step: number
  /** The number of random runs from there without further faults, all of which failed in the same way. */
  readonly continuations: number
}

/** A failed run, shortened for a reader. */
export interface Explanation {
  /** The faults that the scenario injected before the first step, and the changes of `hiddenValues` by then. */
  readonly start?: string
  /** The actors that the failure concerns: those in the `actors` property of the error, or else those that the run points to. */
  readonly actors?: readonly string[]
  /** The number of the step at which the failure shows: the last, or the return of a result that is not linearizable. */
  readonly step?: number
  /** The steps up to the failure, or to the end of the cycle's first turn. */
  readonly steps: readonly ExplainedSteps[]
  /** Set if a search found one before the last step. */
  readonly turningPoint?: TurningPoint
  /** The first turn of what repeats while an `eventually` property does not hold, and a sentence on the rest of the run. */
  readonly cycle?: { readonly first: number; readonly last: number; readonly text: string }
  /** Says whether `values` are those that the property read, or all. */
  readonly valuesTitle: string
  /** One line for each actor. */
  readonly values: readonly string[]
  /** A short schedule that replays the run when it is continued in the default order. */
  readonly schedule: string
}

/** A run, up to some step. */
export interface ModelRun {
  /** The seed of the actors' random numbers. */
  readonly seed: string
  /** The id of each step, joined by commas. With the seed, it replays the run. */
  readonly schedule: string
  /** A hash of the run, which a replay must reproduce. */
  readonly hash: string
  /** The steps that were taken, in order. */
  readonly steps: readonly ChoiceView[]
  /** Virtual milliseconds. */
  readonly at: number
  /** The state of each actor after the last step. */
  readonly actors: readonly ActorView[]
  /** The messages that were sent but not yet delivered. */
  readonly inFlight: readonly MessageView[]
  /** @internal The message between actors that the last step delivered, dropped or duplicated. */
  readonly lastMessage?: MessageView
  /** @internal The casts between actors that the last step sent, and that a partition or the scenario's `drop()` lost at once. */
  readonly lost?: readonly MessageView[]
  /** @internal The links between actors that a partition cuts. */
  readonly cuts?: readonly (readonly [from: string, to: string])[]
  /** @internal The faults that may still be chosen. */
  readonly budget: Budget
  /** @internal What can happen next. The first is the default. Empty when the run is over. */
  readonly choices: readonly ChoiceView[]
  /** @internal Crashes in the middle of the last step, such as between a store and a send. Each id replaces the last id of the schedule. */
  readonly interruptions: readonly ChoiceView[]
  /** Set when the run is over. */
  readonly verdict?: Verdict
  /** Set if the run has failed. */
  readonly explanation?: Explanation
  /** What the scenario returned. */
  readonly value?: unknown
  /** @internal The run's trace, for the viewer. */
  readonly trace: TraceFile
}

/** What an exhaustive search covered. */
export interface Covered {
  /** The number of states that were visited. */
  readonly states: number
  /** The number of steps between states that were tried. */
  readonly transitions: number
  /** Transitions that partial-order reduction left out. */
  readonly skipped: number
  /** The states in which a run ends. */
  readonly runs: number
  /** Every run was covered for this many steps. */
  readonly depth: number
  /** The bound that ended the search. Absent if the search is complete or found a failure. */
  readonly limit?: 'depth' | 'states'
}

/** What a search found and covered. */
export interface CheckResult extends Assessment {
  /** One or two sentences on what was covered. */
  readonly summary: string
  /** The number of runs that were tried. */
  readonly runs: number
  /** A failing run, shrunk. */
  readonly counterexample?: ModelRun
  /** Set by an exhaustive search. */
  readonly covered?: Covered
}
