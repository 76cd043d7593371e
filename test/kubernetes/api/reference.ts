/** Locates the reference data: TROUPE_REFERENCE, or `shared` beside the repository. Where that folder exists, all of its data is required. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const root = process.env['TROUPE_REFERENCE'] ?? (existsSync('../shared') ? '../shared' : '')

/** The path of a reference file or folder. */
export const reference = (...parts: readonly string[]): string => join(root, ...parts)

export const missingReference = 'reference data is missing: set TROUPE_REFERENCE (see test/README.md)'

/** A value for tap's `skip`. */
export const noReference: string | false = root === '' && missingReference

/** Reads a JSON reference file. */
export function referenceJson<T>(...parts: readonly string[]): T {
  return JSON.parse(readFileSync(join(root, ...parts), 'utf8')) as T
}

/** Reads a reference file with one JSON value per line. */
export function referenceLines<T>(...parts: readonly string[]): T[] {
  return readFileSync(join(root, ...parts), 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as T)
}
