/** The public types of `troupe/labs`. */
import type { Random } from '../../base/random.js'
import type { Actor, States, SystemOptions } from '../user-actors/types.js'

export interface Lab {
  /** Names the lab's files. A solution has the line `export const lab = 'NAME'`. Lower-case letters, digits and "-". */
  readonly name: string
  /** The title that is shown in lists of labs. */
  readonly title: string
  /** The task, in one sentence. */
  readonly goal: string
  /** The actor functions that the student's module exports. */
  readonly exports: readonly string[]
  /** The tests. Each test earns all of its points or none. */
  readonly tests: readonly LabTest[]
  /** The task in full, as Markdown. A lab file needs it. */
  readonly page?: string
  /** The source of the module that students start from. A lab file needs it. */
  readonly skeleton?: string
}

/** The exports of a student's module. */
export type Solution = Readonly<Record<string, Actor<never>>>

/** Makes the run of one seed. Its parameters and its result belong to the model checker, and may change in any version. */
export type Runner = (model: never, start: never, seed: string, skipped: never) => Promise<unknown>

export interface SystematicBounds {
  /** How often a schedule may depart from the default order: by another message, option or timer, by a fault, or by holding a message. */
  readonly deviations: number
  /** The search of one seed stops after about this many steps, and reports what it covered. Default 100,000. */
  readonly steps?: number
}

export interface LabTest {
  /** The test's name, which is unique in the lab. */
  readonly name: string
  /** The points that a pass earns. */
  readonly points: number
  /** The number of random runs, or of systematic searches. Each seed gives different random numbers and options of `choose()`. */
  readonly seeds: number
  /** Chooses the steps of a random run: a `runWith...` function, or the result of `steer()`. Default: the model checker's random search. */
  readonly runner?: Runner | undefined
  /** The summary of a pass, for a runner whose runs are not a random sample. */
  readonly scope?: string | undefined
  /** Tries every schedule within these bounds, instead of random ones. */
  readonly systematic?: SystematicBounds | undefined
  /** Puts the student's actors in a system, with the options of defineSystem(). */
  system(solution: Solution): SystemOptions
}

export interface MessageInFlight {
  /** Grows with each message that is sent. A copy has the id of its original. */
  readonly id: number
  /** The sending actor, or 'scenario'. */
  readonly from: string
  /** The receiving actor, or 'scenario'. */
  readonly to: string
  /** The name of the handler. For a reply, it is the handler that was called. */
  readonly method: string
  /** A copy of the content. */
  readonly value: unknown
  /** Whether `duplicate()` made this message. */
  readonly isCopy: boolean
  /** Whether the message is a copy, or time has passed while it was due. */
  readonly isLate: boolean
}

export interface ActorStatus {
  /** What an invariant sees of the actor. Do not change it. */
  readonly values: States[string]
  /** A copy of its storage. */
  readonly stored: States[string]
  /** 1 at the first start, and one more at each restart. */
  readonly incarnation: number
  /** Whether the actor has a call that it has not answered yet. */
  readonly isBusy: boolean
}

/**
 * A run whose steps an adversary chooses, one at a time. A step resolves with false, and changes nothing, if it is not possible now, if
 * the test's `faults` do not allow it, or if the run has ended.
 */
export interface SteeredRun {
  /** Random numbers from the seed. Forks share them. */
  readonly random: Random
  /** The names of the actors. */
  readonly actors: readonly string[]
  /** Set once the run has ended. */
  readonly outcome: 'passed' | 'failed' | 'inconclusive' | undefined
  /** The number of steps so far. A run that reaches 10,000 steps is inconclusive. */
  readonly steps: number
  /** The messages in flight, oldest first. They include the messages to and from the scenario, which must be delivered too. */
  readonly messages: readonly MessageInFlight[]
  /** The id of the last message that was sent. Every later message has a higher id. */
  readonly lastId: number
  /** The timers that can fire next, with their virtual time in milliseconds. */
  readonly timers: readonly { readonly actor: string; readonly at: number }[]
  /** The sends and stores of the last step, in order. */
  readonly effects: readonly ({ readonly type: 'send' } | { readonly type: 'store'; readonly key: string })[]
  /**
   * A key for the state. Two forks have the same key if their actors have had the same inputs since they started, and equal messages are in
   * flight. Time and fault budgets are ignored.
   */
  readonly fingerprint: string
  /** The state of one actor. */
  actor(name: string): ActorStatus
  /** Delivers a message. Overtaking another message on the same link counts against `faults.reorders`. */
  deliver(message: MessageInFlight): Promise<boolean>
  /** Loses a message between actors. */
  drop(message: MessageInFlight): Promise<boolean>
  /** Duplicates a cast, which must be the next message on its link. */
  duplicate(message: MessageInFlight): Promise<boolean>
  /** Fires the actor's timer from `timers`. Letting time pass while messages are due counts against `faults.delays`. */
  fireTimer(actor: string): Promise<boolean>
  /** Answers the scenario's `choose()`. */
  choose(option: string): Promise<boolean>
  /** Crashes an actor. */
  crash(actor: string): Promise<boolean>
  /** Repeats the last step, but crashes its actor after `count` of its `effects`: at least one, and not all. */
  interrupt(count: number): Promise<boolean>
  /** Starts an actor that has crashed. */
  restart(actor: string): Promise<boolean>
  /** Runs to the end in the default order, with no further fault. */
  finish(): Promise<void>
  /** An independent run from this state. A failure in any fork fails the test. */
  fork(): SteeredRun
  /**
   * Reports a part of the plan that this solution made impossible. The summary of a pass then lists that part as not checked, instead of
   * showing the test's `scope`.
   */
  skip(what: string): void
}

/**
 * Steers the run of one seed. When the function returns, the run continues to its end in the default order. If the function returns a fork,
 * that fork continues instead. `notes` is shared by all seeds of a test, so the adversary can remember what it has learned about the
 * solution.
 */
// biome-ignore lint/suspicious/noConfusingVoidType: `undefined` would refuse a function that is declared to return Promise<void>.
export type Adversary = (run: SteeredRun, notes: Map<string, unknown>) => Promise<SteeredRun | void>
