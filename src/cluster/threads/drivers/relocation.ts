/** Detects that a data directory has been moved or copied, and updates its location.json (machine/data-location.ts). */

import { createReadStream, existsSync, readdirSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { areCopies, type DataLocation, locationFile, readLocation, relocate } from '../../../base/machine/data-location.js'
import { markUsed, volumesOf } from '../../../base/machine/volume-folders.js'
import type { ConfigFile } from '../../config/config-file.js'
import { type DataDir, writePrivateFile } from './data-dir.js'

/** PATH_MAX, with room for JSON's escapes. */
const pathBytesMax = 8192
/** The JSON strings that are absolute paths, except URLs of the API and keys of the store. */
const pathPattern = /"(\/(?!(?:registry|apis?)\/)(?:[^"\\\n]|\\["\\]){1,4096})"/g

export const isVolumePath = (path: string): boolean => /^pvc-[-0-9a-f]{36}$/.test(basename(path))
const distinct = (paths: readonly string[]): string[] => [...new Set(paths)]

/** Lists a directory. Returns undefined if it is missing or unreadable, as when it belongs to a container's user. */
function entriesOf(directory: string): string[] | undefined {
  try {
    return readdirSync(directory)
  } catch {
    return undefined
  }
}

/** Returns the absolute paths in the JSON strings of `text`, which is a binary file's content decoded as Latin-1. */
export function pathsIn(text: string): string[] {
  return [...text.matchAll(pathPattern)].map(([, path = '']) => Buffer.from(path.replace(/\\(.)/g, '$1'), 'latin1').toString())
}

/** A path and its parents, without the root. */
export const parentsOf = (path: string): string[] => (dirname(path) === path ? [] : [path, ...parentsOf(dirname(path))])

/** Returns the paths in the remembered options and the store's files. It scans raw bytes: the store is not running, and may be damaged. */
async function storedPaths(directory: string): Promise<string[]> {
  const replicas = (entriesOf(directory) ?? []).filter((name) => /^store-\d+$/.test(name))
  const files = replicas.flatMap((replica) => (entriesOf(join(directory, replica)) ?? []).map((name) => join(replica, name)))
  const paths = new Set<string>()
  for (const file of ['options.json', ...files]) {
    let tail = ''
    try {
      for await (const chunk of createReadStream(join(directory, file), { encoding: 'latin1', highWaterMark: 1 << 20 })) {
        for (const path of pathsIn(tail + chunk)) paths.add(path)
        tail = chunk.slice(-pathBytesMax)
      }
    } catch {
      // The options may be missing, and the store reports a damaged replica itself.
    }
  }
  return [...paths]
}

interface History {
  readonly paths: readonly string[]
  /** The paths of volumes that a start at another path may have left outside the directory. */
  readonly volumes: readonly string[]
}

/**
 * Infers the former paths of a directory that has no location.json. A stored path counts if it still holds a copy of this data directory,
 * or if one of the volumes that were under it is now in this directory.
 */
async function inferHistory(directory: string): Promise<History> {
  const stored = await storedPaths(directory)
  const volumes = stored.filter(isVolumePath)
  const moved = volumes.filter((path) => basename(dirname(path)) === 'volumes' && existsSync(join(volumesOf(directory), basename(path))))
  const copied = distinct(stored.flatMap(parentsOf)).filter((path) => areCopies(path, directory))
  return { paths: distinct([...moved.map((path) => dirname(dirname(path))), ...copied]), volumes }
}

/** Returns the paths at which a data directory has been used. It needs no lock, and writes nothing. */
async function formerPathsOf(directory: string): Promise<readonly string[]> {
  return (readLocation(directory) ?? (await inferHistory(directory))).paths
}

/** Updates the options that a data directory remembers: a path inside a former location of the directory moves to its current location. */
export async function withRelocatedPaths(given: ConfigFile, dataDir: string): Promise<ConfigFile> {
  const { withPaths } = await import('../../config/drivers/absolute-paths.js')
  const formerPaths = await formerPathsOf(resolve(dataDir))
  return withPaths(given, (path) => relocate(path, resolve(dataDir), formerPaths))
}

const volumesIn = (folder: string): string[] => (entriesOf(folder) ?? []).map((name) => `${folder}/${name}`).filter(isVolumePath)

export const writeLocation = ({ path, syncs }: DataDir, location: DataLocation): Promise<void> =>
  writePrivateFile(join(path, locationFile), `${JSON.stringify(location)}\n`, { flush: syncs })

/**
 * Updates location.json with the directory's current path. Call it before the actors start. `volumeFolder` is the user's folder for new
 * volumes.
 */
export async function recordLocation(dataDir: DataDir, volumeFolder: string | undefined): Promise<void> {
  const { path } = dataDir
  const directory = realpathSync(path)
  const last = readLocation(path)
  const history = last ? { paths: last.paths, volumes: last.volumeFolder ? volumesIn(last.volumeFolder) : [] } : await inferHistory(path)
  // The releases that wrote no location.json did not mark volumes as used either, so each volume that has files is marked now.
  if (!last)
    for (const volume of [...volumesIn(volumesOf(path)), ...history.volumes])
      if (existsSync(volume) && entriesOf(volume)?.length !== 0) await markUsed(path, basename(volume))
  const hasMoved = last ? last.directory !== directory : history.paths.some((former) => areCopies(former, path))
  const inheritedVolumes = distinct([...(last?.inheritedVolumes ?? []), ...(hasMoved ? history.volumes : [])])
  const next: DataLocation = { directory, paths: distinct([...history.paths, path, directory]), volumeFolder, inheritedVolumes }
  // An unchanged record is not written, so that a cluster can start on a full disk.
  if (JSON.stringify(next) !== JSON.stringify(last)) await writeLocation(dataDir, next)
}
