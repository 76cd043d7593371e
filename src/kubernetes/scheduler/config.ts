/** The scheduler's configuration, from kube-scheduler's flags and KubeSchedulerConfiguration. */
import type { Versioned } from '../../base/kubernetes-version.js'
import type { Election } from '../client/leadership.js'
import type { ExtenderConfig } from './extenders/extender.js'
import type { SchedulerProfile } from './profiles.js'

export interface SchedulerConfig extends Versioned {
  /** Default: one, 'default-scheduler'. */
  readonly profiles?: readonly SchedulerProfile[]
  readonly extenders?: readonly ExtenderConfig[]
  /** 0, the default: decided by the number of nodes. */
  readonly percentageOfNodesToScore?: number
  /** Default 1. */
  readonly podInitialBackoffSeconds?: number
  /** Default 10. */
  readonly podMaxBackoffSeconds?: number
  /** Feature gates that are on though they are off by default. */
  readonly gatesOn?: readonly string[]
  /** Feature gates that were turned off. */
  readonly gatesOff?: readonly string[]
  /** Only Warning events are recorded. */
  readonly skipsNormalEvents?: boolean
  readonly election?: Election
}
