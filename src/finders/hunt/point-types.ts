/** The public types of a hunt's points. A point is one fault that is injected at one position in the workload. */

export const errorCodes = [500, 503, 429] as const

/** A fault and the position at which it is injected. `change` numbers the workload's changes from 1, and 0 is the operator's start. */
export type Point =
  WritePoint | ErrorPoint | LagPoint | EarlyPoint | StalePoint | MissedPoint | DriftPoint | ChangePoint | SlowPoint | StaleReadPoint

/** One request of the operator. */
export interface RequestPosition {
  /** The number of the workload's change during which the request is sent, from 1. 0 is the operator's start. */
  readonly change: number
  /** Such as 'update widgets.example.com/status'. */
  readonly request: string
  /** NAMESPACE/NAME. Absent for creates and for names that vary. */
  readonly object?: string
  /**
   * Which of the matching requests is meant, from 1. An api-error point counts all matching requests. Other points count only the writes
   * that changed an object.
   */
  readonly occurrence: number
  /** Set for a call to the outside service. `request` is then its operation, or its method and path, with `*` for generated parts. */
  readonly service?: true
}

export interface WritePoint extends RequestPosition {
  /** Crashes the operator after or before the write, loses the write's response, or makes the write conflict. */
  readonly fault: 'crash-after' | 'crash-before' | 'lost-response' | 'conflict'
  /** For a crash: the operator stays down until the workload has made the change with this number, which is a deletion. */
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
  /** After this call, reads of the outside service return the state from before the call. */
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
  /**
   * Which state the operator sees: the settled state 'before' the change, or the state right 'after' the change, before the operator
   * reacted to it. Default 'after'.
   */
  readonly view?: 'before' | 'after'
  /** The operator restarts once the cluster has settled after the change with this number. Default: after the whole workload. */
  readonly through?: number
}

export interface MissedPoint {
  /** Stalls the operator's watches during one or more changes, and then ends them with 410 Gone. */
  readonly fault: 'missed-event'
  /** The number of the first change that the operator misses, from 1. */
  readonly change: number
  /** The number of the last change that the operator misses. */
  readonly through: number
}

export interface DriftPoint {
  /** Edits or deletes an object that the operator manages. */
  readonly fault: 'drift'
  /** The number of the workload's change in which the fault is injected, from 1. 0 is the operator's start. */
  readonly change: number
  /** Such as 'ConfigMap default/web'. */
  readonly object: string
  /** The field to edit. Without it, the object is deleted. */
  readonly field?: string
}

export interface ChangePoint {
  /** The kind of fault. See docs/reference/hunt.md. */
  readonly fault: 'restart' | 'unready-pods' | 'hand-over' | 'deposed-leader' | 'late-collection'
  /** The number of the workload's change in which the fault is injected, from 1. 0 is the operator's start. */
  readonly change: number
}
