import type { NamedFault } from '../../../faults/components.js'
import type { ChaosEvent, ChaosResult } from '../../../faults/result.js'
import type { NoParams } from './api.js'

/** The writes that began in one interval. */
export interface LatencyPoint {
  readonly atMs: number
  /** The slowest acknowledged write. */
  okMs: number | null
  /** The slowest write that failed or has an unknown outcome. */
  failedMs: number | null
}

export interface RunSummary {
  readonly id: string
  readonly name: string
  readonly startedAt: number
  readonly outcome: ChaosResult['verdict']['outcome'] | 'running'
}

export interface RunDetails extends RunSummary {
  readonly durationMs: number
  readonly elapsedMs: number
  /** Steps whose fault happens once and does not last, such as a kill. */
  readonly instantSteps: readonly string[]
  /** Each step's fault in words, by the step's name. */
  readonly faults: Readonly<Record<string, string>>
  readonly events: readonly ChaosEvent[]
  /** The faults that were still on when the plan had healed its own, and at its verdict. */
  readonly stillOn: Readonly<Record<'afterSteps' | 'atVerdict', readonly NamedFault[]>>
  readonly latency: readonly LatencyPoint[]
  readonly writes: { readonly acknowledged: number; readonly failed: number }
  readonly result:
    | (Pick<ChaosResult, 'verdict' | 'probes'> & {
        readonly notes: readonly string[]
        /** The application's headline figures, by their labels. */
        readonly application: Readonly<Record<string, string>>
        readonly lost: number | undefined
        readonly longestGapMs: number | undefined
      })
    | undefined
}

export interface ChaosApi {
  calls: {
    /** `plan` is YAML or JSON. Returns the run's id. */
    start: { params: { plan: string }; result: string }
    stop: { params: { id: string }; result: undefined }
    /** Newest first. */
    runs: { params: NoParams; result: readonly RunSummary[] }
  }
  streams: { run: { params: { id: string }; item: RunDetails } }
}
