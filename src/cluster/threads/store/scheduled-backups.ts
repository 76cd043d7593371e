/** Saves a snapshot of the store at an interval. A failure is reported, and the schedule continues. */
import type { Clock } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import { type BackupOptions, backupOptions } from '../../config/cluster-options.js'
import { withDefaults } from '../../config/option-table.js'
import type { ClusterStore } from '../handle/store.js'
import { writeNextSnapshot } from './drivers/backup-files.js'

export interface ScheduledBackups {
  /** Cancels the schedule and waits for a snapshot in progress. */
  stop(): Promise<void>
}

export function startBackups(
  clock: Clock,
  store: ClusterStore,
  options: BackupOptions & { readonly cluster: string },
  onFailure: (message: string) => void,
): ScheduledBackups {
  const { directory, intervalMs, keep, cluster } = withDefaults(backupOptions, options)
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
