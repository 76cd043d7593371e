/** The stand-ins of a running cluster. */
import type { CodedError } from '../../base/errors.js'
import type { StandInsConfig } from '../../stand-ins/config.js'

export type { StandIn, StandInResponse } from '../../stand-ins/config.js'

/** Uses and failures include those of the clusters that share its servers. */
export interface RunningStandIns {
  readonly config: StandInsConfig
  unused(): string[]
  /** Its code is 'StandInFailed'. A failure is final. */
  failure(): CodedError | undefined
  /** Throws the failure. */
  check(): void
  /** Restarts the `fresh` servers. */
  reset(): Promise<unknown>
  close(): Promise<void>
}
