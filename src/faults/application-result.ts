/** The application's figures in a chaos result, as plain JSON. */

import type { Interval, Sample } from './outages.js'
import type { PodIncident } from './verdicts/invariants/pod-log.js'
import type { WriteCounts } from './write-counts.js'

export interface OperationFigures {
  /** `client "NAME"` or `probe "NAME"`. */
  readonly source: string
  /** The number of successful operations. */
  readonly ok: number
  /** The number of failed operations, including those with an unknown outcome. */
  readonly failed: number
  /** The median latency of the successful operations. */
  readonly medianMs?: number
  /** The 99th percentile of the latency of the successful operations. */
  readonly p99Ms?: number
  /** The length of this source's longest outage. */
  readonly longestOutageMs: number
}

export interface ApplicationFigures {
  /** The length of the time that these figures cover. */
  readonly ms: number
  /** One entry for each client and probe. */
  readonly operations: readonly OperationFigures[]
  /** The number of container restarts. */
  readonly containerRestarts: number
  /** The number of pods that were deleted or failed, and were replaced. */
  readonly podsReplaced: number
  /** Deleted or failed, and not replaced. */
  readonly podsLost: number
  /** The longest time for which a workload had no ready pod. */
  readonly longestUnreadyMs: number
}

/** Times are in milliseconds since the start of the run. */
export interface ApplicationResult {
  /** The figures of the whole run. */
  readonly total: ApplicationFigures
  /** A step's time lasts until the outages that began in it are over. Steps that overlap share their figures. */
  readonly steps: readonly (ApplicationFigures & { readonly step: string })[]
  /** The figures of the time that belongs to any step. */
  readonly underFaults: ApplicationFigures
  /** The figures of the rest of the run. */
  readonly withoutFaults: ApplicationFigures
  /** The clients and the probes. `samples` has a selection of their operations, for charts, and `outages` the 200 longest. */
  readonly sources: readonly (Source & {
    readonly outages: readonly Interval[]
    /** For a client with writes that are known to be lost: its writes in equal parts of the run. */
    readonly writes?: readonly WriteCounts[]
  })[]
  /** The number of workloads whose pods were watched. */
  readonly workloadsWatched: number
  /** The watched workloads to which something happened. */
  readonly workloads: readonly {
    readonly workload: string
    readonly incidents: readonly Readonly<PodIncident>[]
    readonly outages: readonly Interval[]
  }[]
}

export interface Source {
  /** `client "NAME"` or `probe "NAME"`. */
  readonly source: string
  /** The source's operations or checks. */
  readonly samples: readonly Sample[]
}

export const clientSource = (name: string): string => `client "${name}"`
export const probeSource = (name: string): string => `probe "${name}"`
