/** The public types of `troupe/labs`. */
import type { Random } from '../../base/random.js'
import type { Actor, States, SystemOptions } from '../../user-actors/types.js'

export interface Lab {
  /** Names the lab's files. A solution has the line `export const lab = 'NAME'`. Lower-case letters, digits and "-". */
  readonly name: string
  /** The name in lists. */
  readonly title: string
  /** The task, in one sentence. */
  readonly goal: string
  /** The actor functions that the student's module exports. */
  readonly exports: readonly string[]
  /** Each earns all of its points or none. */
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
  /** Unique in the lab. */
  readonly name: string
  /** What a pass earns. */
  readonly points: number
  /** The number of random runs, or of systematic searches. Each has other random numbers, and prefers other options of `choose()`. */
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
  /** The name of the handler. A reply has that of its call. */
  readonly method: string
  /** A copy of the content. */
  readonly value: unknown
  /** Whether `duplicate()` made it. */
  readonly isCopy: boolean
  /** Whether it is a copy, or time has passed while it was due. */
  readonly isLate: boolean
}

export interface ActorStatus {
  /** What an invariant sees of the actor. Do not change it. */
  readonly values: States[string]
  /** A copy of its storage. */
  readonly stored: States[string]
  /** 1 at the first start, and one more at each restart. */
  readonly incarnation: number
  /** Whether it has yet to answer a call. */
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
  /** The number of steps so far. A run of 10,000 is inconclusive. */
  readonly steps: number
  /** The messages in flight, oldest first. Those of the scenario must be delivered too. */
  readonly messages: readonly MessageInFlight[]
  /** Only messages that are sent from now on have a higher id. */
  readonly lastId: number
  /** The timers that can fire next, with their virtual time in milliseconds. */
  readonly timers: readonly { readonly actor: string; readonly at: number }[]
  /** The sends and stores of the last step, in order. */
  readonly effects: readonly ({ readonly type: 'send' } | { readonly type: 'store'; readonly key: string })[]
  /** Equal in forks whose actors have had the same inputs since they started, with equal messages in flight. It ignores time and budgets. */
  readonly fingerprint: string
  /** The state of one actor. */
  actor(name: string): ActorStatus
  /** Delivers a message. Overtaking another on its link takes one of the `reorders`. */
  deliver(message: MessageInFlight): Promise<boolean>
  /** Loses a message between actors. */
  drop(message: MessageInFlight): Promise<boolean>
  /** Adds a copy of a cast that is next on its link. */
  duplicate(message: MessageInFlight): Promise<boolean>
  /** Fires one of `timers`. Letting time pass while messages are due takes one of the `delays`. */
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
  /** Reports a part of the plan that this solution made impossible. A pass then names it as not checked, instead of the test's `scope`. */
  skip(what: string): void
}

/**
 * Steers the run of one seed. When it returns, the run goes on to its end in the default order. If it returns a fork, that fork does
 * instead. `notes` lasts for all seeds of a test, to remember what the adversary has learned about the solution.
 */
// biome-ignore lint/suspicious/noConfusingVoidType: `undefined` would refuse a function that is declared to return Promise<void>.
export type Adversary = (run: SteeredRun, notes: Map<string, unknown>) => Promise<SteeredRun | void>
