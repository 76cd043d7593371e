import { existsSync, mkdirSync, statSync } from 'node:fs'
import { dirname } from 'node:path'

/**
 * Creates a directory that the user named, and its missing parents. Node's `recursive` option loops forever where a parent exists but
 * nothing can be created in it, as below /proc or in a working directory that has been deleted.
 */
export function makeDirectory(dir: string, mode = 0o777): void {
  if (!existsSync(dirname(dir)) && dirname(dir) !== dir) makeDirectory(dirname(dir), mode)
  try {
    mkdirSync(dir, mode)
  } catch (error) {
    if (!statSync(dir, { throwIfNoEntry: false })?.isDirectory()) throw error
  }
}
