/** The options, progress and result of searchChaos(). */
import type { ChaosEvent } from '../chaos/result.js'

/** One line of a search's progress. */
export interface ChaosSearchProgress {
  /** A `try` begins, has an `event` and gets a `verdict`. A `finding` is a failure that counts. A `notice` is anything else, such as a warning. */
  readonly type: 'try' | 'event' | 'verdict' | 'finding' | 'notice'
  readonly message: string
  /** Milliseconds since the search began. */
  readonly spentMs: number
  /** The number of the try. It is set where the order does not show it, such as when several run at once. */
  readonly try?: number
  /** For the type `event`: an injected fault or the start of a phase. */
  readonly event?: ChaosEvent
}
