/** The requests for faults inside pods. They are served on the pod network's socket. */
import type { PodEffect } from '../../base/pod-effects.js'

/** The fault is healed, but it was not in force for all of its time. */
export interface Lapse {
  readonly lapse: string
}

export interface FaultRequests {
  /** Responds with false if the pod is not running. The fault ends with the pod's sandbox at the latest. */
  readonly fault: { readonly id: number; readonly uid: string; readonly effect: PodEffect }
  /** Fails with the cause if this machine cannot apply the effect to any pod. Changes nothing. */
  readonly check: { readonly effect: PodEffect }
  /** Responds with false for an unknown id or a fault that acted on nothing, and with a Lapse if the fault was interrupted. */
  readonly heal: { readonly id: number }
}
