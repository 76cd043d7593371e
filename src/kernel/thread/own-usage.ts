/** Measures the calling thread, for its actor's metrics. */
import type { OwnUsage } from '../platform.js'
import { ownThreadId, readThreadTime } from './thread-time.js'

/** Returns a function that reads the thread's current usage. Call this when the actor starts, because it records the start time. */
export function measureOwnUsage(): () => OwnUsage {
  const startedAt = Date.now() / 1000
  return () => {
    // Loaded here, because most actors are never scraped.
    const heap = process.getBuiltinModule('node:v8').getHeapStatistics()
    const time = readThreadTime(ownThreadId())
    return { cpuSeconds: time && time.ranMs / 1000, residentBytes: heap.total_physical_size + heap.external_memory, startedAt }
  }
}
