/** Notices that a data directory has been moved or copied, and keeps its record in machine/data-location.ts up to date. */

import { createReadStream, existsSync, readdirSync, realpathSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import type { ConfigFile } from '../../config/config-file.js'
import { areCopies, type DataLocation, locationFile, readLocation, relocate } from '../../machine/data-location.js'
import { markUsed, volumesOf } from '../../machine/volume-folders.js'
import { type DataDir, writePrivateFile } from './data-dir.js'

/** PATH_MAX, with room for JSON's escapes. */
const pathBytesMax = 8192
/** The JSON strings that are absolute paths, except URLs of the API and keys of the store. */
const pathPattern = /"(\/(?!(?:registry|apis?)\/)(?:[^"\\\n]|\\["\\]){1,4096})"/g

export const isVolumePath = (path: string): boolean => /^pvc-[-0-9a-f]{36}$/.test(basename(path))
const distinct = (paths: readonly string[]): string[] => [...new Set(paths)]

/** Undefined if the directory is missing, or belongs to one of a container's users. */
function entriesOf(directory: string): string[] | undefined {
  try {
    return readdirSync(directory)
  } catch {
    return undefined
  }
}

/** The absolute paths in JSON that is read as Latin-1, possibly between other bytes. */
export function pathsIn(text: string): string[] {
  return [...text.matchAll(pathPattern)].map(([, path = '']) => Buffer.from(path.replace(/\\(.)/g, '$1'), 'latin1').toString())
}

/** A path and its parents, without the root. */
export const parentsOf = (path: string): string[] => (dirname(path) === path ? [] : [path, ...parentsOf(dirname(path))])

/** The paths that the remembered options and the replicas' files mention. The store is not running yet, and need not be whole. */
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

/** The paths under which a data directory has run. It needs no lock, and writes nothing. */
async function formerPathsOf(directory: string): Promise<readonly string[]> {
  return (readLocation(directory) ?? (await inferHistory(directory))).paths
}

/** For the options that a data directory remembers. The paths that were inside it follow it to where it is now. */
export async function withRelocatedPaths(given: ConfigFile, dataDir: string): Promise<ConfigFile> {
  const { withPaths } = await import('../../config/drivers/absolute-paths.js')
  const formerPaths = await formerPathsOf(resolve(dataDir))
  return withPaths(given, (path) => relocate(path, resolve(dataDir), formerPaths))
}

const volumesIn = (folder: string): string[] => (entriesOf(folder) ?? []).map((name) => `${folder}/${name}`).filter(isVolumePath)

export const writeLocation = ({ path, syncs }: DataDir, location: DataLocation): Promise<void> =>
  writePrivateFile(join(path, locationFile), `${JSON.stringify(location)}\n`, { flush: syncs })

/** Call it before the actors start. `volumeFolder` is the user's folder for new volumes. */
export async function recordLocation(dataDir: DataDir, volumeFolder: string | undefined): Promise<void> {
  const { path } = dataDir
  const directory = realpathSync(path)
  const last = readLocation(path)
  const history = last ? { paths: last.paths, volumes: last.volumeFolder ? volumesIn(last.volumeFolder) : [] } : await inferHistory(path)
  // Releases without a record did not mark their volumes either.
  if (!last)
    for (const volume of [...volumesIn(volumesOf(path)), ...history.volumes])
      if (existsSync(volume) && entriesOf(volume)?.length !== 0) await markUsed(path, basename(volume))
  const hasMoved = last ? last.directory !== directory : history.paths.some((former) => areCopies(former, path))
  const inheritedVolumes = distinct([...(last?.inheritedVolumes ?? []), ...(hasMoved ? history.volumes : [])])
  const next: DataLocation = { directory, paths: distinct([...history.paths, path, directory]), volumeFolder, inheritedVolumes }
  // An unchanged record is not written, so that a cluster can start on a full disk.
  if (JSON.stringify(next) !== JSON.stringify(last)) await writeLocation(dataDir, next)
}
