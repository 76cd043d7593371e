/** Implements the ManifestFiles port with node:fs. */
import { createHash } from 'node:crypto'
import { watch } from 'node:fs'
import { readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { messageOf } from '../../../base/errors.js'
import { fileError } from '../../flags/document.js'
import type { ManifestFile, ManifestFiles } from '../ports/manifest-files.js'

const directoryMiBMax = 8

export const manifestFiles: ManifestFiles = {
  read: (directory) =>
    readManifests(directory).catch((error: unknown) => {
      throw fileError(directory, messageOf(error))
    }),
  watch(directory, onChange) {
    try {
      const watcher = watch(directory, { persistent: false }, onChange).on('error', onChange)
      return { cancel: () => watcher.close() }
    } catch {
      // read() reports a missing directory, and polling covers a lack of inotify watches.
      return { cancel() {} }
    }
  },
  digest: (text) => `sha256:${createHash('sha256').update(text).digest('hex')}`,
}

async function readManifests(directory: string): Promise<ManifestFile[]> {
  const files: ManifestFile[] = []
  let bytes = 0
  for (const name of (await readdir(directory)).filter((one) => /\.(ya?ml|json)$/i.test(one)).sort()) {
    const path = join(directory, name)
    const stats = await stat(path)
    if (stats.isDirectory()) continue
    if (!stats.isFile()) throw new Error(`${name} is not a regular file`)
    bytes += stats.size
    if (bytes > directoryMiBMax * 2 ** 20) throw new Error(`its manifests are larger than ${directoryMiBMax} MiB together`)
    if (stats.size > 0) files.push({ path, text: await readFile(path, 'utf8') })
  }
  return files
}
