/** Snapshots of a running cluster's store at an interval. One that fails is told, and the next is tried in its time. */
import type { Clock } from '../base/clock.js'
import { messageOf } from '../base/errors.js'
import type { BackupOptions } from './backup-options.js'
import { writeNextSnapshot } from './drivers/backup-files.js'
import type { ClusterStore } from './store.js'

export interface ScheduledBackups {
  /** Ends them; resolves when none is being written any more. */
  stop(): Promise<void>
}

export function startBackups(
  clock: Clock,
  store: ClusterStore,
  { directory, intervalMs = 3_600_000, keep = 24, cluster }: BackupOptions & { readonly cluster: string },
  onFailure: (message: string) => void,
): ScheduledBackups {
  let writing: Promise<void> | undefined
  const timer = clock.every(intervalMs, () => {
    writing ??= writeNextSnapshot({ directory, keep, cluster }, clock.now(), store.snapshot()).then(
      () => {
        writing = undefined
      },
      (error) => {
        writing = undefined
        onFailure(messageOf(error))
      },
    )
  })
  return {
    async stop() {
      timer.cancel()
      await writing
    },
  }
}
