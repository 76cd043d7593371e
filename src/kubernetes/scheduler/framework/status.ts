/**
 * The Status that plugins return (kube-scheduler framework/interface.go). A rejection is a normal result, not an error, and its reasons
 * appear in the pod's events.
 */

type StatusCode =
  | 'Success'
  /** The plugin failed. The pod is retried later and is not reported as unschedulable. */
  | 'Error'
  /** The pod does not fit now, but preemption may help. */
  | 'Unschedulable'
  /** The pod does not fit, and preemption would not help. */
  | 'UnschedulableAndUnresolvable'
  /** Permit only: hold the pod and decide later. */
  | 'Wait'
  /** In PreFilter and PreScore: skip this plugin's Filter or Score for the pod. In Bind: leave the pod to the next plugin. */
  | 'Skip'
  /** The pod is waiting for an external event, after which it is retried without backoff. */
  | 'Pending'

export interface Status {
  readonly code: StatusCode
  /** The reasons that users see. */
  readonly reasons: readonly string[]
  /** The plugin that returned it. The framework sets this. */
  readonly plugin?: string
}

export const success: Status = { code: 'Success', reasons: [] }
export const skip: Status = { code: 'Skip', reasons: [] }

export function unschedulable(...reasons: string[]): Status {
  return { code: 'Unschedulable', reasons }
}

export function unresolvable(...reasons: string[]): Status {
  return { code: 'UnschedulableAndUnresolvable', reasons }
}

export function failed(message: string): Status {
  return { code: 'Error', reasons: [message] }
}

/** Reports whether the status means that the pod does not fit, as opposed to an error. */
export function isRejected({ code }: Status): boolean {
  return code === 'Unschedulable' || code === 'UnschedulableAndUnresolvable' || code === 'Pending'
}

/** Joins the reasons into one line. */
export function messageOfStatus({ reasons }: Status): string {
  return reasons.join(', ')
}
