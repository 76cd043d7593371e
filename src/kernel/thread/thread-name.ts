/** Names a thread after its actor, for `top -H`, `ps -L` and `perf`. Does nothing outside Linux. */
import { writeFileSync } from 'node:fs'

/** Names the calling thread. Linux keeps the first 15 characters. */
export function nameThread(name: string): void {
  try {
    writeFileSync('/proc/thread-self/comm', name)
  } catch {
    // The name is only a debugging aid.
  }
}
