/**
 * Group commit for the WAL. Writes pushed during a sync form the next batch, so one sync covers many. `done` callbacks run in push order,
 * each when its records and all earlier ones are durable.
 *
 * A hard state that changes only the commit index needs no sync, because Raft can relearn it. It is written with the next batch.
 */
import type { HardState } from './raft/types.js'
import type { Wal } from './wal.js'
import type { WalRecord } from './wal-record.js'

interface LogWrite {
  readonly records: readonly WalRecord[]
  readonly hardState?: HardState | undefined
  /** Whether the hard state must be durable before `done`. */
  readonly mustSync: boolean
  readonly done: () => void
}

export interface LogWriter {
  push(write: LogWrite): void
  /** Finishes the writes pushed so far. Later ones are dropped and never reported as done, as if the replica had already exited. */
  close(): Promise<void>
}

export interface LogWriterHooks {
  /** Called if a write fails. The WAL is then unusable: no more `done` callbacks run, and close() never resolves. */
  readonly failed: (error: unknown) => void
  readonly monotonic: () => number
  /** The wall clock. If set, the log gets a timestamp at most every `clockMs`, for point-in-time restore. */
  readonly now?: () => number
  /** Reports the duration of one batch's write and sync. */
  readonly synced: (seconds: number) => void
}

/** The resolution of the log's timestamps. */
const clockMs = 1_000

export function createLogWriter(wal: Wal, { failed, monotonic, now, synced }: LogWriterHooks): LogWriter {
  let queue: LogWrite[] = []
  let unsaved: HardState | undefined
  /** Cleared in the same step that finds the queue empty, so that no write is stranded. */
  let busy = false
  let isClosed = false
  const idlers: (() => void)[] = []
  let noted = Number.NEGATIVE_INFINITY

  /** Adds a timestamp if one is due. The records after it were written at that time or later. */
  function noteTime(records: WalRecord[]): void {
    if (!now) return
    const timeMs = now()
    if (Math.abs(timeMs - noted) < clockMs) return
    noted = timeMs
    records.push({ type: 'clock', timeMs: Math.max(0, Math.floor(timeMs)) })
  }

  async function drain(): Promise<void> {
    while (queue.length > 0) {
      const writes = queue
      queue = []
      const records: WalRecord[] = []
      if (writes.some((write) => write.records.length > 0)) noteTime(records)
      for (const write of writes) {
        for (const record of write.records) records.push(record)
        if (write.hardState) unsaved = write.hardState
      }
      if (records.length > 0 || writes.some((write) => write.mustSync)) {
        if (unsaved) records.push({ type: 'hardState', hardState: unsaved })
        unsaved = undefined
        const began = monotonic()
        if (records.length > 0) await wal.append(records)
        synced((monotonic() - began) / 1000)
      }
      for (const write of writes) write.done()
    }
    busy = false
    for (const idler of idlers.splice(0)) idler()
  }

  return {
    push(write) {
      if (isClosed) return
      if (!busy && write.records.length === 0 && !write.mustSync) {
        if (write.hardState) unsaved = write.hardState
        write.done()
        return
      }
      queue.push(write)
      if (busy) return
      busy = true
      drain().catch(failed)
    },
    close() {
      isClosed = true
      return busy ? new Promise((resolve) => idlers.push(resolve)) : Promise.resolve()
    },
  }
}
