/** The runtime state of one priority level. */
import type { LevelLimits } from './allocation.js'
import type { QueueSet } from './queue-set.js'

export interface Level {
  readonly name: string
  readonly isExempt: boolean
  readonly set: QueueSet
  limits: LevelLimits
  uid: string
}
