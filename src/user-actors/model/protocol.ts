/** The results of the model checker. All values are JSON, so they can cross to a page or another thread. */
import type { Assessment } from '../../base/obligations.js'
import type { TraceFile } from '../../trace/event.js'

export const faultKinds = ['drops', 'duplicates', 'reorders', 'delays', 'partitions', 'crashes'] as const
export type FaultKind = (typeof faultKinds)[number]
export type Budget = Readonly<Record<FaultKind, number>>

/** Something that can happen next. A schedule is a list of these ids, joined by commas. */
export interface ChoiceView {
  readonly id: string
  readonly type: 'deliver' | 'drop' | 'duplicate' | 'timer' | 'crash' | 'restart' | 'partition' | 'heal'
  readonly text: string
  /** The receiver, or the actor whose timer fires or that crashes or restarts. */
  readonly actor?: string
  /** The index of its message in `inFlight`. */
  readonly message?: number
  /** The part of the budget that it uses. */
  readonly cost?: FaultKind
}

export interface MessageView {
  readonly from: string
  readonly to: string
  readonly type: 'cast' | 'call' | 'result' | 'failure' | 'monitor'
  readonly method: string
  /** As JSON text. Empty for a message without a value. */
  readonly value: string
}

export interface ActorView {
  readonly name: string
  readonly up: boolean
  /** Its stored values and, while it runs, what it exposes. */
  readonly state: Readonly<Record<string, unknown>>
  /** The keys of `state` that the last step changed. */
  readonly changed: readonly string[]
}

/** An operation of a history that is not linearizable. Values are JSON text, and `call` and `return` number the history's events. */
export interface OperationView {
  readonly input: string
  readonly call: number
  /** Absent if it failed or did not return. */
  readonly return?: number
  readonly output?: string
  /** Its place in the longest valid order, from 1. */
  readonly place?: number
  /** Set if it could have come next in that order, had it returned this. */
  readonly expected?: string
}

export interface Verdict {
  readonly outcome: 'passed' | 'failed' | 'inconclusive'
  /** The property that failed, such as an invariant's name. Empty otherwise. */
  readonly property: string
  readonly message: string
  /** Set if the property is 'linearizable'. */
  readonly operations?: readonly OperationView[]
}

/** A run, up to some step. */
export interface ModelRun {
  readonly seed: string
  /** The id of each step, joined by commas. With the seed, it replays the run. */
  readonly schedule: string
  readonly hash: string
  readonly steps: readonly ChoiceView[]
  /** Virtual milliseconds. */
  readonly at: number
  readonly actors: readonly ActorView[]
  readonly inFlight: readonly MessageView[]
  /** The faults that may still be chosen. */
  readonly budget: Budget
  /** What can happen next. The first is the default. Empty when the run is over. */
  readonly choices: readonly ChoiceView[]
  /** Crashes in the middle of the last step, such as between a store and a send. Each id replaces the last id of the schedule. */
  readonly interruptions: readonly ChoiceView[]
  /** Set when the run is over. */
  readonly verdict?: Verdict
  /** What the scenario returned. */
  readonly value?: unknown
  readonly trace: TraceFile
}

/** What an exhaustive search covered. */
export interface Covered {
  readonly states: number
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
  readonly runs: number
  /** A failing run, shrunk. */
  readonly counterexample?: ModelRun
  /** Set by an exhaustive search. */
  readonly covered?: Covered
}
