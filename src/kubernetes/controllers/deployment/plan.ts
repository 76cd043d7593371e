/** The input and the result of one step of a Deployment. */
import type { Deployment, DeploymentStatus, ReplicaSet } from '../../api/types/apps-v1.js'

export interface Observed {
  readonly deployment: Deployment
  /** The ReplicaSets that the Deployment controls. */
  readonly replicaSets: readonly ReplicaSet[]
  /** Reports whether the ReplicaSet with this UID has non-terminal pods. */
  readonly hasRunningPods: (replicaSetUid: string) => boolean
  readonly now: number
}

export type Action =
  | { readonly type: 'create'; readonly replicaSet: ReplicaSet }
  /** Changes annotations, minReadySeconds or replicas. `from` is the current replica count. */
  | { readonly type: 'update'; readonly replicaSet: ReplicaSet; readonly from: number }
  | { readonly type: 'delete'; readonly replicaSet: ReplicaSet }

export interface Plan {
  readonly actions: readonly Action[]
  readonly status: DeploymentStatus
  /** The Deployment's new revision annotation, if it changes. */
  readonly revision?: string
  readonly requeueAfterMs?: number
}
