/**
 * Manages a replica's snapshots. It takes them so that the log can be truncated, serves them to followers that are behind the start of the
 * log, and fetches one when this replica is such a follower.
 *
 * Followers pull. Raft's InstallSnapshot message only names the snapshot. The follower streams its bytes, and passes the message to Raft
 * once they are stored and loaded. A slow follower therefore delays nobody, and Raft never sees a partial snapshot. A broken download
 * resumes if Raft offers the same index and term again, even from another leader: the chained checksums detect a mismatch.
 *
 * Taking a snapshot writes the file, then the WAL marker, then truncates the log. Installing one writes the file, then updates Raft, then
 * writes the marker. A file without a marker is removed at the next start.
 */
import { assert } from '../base/assert.js'
import { codeOf, messageOf } from '../base/errors.js'
import type { Context } from '../kernel/context.js'
import type { Stream } from '../kernel/stream.js'
import type { Disk } from './disk.js'
import { takeSnapshot } from './mvcc/snapshot.js'
import type { Peers } from './peers.js'
import type { InstallSnapshot, Snapshot } from './raft/types.js'
import {
  createSnapshotReceiver,
  type SnapshotReceiver,
  snapshotChunks,
  snapshotIndex,
  snapshotName,
  writeSnapshotFile,
} from './snapshot-file.js'
import type { StoreState } from './state.js'
import type { SnapshotMarker } from './wal.js'

export interface SnapshotHooks {
  /** Makes the marker durable, and then truncates the log. */
  taken(marker: SnapshotMarker): Promise<void>
  /** Called when the snapshot that the message names is stored and loaded. Returns whether Raft accepted it. */
  fetched(message: InstallSnapshot): boolean
}

/** Selects a snapshot's bytes from offset `begin` on. */
export interface SnapshotRange {
  readonly index: number
  readonly begin: number
}

/** A partly downloaded snapshot. Its first `bytes` are in a temporary file and in `receiver`. */
interface PartialSnapshot {
  readonly index: number
  readonly term: number
  readonly receiver: SnapshotReceiver
  bytes: number
}

/** It differs from the temporary name of writeSnapshotFile(), because the replica may be taking a snapshot at the same index. */
const downloadName = (index: number): string => `${snapshotName(index)}.download.tmp`

export class Snapshots {
  readonly #context: Context
  readonly #disk: Disk
  readonly #peers: Peers
  readonly #hooks: SnapshotHooks
  #isTaking = false
  #isFetching = false
  #installs = 0
  #partial: PartialSnapshot | undefined
  /** The downloaded state, while Raft decides whether to install it. */
  #loaded: { readonly index: number; readonly state: StoreState } | undefined
  /** The number of followers that are downloading each snapshot, by index. */
  readonly #serving = new Map<number, number>()

  constructor(context: Context, disk: Disk, peers: Peers, hooks: SnapshotHooks) {
    this.#context = context
    this.#disk = disk
    this.#peers = peers
    this.#hooks = hooks
  }

  /** Starts writing a snapshot of `state`. Returns false if one is already being written. */
  take(marker: SnapshotMarker, state: StoreState): boolean {
    if (this.#isTaking) return false
    this.#isTaking = true
    this.#context.spawn('take a snapshot', () =>
      this.#write(marker, state).finally(() => {
        this.#isTaking = false
      }),
    )
    return true
  }

  /** Starts downloading the snapshot that the message names from its sender, unless a download is in progress. */
  fetch(message: InstallSnapshot): void {
    if (this.#isFetching) return
    this.#isFetching = true
    this.#context.spawn('fetch a snapshot', () =>
      this.#receive(message).finally(() => {
        this.#isFetching = false
      }),
    )
  }

  /** Returns the state of the snapshot that was just fetched, which replaces the replica's state. */
  install({ index }: Snapshot): StoreState {
    assert(this.#loaded?.index === index, `the snapshot at ${index} was fetched`)
    this.#installs++
    return this.#loaded.state
  }

  /** Streams a stored snapshot, calling `active` for each chunk. Throws code 'FileNotFound'. */
  async serve({ index, begin }: SnapshotRange, stream: Stream<never, Uint8Array>, active: () => void): Promise<void> {
    this.#serving.set(index, (this.#serving.get(index) ?? 0) + 1)
    try {
      for await (const chunk of snapshotChunks(this.#disk, index, begin)) {
        active()
        await stream.send(chunk)
      }
    } finally {
      const left = (this.#serving.get(index) ?? 1) - 1
      if (left > 0) this.#serving.set(index, left)
      else this.#serving.delete(index)
    }
  }

  /** Removes the snapshots older than index `keep`, except those being served. */
  async clean(keep: number): Promise<void> {
    for (const name of await this.#disk.list()) {
      const index = snapshotIndex(name)
      if (index !== undefined && index < keep && !this.#serving.has(index)) await this.#disk.remove(name)
    }
  }

  async #write(marker: SnapshotMarker, state: StoreState): Promise<void> {
    const installsBefore = this.#installs
    const { blocks, release } = takeSnapshot(state.keyspace, state.extras())
    try {
      await writeSnapshotFile(this.#disk, marker, blocks)
    } finally {
      release()
    }
    // Skip the marker if a newer snapshot from the leader was installed meanwhile.
    if (this.#installs === installsBefore) await this.#hooks.taken(marker)
  }

  /** Downloads a snapshot, offers it to Raft and reports the result to the sender. */
  async #receive(message: InstallSnapshot): Promise<void> {
    const { snapshot, from } = message
    let ok = false
    let damaged = false
    try {
      this.#loaded = { index: snapshot.index, state: await this.#download(snapshot, from) }
      ok = this.#hooks.fetched(message)
    } catch (error) {
      damaged = codeOf(error) === 'DataCorrupt'
      this.#context.log.warn('A snapshot could not be fetched', { index: snapshot.index, from, error: messageOf(error) })
    } finally {
      this.#loaded = undefined
    }
    this.#peers.send(from, { type: 'snapshotResult', index: snapshot.index, ok, damaged })
    this.#peers.flush()
  }

  async #download(snapshot: Snapshot, from: number): Promise<StoreState> {
    const leader = this.#peers.ref(from)
    assert(leader, 'snapshots come from peers')
    const { index, term } = snapshot
    const name = downloadName(index)
    const earlier = this.#partial
    const isResumed = earlier?.index === index && earlier.term === term
    const part = isResumed ? earlier : { index, term, receiver: createSnapshotReceiver(snapshot), bytes: 0 }
    if (earlier && !isResumed) await this.#disk.remove(downloadName(earlier.index))
    this.#partial = undefined
    const file = part.bytes > 0 ? await this.#disk.open(name) : await this.#disk.create(name)
    try {
      for await (const chunk of this.#resumable(leader.stream('snapshot', { index, begin: part.bytes }, { credit: 8 }), part)) {
        part.receiver.chunk(chunk)
        await file.append([chunk])
        part.bytes += chunk.length
      }
      await file.sync()
    } finally {
      await file.close()
    }
    const state = part.receiver.finish()
    await this.#disk.rename(name, snapshotName(index))
    return state
  }

  /** Passes the stream through. If the stream fails, as opposed to its consumer, the partial download is kept for the next attempt. */
  async *#resumable(stream: AsyncIterable<Uint8Array>, part: PartialSnapshot): AsyncGenerator<Uint8Array, void, void> {
    try {
      yield* stream
    } catch (error) {
      this.#partial = part
      throw error
    }
  }
}

/** Removes what a crash may have left behind: temporary files, and snapshots other than the log's. Called at startup. */
export async function removeLeftovers(disk: Disk, marker: SnapshotMarker | undefined): Promise<void> {
  for (const name of await disk.list()) {
    const index = snapshotIndex(name)
    if (name.endsWith('.tmp') || (index !== undefined && index !== marker?.index)) await disk.remove(name)
  }
}
