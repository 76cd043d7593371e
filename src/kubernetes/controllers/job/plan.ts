/** The input and the result of one step of a Job. */
import type { Gates } from '../../api/gates/history.js'
import type { Job, JobStatus } from '../../api/types/batch-v1.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { PodRequest } from './pods.js'

/**
 * The failures since the last success, which set the backoff for new pods. It is kept only in memory, so a restart can cause one early
 * retry.
 */
export interface FailureRecord {
  readonly failures: number
  readonly lastAt: number
}

export interface ObservedJob {
  readonly job: Job
  /** The pods that the Job controls. */
  readonly pods: readonly Pod[]
  readonly record: FailureRecord | undefined
  readonly now: number
  readonly gates?: Gates
}

export interface JobPlan {
  readonly create: readonly PodRequest[]
  readonly remove: readonly Pod[]
  /** Whether the pods in `remove` count as failures. If not, they lose the tracking finalizer before they are deleted. */
  readonly removedPodsFail: boolean
  readonly status: JobStatus
  /** The pods whose tracking finalizer to remove after the status is written. */
  readonly release: readonly Pod[]
  readonly record: FailureRecord
  readonly events: readonly { readonly type: 'Normal' | 'Warning'; readonly reason: string; readonly message: string }[]
  readonly requeueAfterMs?: number
}
