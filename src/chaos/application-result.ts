/** The application's figures in a chaos result, as plain JSON. */
import type { PodIncident } from './invariants/pod-log.js'
import type { Interval, Sample } from './outages.js'
import type { WriteCounts } from './write-counts.js'

export interface OperationFigures {
  /** `client "NAME"` or `probe "NAME"`. */
  readonly source: string
  readonly ok: number
  /** Includes unknown outcomes. */
  readonly failed: number
  /** Of the successful operations. */
  readonly medianMs?: number
  readonly p99Ms?: number
  readonly longestOutageMs: number
}

export interface ApplicationFigures {
  readonly ms: number
  readonly operations: readonly OperationFigures[]
  readonly containerRestarts: number
  readonly podsReplaced: number
  /** Deleted or failed, and not replaced. */
  readonly podsLost: number
  /** The longest time for which a workload had no ready pod. */
  readonly longestUnreadyMs: number
}

/** Times are in milliseconds since the start of the run. */
export interface ApplicationResult {
  readonly total: ApplicationFigures
  /** A step's time lasts until the outages that began in it are over. Steps that overlap share their figures. */
  readonly steps: readonly (ApplicationFigures & { readonly step: string })[]
  readonly underFaults: ApplicationFigures
  readonly withoutFaults: ApplicationFigures
  /** The clients and the probes. `samples` has a selection of their operations, for charts, and `outages` the 200 longest. */
  readonly sources: readonly (Source & {
    readonly outages: readonly Interval[]
    /** For a client with writes that are known to be lost: its writes in equal parts of the run. */
    readonly writes?: readonly WriteCounts[]
  })[]
  readonly workloadsWatched: number
  /** Those of them to which something happened. */
  readonly workloads: readonly {
    readonly workload: string
    readonly incidents: readonly Readonly<PodIncident>[]
    readonly outages: readonly Interval[]
  }[]
}

export interface Source {
  readonly source: string
  readonly samples: readonly Sample[]
}

export const clientSource = (name: string): string => `client "${name}"`
