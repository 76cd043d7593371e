/** Flow control settings, as plain data. */

export interface FlowControlSettings {
  /** Enables API Priority and Fairness. If false, only the two limits apply. */
  readonly fairness: boolean
  /** 0 means no limit. */
  readonly readsMax: number
  readonly writesMax: number
}

export const flowControlDefault: FlowControlSettings = { fairness: true, readsMax: 400, writesMax: 200 }
