/**
 * This user's clusters, running or not. They are found in the registry, under the default data directories, and in an index of the
 * directories that `--data-dir` has named.
 */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, realpathSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { peekState, writePrivateFile } from '../../cluster/threads/drivers/data-dir.js'
import { contentOf } from '../../cluster/threads/drivers/delete-data-dir.js'
import { defaultDataDir, type Registration, readRecord, runningClusters, stateDir } from './registry.js'

export interface KnownCluster {
  readonly name: string
  /** A real path. */
  readonly dataDir: string
  /** Present while it runs. */
  readonly registration?: Registration
}

interface IndexEntry {
  readonly name: string
  readonly dataDir: string
  readonly startedAt: number
}

/** Resolves symbolic links if the path exists. */
export const realPathOf = (path: string): string => (existsSync(path) ? realpathSync(path) : resolve(path))

const indexDir = (): string => join(stateDir(), 'data-dirs')
const indexFileOf = (dataDir: string): string => join(indexDir(), createHash('sha256').update(dataDir).digest('hex').slice(0, 32))
const holdsCluster = (dataDir: string): boolean => ['cluster', 'deleting'].includes(contentOf(dataDir))

/** The clusters' default directories. A user without a home directory has none. */
function inDefaultDirs(): KnownCluster[] {
  try {
    return readdirSync(defaultDataDir('')).map((name) => ({ name, dataDir: realPathOf(defaultDataDir(name)) }))
  } catch {
    return []
  }
}

/** The most recently started first. */
function readIndex(): IndexEntry[] {
  const entries = (existsSync(indexDir()) ? readdirSync(indexDir()) : []).flatMap(
    (file) => readRecord<IndexEntry>(join(indexDir(), file)) ?? [],
  )
  return entries.filter(({ dataDir }) => typeof dataDir === 'string').sort((a, b) => b.startedAt - a.startedAt)
}

/** Records a cluster that has started. One in its default directory needs no entry. */
export async function addToIndex(name: string, path: string): Promise<void> {
  const dataDir = realPathOf(path)
  for (const { dataDir: gone } of readIndex()) if (!existsSync(gone)) await removeFromIndex(gone)
  if (inDefaultDirs().some((one) => one.name === name && one.dataDir === dataDir)) return removeFromIndex(dataDir)
  await writePrivateFile(indexFileOf(dataDir), JSON.stringify({ name, dataDir, startedAt: Date.now() } satisfies IndexEntry))
}

export const removeFromIndex = (dataDir: string): Promise<void> => rm(indexFileOf(dataDir), { force: true })

/** Where `troupe up` keeps a cluster without --data-dir: the default directory, unless only another one holds a cluster of this name. */
export function dataDirOf(name: string): string {
  const standard = defaultDataDir(name)
  if (holdsCluster(standard)) return standard
  return readIndex().find((entry) => entry.name === name && contentOf(entry.dataDir) === 'cluster')?.dataDir ?? standard
}

/** Sorted by name. Several can have one name, of which at most one runs. Joined nodes are left out. */
export async function knownClusters(): Promise<KnownCluster[]> {
  const stored = [...inDefaultDirs(), ...readIndex()]
    .filter(({ dataDir }) => holdsCluster(dataDir))
    .map(({ name, dataDir }) => ({ name, dataDir }))
  const running = (await runningClusters())
    .filter(({ dataDir }) => !peekState(dataDir)['node'])
    .map((registration) => ({ name: registration.name, dataDir: realPathOf(registration.dataDir), registration }))
  const byDirectory = new Map<string, KnownCluster>([...stored, ...running].map((cluster) => [cluster.dataDir, cluster]))
  return [...byDirectory.values()].sort((a, b) => a.name.localeCompare(b.name) || a.dataDir.localeCompare(b.dataDir))
}
