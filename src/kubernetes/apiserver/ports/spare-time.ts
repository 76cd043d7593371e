/** Schedules work that must not hold up other requests. The simulator has no such port, because work takes no time there. */
export interface SpareTime {
  /** Resolves after the responses that are ready, or wait only for their watch events, have been sent. */
  afterResponses(): Promise<void>
  /** Resolves when other requests have had their turn. Callers go on one at a time, each until its next wait. */
  giveWay(): Promise<void>
}
