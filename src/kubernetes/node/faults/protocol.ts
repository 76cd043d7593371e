/** The requests for faults inside pods. They are served on the pod network's socket. */
import type { EffectReport, PodEffect } from '../../../base/pod-effects.js'

export interface FaultRequests {
  /** Responds with false if the pod is not running. The fault ends with the pod's sandbox at the latest. */
  readonly fault: { readonly id: number; readonly uid: string; readonly effect: PodEffect }
  /** Fails with the cause if this machine cannot apply the effect to any pod. Changes nothing. */
  readonly check: { readonly effect: PodEffect }
  /** Syncs all power-loss volumes, and responds with their number. */
  readonly syncDisks: Record<string, never>
  readonly measure: { readonly id: number }
  readonly heal: { readonly id: number }
}

export interface FaultResponses {
  readonly fault: boolean
  readonly check: true
  readonly syncDisks: number
  /** False for an unknown id. */
  readonly measure: EffectReport | false
  readonly heal: EffectReport | false
}
