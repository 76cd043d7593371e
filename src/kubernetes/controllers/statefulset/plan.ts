/** The input and the result of one step of a StatefulSet. */
import type { Gates } from '../../api/gates/history.js'
import type { ControllerRevision, StatefulSet, StatefulSetStatus } from '../../api/types/apps-v1.js'
import type { PersistentVolumeClaim, Pod } from '../../api/types/core-v1.js'

export interface Observed {
  readonly set: StatefulSet
  /** The pods that the StatefulSet controls. */
  readonly pods: readonly Pod[]
  readonly current: ControllerRevision
  readonly update: ControllerRevision
  /** Looks up a claim in the StatefulSet's namespace. */
  readonly claimOf: (name: string) => PersistentVolumeClaim | undefined
  readonly now: number
  readonly gates?: Gates
}

export type Step =
  /** Creates a pod and its missing claims. */
  | { readonly type: 'create'; readonly pod: Pod; readonly ordinal: number }
  | { readonly type: 'delete'; readonly pod: Pod }
  | { readonly type: 'keep' }
  /** Creates the missing claims of a pending pod. */
  | { readonly type: 'claims'; readonly pod: Pod; readonly ordinal: number }
  /** Corrects a pod's labels and volumes, and the owners of its claims. */
  | { readonly type: 'repair'; readonly pod: Pod; readonly ordinal: number }
  /** Sets the owners of a surplus pod's claims, which determines whether they are deleted with it. */
  | { readonly type: 'release'; readonly pod: Pod; readonly ordinal: number }

export interface Plan {
  /** Stages run in order, and the steps within a stage concurrently. A failure skips the later stages. */
  readonly stages: readonly (readonly Step[])[]
  readonly status: StatefulSetStatus
  /** Replaces `status` if a stage fails, because that counts the outdated pods as deleted. */
  readonly statusIfFailed?: StatefulSetStatus
  readonly requeueAfterMs?: number
}
