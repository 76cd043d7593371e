/**
 * Collects a thread's garbage once it has fallen idle after being busy. V8 does that by itself only 6 to 20 s later, and until then a
 * process that has been under load is a quarter larger.
 */
import type { Session } from 'node:inspector'
import { performance } from 'node:perf_hooks'

/** A thread is busy or idle during a heartbeat's period if its event loop was active for more or less than these shares of it. */
const busyShare = 0.5
const idleShare = 0.1
/** A shorter pause is more likely the gap between two tests. */
const idleMsMin = 2_000
const MiB = 2 ** 20
/** A smaller heap has too little to give back. A larger one is left to V8, whose collection is incremental: this one blocks the thread. */
const heapBytes = { min: 16 * MiB, max: 256 * MiB }

interface Period {
  readonly ms: number
  /** The share of the period in which the event loop was active. */
  readonly utilization: number
  readonly heapBytes: number
}

/** Returns the function that takes each period. It calls `collect` at most once for each busy spell. */
export function whenIdleAfterWork(collect: () => void): (period: Period) => void {
  let wasBusy = false
  let idleMs = 0
  return (period) => {
    wasBusy ||= period.utilization > busyShare
    idleMs = period.utilization < idleShare ? idleMs + period.ms : 0
    if (!wasBusy || idleMs < idleMsMin) return
    wasBusy = false
    if (period.heapBytes >= heapBytes.min && period.heapBytes <= heapBytes.max) collect()
  }
}

/** Only the inspector can ask for a collection that returns memory to the system, unless a flag of V8 is set for the whole process. */
function createCollector(): () => void {
  // It stays connected, because disconnecting while the collection reports its end would deadlock.
  let session: Session | undefined
  return () => {
    if (!session) {
      session = new (process.getBuiltinModule('node:inspector').Session)()
      session.connect()
    }
    session.post('HeapProfiler.collectGarbage')
  }
}

/** Returns the function that the calling thread's heartbeat calls with the size of its heap. */
export function collectWhenIdle(): (heapBytes: number) => void {
  const takePeriod = whenIdleAfterWork(createCollector())
  let last = performance.eventLoopUtilization()
  return (heapBytes) => {
    const now = performance.eventLoopUtilization()
    const { idle, active, utilization } = performance.eventLoopUtilization(now, last)
    last = now
    takePeriod({ ms: idle + active, utilization, heapBytes })
  }
}
