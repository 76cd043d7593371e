/**
 * Describes the work that a blocker awaits from Troupe's components. The API server knows which component must act next, but only the
 * supervisor's thread knows whether that component is healthy. faults/explain.ts combines both facts, and removes these fields from the response.
 */
import type { Blocker, Explanation } from './explanation.js'

export interface Work {
  /** An actor's name, or a role for all of its actors. */
  readonly component: string
  /** The kinds that the component must watch or write to do the work, besides the kind of the blocker's object. */
  readonly kinds: readonly string[]
  /** Set if the work is due after an interval, or at a time of day. */
  readonly due?: 'interval' | 'time'
  /**
   * The injected API faults that have hit requests needed for this work. `actor` sent the request, and is the component or the activator.
   * `lease` is set if the request was for the component's leader election Lease.
   */
  readonly hits?: readonly { readonly actor: string; readonly id: string; readonly lease?: string }[]
}

export interface AwaitingBlocker extends Blocker {
  readonly awaits?: readonly Work[]
  /** Set if the awaited work recurs forever, like a heartbeat. Such a blocker is dropped unless its component is impaired. */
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
