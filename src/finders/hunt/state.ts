/** The state that a run has reached at one stage of the workload, as plain data. */
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { Unanswered } from './cut-off.js'
import type { Detour } from './detour.js'
import type { Creation } from './lifetimes.js'
import type { Actions } from './skipped-actions.js'

export interface State {
  readonly objects: readonly KubeObject[]
  /** The objects deleted so far whose deletion can have lost data. See deletionsOf() in lifetimes.ts. */
  readonly deleted: readonly KubeObject[]
  /** The objects from before the fault whose deletion has begun, apart from pods. */
  readonly terminating?: readonly KubeObject[]
  readonly created?: readonly Creation[]
  /** The objects that the operator created after the fault, and that were gone again within the same change of the workload. */
  readonly transient?: readonly Creation[]
  /** Set if the fault made the operator skip states of the workload, or return to an earlier state. */
  readonly detour?: Detour
  /** The kinds of the objects that the drift fault edited or deleted. */
  readonly driftedKinds?: readonly string[]
  /** The operator's last lines of output about failed connections to a Service or pod. */
  readonly connectionErrors?: readonly string[]
  /** Absent if all of the operator's connections to its application are answered. */
  readonly unanswered?: Unanswered | undefined
  /** Absent after drift, which makes the operator take other actions. */
  readonly actions?: Actions
  /** The operator's updates so far. Absent if generated values may change. */
  readonly updates?: readonly { readonly before: KubeObject; readonly after: KubeObject }[]
}
