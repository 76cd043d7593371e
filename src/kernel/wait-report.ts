/**
 * Reports an actor's long-outstanding calls to the host's wait-for graph, every `waitReportMs` while there are any. As long as responses
 * are quicker than that, the only cost is one timer.
 */
import type { Timer } from '../base/clock.js'
import type { ReportedWait } from './wait-graph.js'

export interface WaitReporter {
  /** Must be called for every outgoing call. */
  called(): void
  stop(): void
}

/** The age from which a call is reported, and the reporting period. */
const waitReportMs = 1_000

export function createWaitReporter(actor: {
  after(delayMs: number, run: () => void): Timer
  /** Returns all outstanding calls. */
  waits(): readonly ReportedWait[]
  report(waits: readonly ReportedWait[]): void
}): WaitReporter {
  let timer: Timer | undefined
  let lastReported = 0
  function check(): void {
    const waits = actor.waits()
    const long = waits.filter(({ ageMs }) => ageMs >= waitReportMs)
    if (long.length > 0 || lastReported > 0) actor.report(long)
    lastReported = long.length
    timer = waits.length > 0 ? actor.after(waitReportMs, check) : undefined
  }
  return {
    called() {
      timer ??= actor.after(waitReportMs, check)
    },
    stop: () => timer?.cancel(),
  }
}
