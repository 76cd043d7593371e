/** The host's handle on the thread, shared-thread slot or process that runs an incarnation. worker-launcher.ts creates handles. */
import type { Worker } from 'node:worker_threads'
import type { ExitReason } from '../host.js'

export interface WorkerHandle {
  /** The worker thread, for the watchdog. Undefined for a process. */
  readonly worker?: Worker
  /** Terminates the thread or process immediately. Idempotent. */
  end(): void
  /** Shared threads only: drops an actor whose code is still loading, and leaves the others running. */
  cancel?(): void
}

export interface WorkerEvents {
  /** Reports an uncaught error. `exit` follows. */
  error(error: Error & { code?: string }): void
  /** Reports the exit. `reason` is set if the exit code alone does not explain it. */
  exit(code: number, reason?: ExitReason): void
}
