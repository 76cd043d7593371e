/** The activator's configuration. */
import type { Election } from '../../../client/leadership.js'
import type { Hint, Trigger } from './trigger.js'

export interface ActivatorConfig {
  /** The triggers of each controller, by actor name. */
  readonly triggers: Readonly<Record<string, readonly Trigger[]>>
  readonly hints?: Readonly<Record<string, readonly Hint[]>>
  /** Controllers that have no work while their objects are as the API server created them. */
  readonly prefilled?: readonly string[]
  /** A controller that is needed again after a release stays active. It suits a cluster that repeats one workload. */
  readonly keepsControllersActive?: boolean
  /** Actors that stay dormant until this host wins the election. */
  readonly elected?: { readonly election: Election; readonly names: readonly string[] }
}
