/** The configuration of a federation controller's actor. */
import type { Election } from '../client/leadership.js'

export interface FederationConfig {
  readonly controller: 'cluster' | 'binding' | 'execution'
  readonly failureThresholdMs: number
  readonly election?: Election
}
