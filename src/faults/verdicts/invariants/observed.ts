/** The input of a monitor, as plain data: object changes and the other events of a run. */
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'

/** One watch event for one object. */
export interface ObjectEvent {
  /** What happened to the object. */
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  /** The new version. For DELETED, the last version with the resourceVersion of the deletion. */
  readonly object: KubeObject
  /** When it was observed, in milliseconds on the run's clock. It never decreases between events. */
  readonly timeMs: number
  /** The object existed before monitoring began, so its earlier changes are unknown. */
  readonly isInitial?: boolean
}

export type Observed =
  | ObjectEvent
  /** A fault begins or ends, and `id` pairs the two events. An instantaneous fault, such as a crash, may report both at the same time. */
  | { readonly type: 'FAULT'; readonly id: string; readonly phase: 'begin' | 'end'; readonly timeMs: number }
  /** Time has passed without any other event. */
  | { readonly type: 'TIME'; readonly timeMs: number }
  /** The cluster is declared idle. The desired state no longer changes, so reconciling everything again must cause no writes. */
  | { readonly type: 'QUIET'; readonly timeMs: number }
