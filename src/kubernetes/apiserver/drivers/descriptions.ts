/** Loads the API field descriptions for `kubectl explain` from a gzip file that the build creates. */
import { readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'

/** Returns the JSON text, or '{}' if the build did not create the file. */
export async function readDescriptions(packed: URL): Promise<string> {
  try {
    return (await promisify(gunzip)(await readFile(packed))).toString()
  } catch {
    return '{}'
  }
}
