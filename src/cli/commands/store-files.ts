/** The `troupe store` commands that work on a stopped cluster's files: verify, dump, defrag, and snapshot save, restore and status. */
import { createReadStream } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import { openDataDir } from '../../cluster/drivers/data-dir.js'
import { writeSnapshot } from '../../cluster/store/drivers/backup-files.js'
import { restoreVolumes } from '../../cluster/store/drivers/restored-volumes.js'
import { stateOfSnapshot } from '../../cluster/store/restored.js'
import { mostUpToDate, type ReplicaCopy, readReplica, replay, type StateCopy, snapshotBytes } from '../../store/backup/replica-copy.js'
import { skipLaterRevisions, stateAt } from '../../store/backup/rewind.js'
import { defragment, writeReplica } from '../../store/backup/write-replica.js'
import { openDisk } from '../../store/drivers/disk.js'
import { createSnapshotReceiver } from '../../store/snapshot-file.js'
import { readWal } from '../../store/wal.js'
import { containerOf } from '../container/record.js'
import { exitCodes } from '../exit-codes.js'
import { megabytes, print, table } from '../output.js'

interface Point {
  readonly revision?: number
  readonly time?: number
}

const isReplica = (name: string): boolean => /^store-\d+$/.test(name)

/** A summary of a state, for display and comparison. */
function describe({ state, marker }: StateCopy) {
  const { revision, compactRevision, keys, hash, bytes } = state.keyspace
  return { index: marker.index, term: marker.term, revision, compactRevision, keys, bytes, hash, leases: state.leases.size }
}

function refuseContainer(dir: string): void {
  const container = containerOf(dir)
  if (container)
    throw new CodedError(
      'InvalidOption',
      `Cannot use the store files of a cluster that was started with --in: they are in the ${container.engine} volume "${container.name}"`,
    )
}

/** Locks the data directory and calls `work` with the names of the replicas' folders. */
async function withStore<T>(dir: string, work: (names: readonly string[]) => Promise<T>): Promise<T> {
  refuseContainer(dir)
  const names = await readdir(dir).catch((error) => {
    throw new CodedError('FileUnusable', `Cannot read "${dir}": ${messageOf(error)}`)
  })
  const replicas = names.filter(isReplica).sort()
  if (replicas.length === 0) throw new CodedError('FileUnusable', `Cannot read "${dir}": the directory contains no store`)
  const dataDir = await openDataDir(dir)
  try {
    return await work(replicas)
  } finally {
    await dataDir.release()
  }
}

interface Found {
  readonly replica: string
  readonly copy?: ReplicaCopy
  readonly error?: unknown
}

async function readAll(dir: string, names: readonly string[]): Promise<Found[]> {
  const all: Found[] = []
  for (const replica of names) {
    const disk = await openDisk(join(dir, replica))
    try {
      all.push({ replica, copy: await readReplica(disk, names.length) })
    } catch (error) {
      all.push({ replica, error })
    }
  }
  return all
}

/** The most up-to-date readable replica. If a majority is readable, it has every acknowledged write. */
async function best(dir: string, names: readonly string[], replica?: string): Promise<ReplicaCopy> {
  if (replica !== undefined && !names.includes(replica))
    throw new CodedError('InvalidOption', `Unknown replica "${replica}"; available replicas: ${names.join(', ')}`)
  const found = await readAll(dir, replica === undefined ? names : [replica])
  const copies = found.flatMap(({ copy }) => copy ?? [])
  const copy = mostUpToDate(copies)
  const [bad] = found.flatMap(({ error }) => (error === undefined ? [] : [error]))
  if (!copy) throw bad
  if (replica === undefined && copies.length * 2 <= names.length)
    process.stderr.write(`Only ${copies.length} of ${names.length} replicas are readable: acknowledged writes may be missing\n`)
  return copy
}

/** For each prefix, the rest of the stopped cluster's keys that start with it. */
export function storedKeys(dir: string, prefixes: readonly string[]): Promise<string[][]> {
  return withStore(dir, async (names) => {
    const { keyspace } = (await replay(await best(dir, names))).state
    const itemsOf = (key: string) => keyspace.range({ key, end: `${key}\x7f` }, Number.POSITIVE_INFINITY).items
    return prefixes.map((prefix) => itemsOf(prefix).map(({ key }) => key.slice(prefix.length)))
  })
}

/** Replays and checks every replica. Exits with `badFile` if any is damaged. */
export async function verify({ json = false }: { readonly json?: boolean }, dir: string): Promise<number> {
  return withStore(dir, async (names) => {
    const rows = []
    for (const { replica, copy, error } of await readAll(dir, names)) {
      const checked = copy ? await replay(copy).catch((damage: unknown) => ({ damage })) : { damage: error }
      if ('damage' in checked) rows.push({ replica, ok: false, code: codeOf(checked.damage), message: messageOf(checked.damage) })
      else {
        checked.state.keyspace.check()
        rows.push({ replica, ok: true, member: copy?.log.identity.member, lastIndex: copy?.lastIndex, ...describe(checked) })
      }
    }
    print(rows, json, (all) =>
      table(
        ['REPLICA', 'STATE', 'MEMBER', 'INDEX', 'REVISION', 'KEYS', 'HASH'],
        all.map((row) =>
          'revision' in row
            ? [row.replica, 'ok', ...[row.member, row.lastIndex, row.revision, row.keys, row.hash?.toString(16)].map(String)]
            : [row.replica, `${row.code ?? 'Error'}: ${row.message}`, '-', '-', '-', '-', '-'],
        ),
      ),
    )
    return rows.every(({ ok }) => ok) ? exitCodes.ok : exitCodes.badFile
  })
}

export async function dump(options: { readonly log?: boolean; readonly replica?: string }, dir: string): Promise<number> {
  return withStore(dir, async (names) => {
    const copy = await best(dir, names, options.replica)
    const write = (line: unknown): void => void process.stdout.write(`${JSON.stringify(line)}\n`)
    const text = (data: Uint8Array): string => Buffer.from(data).toString('base64')
    if (options.log)
      await readWal(copy.disk, undefined, (record) =>
        write(record.type === 'entry' ? { ...record, entry: { ...record.entry, data: text(record.entry.data) } } : record),
      )
    else {
      const { keyspace } = (await replay(copy)).state
      for (const item of keyspace.range({ key: '\0', end: '\0' }, Number.POSITIVE_INFINITY).items)
        write({ ...item, value: text(item.value) })
    }
    return exitCodes.ok
  })
}

export async function defrag({ dataDir }: { readonly dataDir: string }): Promise<number> {
  return withStore(dataDir, async (names) => {
    for (const replica of names) {
      const { before, after } = await defragment(await openDisk(join(dataDir, replica)), names.length)
      process.stderr.write(`${replica}: ${megabytes(before)} before, ${megabytes(after)} after\n`)
    }
    return exitCodes.ok
  })
}

export async function save({ dataDir, revision, time }: Point & { readonly dataDir: string }, file: string): Promise<number> {
  return withStore(dataDir, async (names) => {
    const copy = await replay(await best(dataDir, names), {
      ...(revision === undefined ? {} : { revision }),
      ...(time === undefined ? {} : { timeMs: time }),
    })
    const bytes = await writeSnapshot(file, snapshotBytes(copy))
    process.stderr.write(`Wrote revision ${copy.state.keyspace.revision}, ${megabytes(bytes)}, to "${file}"\n`)
    return exitCodes.ok
  })
}

async function readFile(file: string): Promise<StateCopy> {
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

export async function snapshotStatus({ json = false }: { readonly json?: boolean }, file: string): Promise<number> {
  print(describe(await readFile(file)), json, (all) =>
    Object.entries(all)
      .map(([key, value]) => `${key.padEnd(16)} ${key === 'hash' ? value.toString(16) : value}`)
      .join('\n'),
  )
  return exitCodes.ok
}

interface RestoreOptions {
  readonly dataDir: string
  readonly replicas: number
  readonly revision?: number
  /** A start follows. Until one succeeds, the same restore may be repeated, and does nothing. */
  readonly startsNext?: boolean
}

export async function restore(options: RestoreOptions, file: string): Promise<number> {
  await restoreFile(file, options)
  return exitCodes.ok
}

/** Creates a new cluster's replicas from a snapshot. Throws 'NotEmpty' if the directory already has a store. */
export async function restoreFile(file: string, { dataDir, replicas, revision, startsNext }: RestoreOptions): Promise<void> {
  if (![1, 3, 5].includes(replicas)) throw new CodedError('InvalidOption', `Cannot restore: replicas must be 1, 3 or 5, got ${replicas}`)
  refuseContainer(dataDir)
  const whole = await readFile(file)
  const copy = { state: revision === undefined ? whole.state : stateAt(whole.state, revision), marker: whole.marker }
  const dir = resolve(dataDir)
  const notEmpty = new CodedError('NotEmpty', `Cannot restore to "${dir}": the directory already contains a store`)
  const opened = await openDataDir(dir).catch(async (error: unknown) => {
    throw (await readdir(dir).catch(() => [])).some(isReplica) ? notEmpty : error
  })
  try {
    const { restoring, restored, ...state } = await opened.readState()
    const id = JSON.stringify({ ...describe(copy), replicas })
    if (!restoring && (await opened.hasStore())) {
      if (startsNext && restored === id) return void process.stderr.write(`This snapshot is already restored to "${dir}"\n`)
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
