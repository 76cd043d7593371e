/** Restores a snapshot file to a stopped cluster's data directory. */
import { createReadStream } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { CodedError, messageOf } from '../../base/errors.js'
import { openDataDir } from '../../cluster/threads/drivers/data-dir.js'
import { restoreVolumes } from '../../cluster/threads/store/drivers/restored-volumes.js'
import { stateOfSnapshot } from '../../cluster/threads/store/restored.js'
import type { StateCopy } from '../../store/backup/replica-copy.js'
import { skipLaterRevisions, stateAt } from '../../store/backup/rewind.js'
import { writeReplica } from '../../store/backup/write-replica.js'
import { openDisk } from '../../store/drivers/disk.js'
import { createSnapshotReceiver } from '../../store/snapshot-file.js'
import { containerOf } from './container-record.js'

export const isReplica = (name: string): boolean => /^store-\d+$/.test(name)

/** A summary of a state, for display and comparison. */
export function describeState({ state, marker }: StateCopy) {
  const { revision, compactRevision, keys, hash, bytes } = state.keyspace
  return { index: marker.index, term: marker.term, revision, compactRevision, keys, bytes, hash, leases: state.leases.size }
}

export function refuseContainer(dir: string): void {
  const container = containerOf(dir)
  if (container)
    throw new CodedError(
      'InvalidOption',
      `Cannot use the store files of a cluster that was started with --in: they are in the ${container.engine} volume "${container.name}"`,
    )
}

export async function readSnapshotFile(file: string): Promise<StateCopy> {
  const receiver = createSnapshotReceiver()
  try {
    for await (const chunk of createReadStream(file, { highWaterMark: 512 * 1024 })) receiver.chunk(new Uint8Array(chunk as Buffer))
    const state = receiver.finish()
    if (!receiver.marker) throw new CodedError('DataCorrupt', 'Cannot read a snapshot: it is empty')
    return { state, marker: receiver.marker }
  } catch (error) {
    if (error instanceof CodedError) throw error
    throw new CodedError('FileUnusable', `Cannot read "${file}": ${messageOf(error)}`)
  }
}

export interface RestoreOptions {
  readonly dataDir: string
  readonly replicas: number
  readonly revision?: number
  /**
   * Set if the cluster is started right after the restore. Until a start succeeds, repeating the same restore is allowed and does nothing.
   */
  readonly startsNext?: boolean
}

/** Creates a new cluster's replicas from a snapshot. Throws 'NotEmpty' if the directory already has a store. */
export async function restoreFile(file: string, { dataDir, replicas, revision, startsNext }: RestoreOptions): Promise<void> {
  if (![1, 3, 5].includes(replicas)) throw new CodedError('InvalidOption', `Cannot restore: replicas must be 1, 3 or 5, got ${replicas}`)
  refuseContainer(dataDir)
  const whole = await readSnapshotFile(file)
  const copy = { state: revision === undefined ? whole.state : stateAt(whole.state, revision), marker: whole.marker }
  const dir = resolve(dataDir)
  const notEmpty = new CodedError('NotEmpty', `Cannot restore to "${dir}": the directory already contains a store`)
  const opened = await openDataDir(dir).catch(async (error: unknown) => {
    throw (await readdir(dir).catch(() => [])).some(isReplica) ? notEmpty : error
  })
  try {
    const { restoring, restored, ...state } = await opened.readState()
    const id = JSON.stringify({ ...describeState(copy), replicas })
    if (!restoring && (await opened.hasStore())) {
      if (startsNext && restored === id) {
        process.stderr.write(`This snapshot is already restored to "${dir}"\n`)
        return
      }
      throw notEmpty
    }
    skipLaterRevisions(copy.state, Date.now())
    await removeReplicas(dir)
    await opened.writeState({ ...state, restoring: true })
    await writeReplicas(dir, copy, replicas).catch(async (error: unknown) => {
      await removeReplicas(dir)
      await opened.writeState(state)
      throw error
    })
    const { keyspace } = copy.state
    const itemsUnder = (key: string) => keyspace.range({ key, end: `${key}\x7f` }).items
    await restoreVolumes(opened, itemsUnder, (line) => process.stderr.write(`${line}\n`))
    const first = (key: string) => keyspace.range({ key, end: `${key}\x7f`, limit: 1 }).items[0]?.value
    await opened.writeState({ ...state, ...stateOfSnapshot(first, replicas), ...(startsNext && { restored: id }) })
  } finally {
    await opened.release()
  }
  const { revision: at, keys } = copy.state.keyspace
  process.stderr.write(`Restored revision ${at} with ${keys} keys to "${dir}"\n`)
}

async function writeReplicas(dir: string, copy: StateCopy, replicas: number): Promise<void> {
  for (let place = 1; place <= replicas; place++) {
    const disk = await openDisk(join(dir, `store-${place}`))
    await writeReplica(disk, copy, place, replicas).finally(() => disk.close())
  }
}

async function removeReplicas(dir: string): Promise<void> {
  for (const name of await readdir(dir)) if (isReplica(name)) await rm(join(dir, name), { recursive: true })
}
