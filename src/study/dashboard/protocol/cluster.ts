import type { Fault } from '../../../faults/catalog.js'
import type { NamedFault } from '../../../faults/components.js'
import type { NoParams } from './api.js'

export interface ClusterSummary {
  readonly name: string
  readonly runtime: string
  /** The actors that their supervisors have given up on. */
  readonly degraded: readonly string[]
  /** The component that kept the last health check from succeeding. */
  readonly unresponsive: 'API server' | 'Store' | undefined
  /** The cluster's time, which clock.advance() moves. Milliseconds since 1970. */
  readonly now: number
  /** The faults that can be healed one by one. */
  readonly faults: readonly { readonly id: string; readonly fault: Fault; readonly actors: readonly string[] }[]
  readonly plans: readonly string[]
  /** Every fault that is on, including those of plans, and hangs. */
  readonly inForce: readonly NamedFault[]
}

export interface ClusterApi {
  calls: {
    /** Without an id, heals every fault and stops every plan. Returns the faults that are still on, such as a hang. */
    heal: { params: { id?: string }; result: readonly NamedFault[] }
  }
  streams: { summary: { params: NoParams; item: ClusterSummary } }
}
