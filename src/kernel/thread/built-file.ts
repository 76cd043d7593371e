/** Reads a bundle or its code cache. A package has most of them compressed, as NAME.gz. */
import { existsSync, readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'

/** Larger than any bundle, so that the result is not copied together from pieces. */
const chunkSize = 4 * 1024 * 1024

export function readBuiltFile(file: string): Buffer {
  if (existsSync(file) || !existsSync(`${file}.gz`)) return readFileSync(file)
  return gunzipSync(readFileSync(`${file}.gz`), { chunkSize })
}
