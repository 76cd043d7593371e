/** Keeps results in a folder, so that a benchmark continues where it was interrupted. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Returns a function that gives the result saved under `name`, or else computes and saves it. */
export function savedIn(folder) {
  mkdirSync(folder, { recursive: true })
  return async (name, compute) => {
    const file = join(folder, `${name}.json`)
    if (!existsSync(file)) writeFileSync(file, JSON.stringify(await compute()))
    return JSON.parse(readFileSync(file, 'utf8'))
  }
}
