/**
 * The work that a blocker awaits from Troupe's components. An API server knows whose turn it is, but only the supervisor's side knows
 * whether that component can work. chaos/why/ joins the two, and removes these fields from the answer.
 */
import type { Blocker, Explanation } from './explanation.js'

export interface Work {
  /** An actor's name, or a role for all of its actors. */
  readonly component: string
  /** The kinds that it must watch or write, besides that of the blocker's object. */
  readonly kinds: readonly string[]
  /** Set if the work is due after an interval, or at a time of day. */
  readonly due?: 'interval' | 'time'
  /** The API faults that have hit such requests of the component or of the activator, or the elector's requests for a `lease`. */
  readonly hits?: readonly { readonly actor: string; readonly id: string; readonly lease?: string }[]
}

export interface AwaitingBlocker extends Blocker {
  readonly awaits?: readonly Work[]
  /** The work never ends, as with a heartbeat. The blocker is dropped unless its component is impaired. */
  readonly isRoutine?: boolean
  readonly blockers: readonly AwaitingBlocker[]
}

export interface AwaitingExplanation extends Explanation {
  readonly blockers?: readonly AwaitingBlocker[]
}

/** Stands for every kind in `kinds`. */
export const anyKind = '*'

export const workOf = (component: string, ...kinds: string[]): Work[] => [{ component, kinds }]

export const activatorName = 'activator'
