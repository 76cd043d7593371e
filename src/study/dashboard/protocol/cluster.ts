import type { Fault } from '../../../faults/catalog.js'
import type { NoParams } from './api.js'

export interface ClusterSummary {
  readonly name: string
  readonly runtime: string
  readonly degraded: boolean
  /** Whether the API server responded to the last health check. */
  readonly apiResponds: boolean
  /** Whether the API server could read from its store in that check. It cannot without a quorum. */
  readonly storeResponds: boolean
  /** The cluster's time, which clock.advance() moves. Milliseconds since 1970. */
  readonly now: number
  readonly faults: readonly { readonly id: string; readonly fault: Fault; readonly actors: readonly string[] }[]
  readonly plans: readonly string[]
}

export interface ClusterApi {
  calls: {
    /** Without an id, heals every fault and stops every plan. */
    heal: { params: { id?: string }; result: undefined }
  }
  streams: { summary: { params: NoParams; item: ClusterSummary } }
}
