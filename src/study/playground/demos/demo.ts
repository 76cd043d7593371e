/** A demo runs one part of Troupe alone, in virtual time. Its seed, its settings and the user's actions determine the run. */
import type { Turn } from '../../../cluster/sim/timeline.js'
import type { Remark } from '../remark.js'

export interface DemoAction {
  readonly type: string
  /** The name of a server or a worker, or the number of a message. Empty if the action has no target. */
  readonly target: string
}

export type TimedDemoAction = DemoAction & { readonly at: number }
export type DemoEvent = Remark & { readonly at: number }
export type Settings = Readonly<Record<string, string>>

/** A run only moves forward. How the caller divides the time into calls of advance() has no effect on it. */
export interface DemoRun<View> {
  /** In whole virtual milliseconds. */
  readonly at: number
  readonly events: readonly DemoEvent[]
  /** Counts the visible changes so far. The player's step button runs until this number grows. */
  readonly changes: number
  /** The earliest time at which anything can change, or Infinity. */
  readonly nextAt: number
  advance(to: number): Promise<void> | void
  /** Throws 'InvalidOption' for an action that is not possible now, and then changes nothing. */
  perform(action: DemoAction): Promise<void> | void
  view(): View
}

export interface Demo<View> {
  /** The first value of a setting is its default. */
  readonly settings: Readonly<Record<string, { readonly label: string; readonly values: readonly [string, ...string[]] }>>
  readonly virtualMsMax: number
  start(seed: string, settings: Settings, turn: Turn): Promise<DemoRun<View>> | DemoRun<View>
}
