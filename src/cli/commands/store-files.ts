/** The `troupe store` commands that work on a stopped cluster's files: verify, dump, defrag, and snapshot save, restore and status. */

import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import { openDataDir } from '../../cluster/threads/drivers/data-dir.js'
import { writeSnapshot } from '../../cluster/threads/store/drivers/backup-files.js'
import { mostUpToDate, type ReplicaCopy, readReplica, replay, snapshotBytes } from '../../store/backup/replica-copy.js'
import { defragment } from '../../store/backup/write-replica.js'
import { openDisk } from '../../store/drivers/disk.js'
import { readWal } from '../../store/wal.js'
import { exitCodes } from '../exit-codes.js'
import { describeState, isReplica, type RestoreOptions, readSnapshotFile, refuseContainer, restoreFile } from '../local-clusters/restore.js'
import { megabytes, print, table } from '../output.js'

interface Point {
  readonly revision?: number
  readonly time?: number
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
        rows.push({ replica, ok: true, member: copy?.log.identity.member, lastIndex: copy?.lastIndex, ...describeState(checked) })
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

export async function snapshotStatus({ json = false }: { readonly json?: boolean }, file: string): Promise<number> {
  print(describeState(await readSnapshotFile(file)), json, (all) =>
    Object.entries(all)
      .map(([key, value]) => `${key.padEnd(16)} ${key === 'hash' ? value.toString(16) : value}`)
      .join('\n'),
  )
  return exitCodes.ok
}

export async function restore(options: RestoreOptions, file: string): Promise<number> {
  await restoreFile(file, options)
  return exitCodes.ok
}
