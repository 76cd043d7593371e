/** The cloud add-on's configuration. */
import type { Election } from '../../client/leadership.js'

export interface CloudConfig {
  readonly directory: string
  /** False on the sim runtime, where nothing listens. */
  readonly hasTraffic: boolean
  /** Whether all nodes are on other hosts. */
  readonly spansHosts: boolean
  readonly election?: Election
}
