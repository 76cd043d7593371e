/**
 * Records which clusters the `kind` command has created, because it lists and deletes only those. A record is written before its cluster
 * starts, so that the remains of a failed start can be deleted too. It is therefore kept beside the data directory, with the start's log.
 */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { makeDirectory } from '../../base/machine/make-directory.js'
import { matches } from '../../base/schema.js'
import { clusterOptions } from '../../cluster/config/cluster-options.js'
import { defaultDataDir, readRecord } from './registry.js'

export interface KindRecord {
  /** The name for the `kind` command. */
  readonly kindName: string
  /** The names of the nodes that the cluster was created with. */
  readonly nodes: readonly string[]
}

export interface KindCluster extends KindRecord {
  /** The name for `troupe`. */
  readonly name: string
  readonly dataDir: string
}

const recordOf = (dataDir: string): string => join(`${dataDir}.log`, 'kind.json')

/**
 * Converts a kind cluster's name to a valid Troupe name. kind also allows dots and longer names. Such a name gets a digest as a suffix, so
 * that "v1.35" and "v1-35" remain two clusters.
 */
export function troupeNameOf(kindName: string): string {
  const { range } = clusterOptions.name
  if (range && matches(range, kindName)) return kindName
  const digest = createHash('sha256').update(kindName).digest('hex').slice(0, 6)
  return [...(kindName.slice(0, 33).match(/[a-z0-9]+/g) ?? []), digest].join('-')
}

function readCluster(name: string): KindCluster | undefined {
  const dataDir = defaultDataDir(name)
  const record = readRecord<KindRecord>(recordOf(dataDir))
  // The user may have copied the folders under another name.
  return typeof record?.kindName === 'string' && troupeNameOf(record.kindName) === name ? { ...record, name, dataDir } : undefined
}

export function findKindCluster(kindName: string): KindCluster | undefined {
  const cluster = readCluster(troupeNameOf(kindName))
  return cluster?.kindName === kindName ? cluster : undefined
}

/** Lists the clusters of the `kind` command, running or not, sorted by name. */
export function kindClusters(): KindCluster[] {
  let entries: string[] = []
  try {
    entries = readdirSync(defaultDataDir(''))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
  }
  return entries
    .flatMap((entry) => (entry.endsWith('.log') && readCluster(entry.slice(0, -'.log'.length))) || [])
    .sort((a, b) => (a.kindName < b.kindName ? -1 : 1))
}

/** Returns undefined if the name is taken, so that only one of two simultaneous commands creates the cluster. */
export function addKindRecord(record: KindRecord): KindCluster | undefined {
  const name = troupeNameOf(record.kindName)
  const dataDir = defaultDataDir(name)
  const path = recordOf(dataDir)
  makeDirectory(dirname(path), 0o700)
  // A full disk can leave an empty file.
  if (!readRecord(path)) rmSync(path, { force: true })
  try {
    writeFileSync(path, `${JSON.stringify(record)}\n`, { mode: 0o600, flag: 'wx' })
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return undefined
    throw error
  }
  return { ...record, name, dataDir }
}

export function removeKindRecord(dataDir: string): void {
  if (existsSync(recordOf(dataDir))) rmSync(recordOf(dataDir), { force: true })
}
