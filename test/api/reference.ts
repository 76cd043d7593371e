/** Locates the reference data (Kubernetes' published API and recorded responses): TROUPE_REFERENCE, or `shared` beside the repository. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const root = process.env['TROUPE_REFERENCE'] ?? '../shared'

/** Returns the path of a reference file or folder, or undefined if it is missing. */
export function reference(...parts: readonly string[]): string | undefined {
  const path = join(root, ...parts)
  return existsSync(path) ? path : undefined
}

/** The skip reason for tests that need reference data, or false if the data is present. */
export const noReference: string | false = existsSync(join(root, 'k8s-1.36'))
  ? false
  : 'reference data is missing: set TROUPE_REFERENCE (see docs/contributing.md)'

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
