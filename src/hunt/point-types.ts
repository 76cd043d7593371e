/** The public types of a hunt's points. */

export const errorCodes = [500, 503, 429] as const

/** A fault and the moment at which it happens. `change` counts the workload's changes from 1; 0 is the operator's start. */
export type Point =
  | WritePoint
  | ErrorPoint
  | LagPoint
  | EarlyPoint
  | StalePoint
  | MissedPoint
  | DriftPoint
  | ChangePoint
  | SlowPoint
  | StaleReadPoint

/** One request of the operator. */
export interface RequestPosition {
  /** The number of the workload's change that it belongs to, from 1. 0 is the operator's start. */
  readonly change: number
  /** Such as 'update widgets.example.com/status'. */
  readonly request: string
  /** NAMESPACE/NAME. Absent for creates and for names that vary. */
  readonly object?: string
  /** From 1. An api-error point counts all matching requests, and other points count the writes that changed an object. */
  readonly occurrence: number
  /** Set for a call to the outside service. `request` is then its operation, or its method and path, with `*` for generated parts. */
  readonly service?: true
}

export interface WritePoint extends RequestPosition {
  /** Crashes the operator after or before the write, loses the write's response, or makes the write conflict. */
  readonly fault: 'crash-after' | 'crash-before' | 'lost-response' | 'conflict'
  /** For a crash: the workload goes on to this change, a deletion, before the operator is back. */
  readonly through?: number
}

export interface ErrorPoint extends RequestPosition {
  /** Fails the request. */
  readonly fault: 'api-error'
  /** The HTTP status of the error. */
  readonly code: (typeof errorCodes)[number]
}

export interface LagPoint extends RequestPosition {
  /** Holds back the operator's watch events for `resource`. */
  readonly fault: 'lagging-cache'
  /** Such as 'deployments.apps'. */
  readonly resource: string
}

export interface EarlyPoint extends RequestPosition {
  /** Holds the write until the workload's next change is stored. */
  readonly fault: 'early-change'
}

export interface SlowPoint extends RequestPosition {
  /** Delays the response to the request. */
  readonly fault: 'slow-response'
}

export interface StaleReadPoint extends RequestPosition {
  /** After this call, reads of the outside service return the state from before it. */
  readonly fault: 'stale-read'
  /** The response to the call is lost too. */
  readonly isResponseLost?: true
}

export interface StalePoint {
  /** Restarts the operator with an outdated view of the cluster. */
  readonly fault: 'stale-view'
  /** The number of the workload's change whose state is shown, from 1. */
  readonly change: number
  /** Watch caches lag independently. With 'changed', only the resource types of the change are stale. */
  readonly resources: 'all' | 'changed'
  /** The state shown: at rest 'before' the change, or right 'after' it, when the operator has not reacted yet. Default 'after'. */
  readonly view?: 'before' | 'after'
  /** The operator restarts at rest after this change. Default: after the workload. */
  readonly through?: number
}

export interface MissedPoint {
  /** Stalls the operator's watches during one or more changes, and then ends them with 410 Gone. */
  readonly fault: 'missed-event'
  /** The number of the first of those changes, from 1. */
  readonly change: number
  /** The number of the last of them. */
  readonly through: number
}

export interface DriftPoint {
  /** Edits or deletes an object that the operator manages. */
  readonly fault: 'drift'
  /** The number of the workload's change that it belongs to, from 1. 0 is the operator's start. */
  readonly change: number
  /** Such as 'ConfigMap default/web'. */
  readonly object: string
  /** The field to edit. Without it, the object is deleted. */
  readonly field?: string
}

export interface ChangePoint {
  /** The kind of fault. See docs/reference/hunt.md. */
  readonly fault: 'restart' | 'unready-pods' | 'hand-over' | 'deposed-leader' | 'late-collection'
  /** The number of the workload's change that it belongs to, from 1. 0 is the operator's start. */
  readonly change: number
}
