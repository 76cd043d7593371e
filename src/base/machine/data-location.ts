/**
 * The record of where a cluster's data directory is, and where it has been. Objects and options hold absolute paths that were written
 * before a move or a copy. They are translated when they are used, and never rewritten.
 */
import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { isAbsolute, join, relative, sep } from 'node:path'

export const locationFile = 'location.json'

export interface DataLocation {
  /** The real path at the last start. */
  readonly directory: string
  /**
   * Every path at which this data directory has been started, including symbolic links, and the paths of the directories that it was copied
   * or moved from.
   */
  readonly paths: readonly string[]
  /** The user's folder that holds new volumes, if a node mount names one. */
  readonly volumeFolder?: string | undefined
  /** Volumes that were in `volumeFolder` at a copy or move. This cluster does not use them while the source data directory exists. */
  readonly inheritedVolumes?: readonly string[]
}

function readText(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return undefined
  }
}

/** Undefined if the directory has no readable record. Releases up to 0.4.0 wrote none. */
export function readLocation(directory: string): DataLocation | undefined {
  try {
    const location = JSON.parse(readText(join(directory, locationFile)) ?? '') as DataLocation
    return Array.isArray(location.paths) ? location : undefined
  } catch {
    return undefined
  }
}

export const isDataDirectory = (path: string): boolean => ['version', 'state.json'].every((name) => existsSync(join(path, name)))

export const isSameDirectory = (a: string, b: string): boolean => existsSync(a) && existsSync(b) && realpathSync(a) === realpathSync(b)

/** Whether one of two distinct data directories is a copy of the other. Only copies have the same service account key. */
export function areCopies(a: string, b: string): boolean {
  const [ours, theirs] = [a, b].map((directory) => readText(join(directory, 'pki', 'sa.key')))
  return ours !== undefined && ours === theirs && !isSameDirectory(a, b)
}

/** The rest of `path` after `parent`, or undefined if it is not at or below `parent`. */
function restOf(path: string, parent: string): string | undefined {
  const rest = relative(parent, path)
  return isAbsolute(path) && !isAbsolute(rest) && rest.split(sep)[0] !== '..' ? rest : undefined
}

/**
 * Maps a path under a former location of the data directory to the current location. If the former location is no longer a data directory,
 * it may hold unrelated files, so the path is mapped only if the mapped path exists.
 */
export function relocate(path: string, directory: string, formerPaths: readonly string[]): string {
  if (restOf(path, directory) !== undefined) return path
  for (const former of formerPaths) {
    const rest = restOf(path, former)
    if (rest === undefined || isSameDirectory(former, directory)) continue
    if (isDataDirectory(former) || (rest !== '' && existsSync(join(directory, rest)))) return join(directory, rest)
  }
  return path
}
