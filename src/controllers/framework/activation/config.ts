/** The activator's configuration. */
import type { Election } from '../../../client/leadership.js'
import type { Trigger } from './trigger.js'

export interface ActivatorConfig {
  /** The triggers of each controller, by actor name. */
  readonly triggers: Readonly<Record<string, readonly Trigger[]>>
  /** Actors that stay dormant until this host wins the election. */
  readonly elected?: { readonly election: Election; readonly names: readonly string[] }
}
