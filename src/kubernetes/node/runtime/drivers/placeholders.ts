/** Mount points for the host's files in a node's copy of a directory (node-files.ts). A fixed modification time marks them. */
import { lstatSync, lutimesSync, mkdirSync, readdirSync, readlinkSync, rmSync, type Stats, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Neither 0 nor 1, which reproducible archives give their files. */
const markSeconds = 86_399

/** Undefined for a file that is missing or out of this user's reach. */
export function lookAt(path: string): Stats | undefined {
  try {
    return lstatSync(path, { throwIfNoEntry: false })
  } catch {
    return undefined
  }
}

/** Empty for a directory that is missing or unreadable. */
export function entriesOf(directory: string): string[] {
  try {
    return readdirSync(directory)
  } catch {
    return []
  }
}

function isPlaceholder(path: string, stats: Stats): boolean {
  if (stats.mtimeMs !== markSeconds * 1000) return false
  return stats.isSymbolicLink() || (stats.isDirectory() ? entriesOf(path).length === 0 : stats.size === 0)
}

/** Leaves any other file alone. */
export function removePlaceholder(path: string): void {
  const stats = lookAt(path)
  if (stats && isPlaceholder(path, stats)) rmSync(path, { recursive: true })
}

const shapeOf = (path: string, stats: Stats): string => (stats.isSymbolicLink() ? `-> ${readlinkSync(path)}` : String(stats.isDirectory()))

/** Whether `copy` exists and is no placeholder. Removes a placeholder that does not match the host's file `original`. */
export function isOwnEntry(copy: string, original?: string): boolean {
  const stats = lookAt(copy)
  if (!stats || !isPlaceholder(copy, stats)) return stats !== undefined
  const onHost = original && lookAt(original)
  if (!onHost || shapeOf(original, onHost) !== shapeOf(copy, stats)) rmSync(copy, { recursive: true })
  return false
}

/** Gives `copy` an entry for each one of the host's directory `original`, and returns their names. Symbolic links are copied. */
export function setPlaceholders(original: string, copy: string): string[] {
  const names = entriesOf(original)
  for (const name of names) {
    const from = join(original, name)
    const to = join(copy, name)
    const stats = lookAt(from)
    if (!stats || lookAt(to)) continue
    if (stats.isSymbolicLink()) symlinkSync(readlinkSync(from), to)
    else if (stats.isDirectory()) mkdirSync(to)
    else writeFileSync(to, '')
    lutimesSync(to, markSeconds, markSeconds)
  }
  return names
}
