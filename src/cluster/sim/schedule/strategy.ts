/**
 * The Strategy interface, which reorders the events of a simulated run. Without a strategy, events run in time order and the seed breaks
 * ties. A strategy may run first an event that is due within the next few milliseconds. It cannot produce an order that is impossible on
 * real threads, because the frames of one link and the timers of one actor stay in order.
 */

/** An event that can run next. */
export interface Candidate {
  /** The event's label in the trace. */
  readonly label: string
  /** The actor that the event belongs to, or '' for the simulator itself. */
  readonly actor: string
  /** The due time, in virtual milliseconds. */
  readonly at: number
  /** The frame, if the event delivers a message. It is for display only, and strategies ignore it. */
  readonly frame?: Uint8Array | undefined
}

/** Chooses between events. Each run needs a new instance. */
export interface Strategy {
  /**
   * Returns the index of the event to run next, where 0 keeps time order. There are at least two candidates, earliest first. `step` numbers
   * the run's decisions from 0.
   */
  choose(candidates: readonly Candidate[], step: number): number
}

/** A decision that departed from time order: the decision's number and the chosen candidate. */
export type Deviation = readonly [step: number, choice: number]

export interface Schedule {
  readonly strategy: Strategy
  /** How much later than the earliest event a candidate may be due. This bounds how late any event can run. */
  readonly windowMs: number
}

/** The maximum number of events considered in one decision. */
export const candidatesMax = 16
