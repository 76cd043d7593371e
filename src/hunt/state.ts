/** What a run has reached at one stage of the workload. It is plain data. */
import type { KubeObject } from '../api/meta/object.js'
import type { Unanswered } from './cut-off.js'
import type { Detour } from './detour.js'
import type { Creation } from './lifetimes.js'
import type { Actions } from './skipped-actions.js'

export interface State {
  readonly objects: readonly KubeObject[]
  /** Objects deleted so far; see deletionsOf(). */
  readonly deleted: readonly KubeObject[]
  /** The objects from before the fault whose deletion has begun, apart from pods. */
  readonly terminating?: readonly KubeObject[]
  readonly created?: readonly Creation[]
  /** See transientsOf(). */
  readonly transient?: readonly Creation[]
  readonly detour?: Detour
  /** See Circumstances. */
  readonly driftedKinds?: readonly string[]
  /** See connectionErrorsOf(). */
  readonly connectionErrors?: readonly string[]
  /** Absent if all of the operator's connections to its application are answered. */
  readonly unanswered?: Unanswered | undefined
  /** Absent after drift, which makes the operator take other actions. */
  readonly actions?: Actions
  /** The operator's updates so far. Absent if generated values may change. */
  readonly updates?: readonly { readonly before: KubeObject; readonly after: KubeObject }[]
}
