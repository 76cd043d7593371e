/** Options for periodic store snapshots. */
export interface BackupOptions {
  /** Directory for the snapshot files; created if missing. */
  readonly directory: string
  /** Milliseconds between two snapshots. Default an hour. */
  readonly intervalMs?: number
  /** How many are kept. Default 24. */
  readonly keep?: number
}
