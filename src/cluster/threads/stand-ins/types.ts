/** A stand-in is a response, command or server on the host that takes the place of the application in a simulated pod. */
import type { CodedError } from '../../../base/errors.js'
import type { StandInsConfig } from '../../../kubernetes/node/stand-ins/config.js'

export type { StandIn, StandInResponse } from '../../../kubernetes/node/stand-ins/config.js'

/** A cluster's handle on its stand-ins. The clusters of a hunt share them, so unused() and failure() cover all those clusters. */
export interface RunningStandIns {
  /** The stand-ins, with the host ports of their servers filled in. */
  readonly config: StandInsConfig
  /** Returns the names of the stand-ins that nothing has used so far. */
  unused(): string[]
  /** Returns an error with code 'StandInFailed' once a stand-in has failed, such as by its server's exit. A reset does not clear it. */
  failure(): CodedError | undefined
  /** Throws the error of failure(), if there is one. */
  check(): void
  /** Restarts the servers that are `fresh`, each with an empty folder. */
  reset(): Promise<unknown>
  /** Stops this cluster's own servers. The last cluster to close also stops the shared ones. */
  close(): Promise<void>
}
