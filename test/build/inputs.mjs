/** The files that the build reads, and digests that show whether any of them has changed. */
import { createHash } from 'node:crypto'
import { statSync } from 'node:fs'
import { filesIn, isForBrowser } from './project.mjs'

export const inputFolders = ['src', 'actors', 'test']

/**
 * Returns a text that changes whenever the file does, or '' for a folder or a missing file. It includes the ctime, because renaming or
 * restoring a file can keep its size and mtime.
 */
export function versionOf(file) {
  const stats = statSync(file, { throwIfNoEntry: false })
  return stats?.isFile() ? `${stats.size} ${stats.mtimeMs} ${stats.ctimeMs}` : ''
}

export function digestOf(files, version = versionOf) {
  const hash = createHash('sha256')
  for (const file of files.toSorted()) {
    const text = version(file)
    if (text) hash.update(`${file} ${text}\n`)
  }
  return hash.digest('hex')
}

/** A digest for each group of inputs. outdated.mjs has the outputs that depend on each group. */
export function readInputs() {
  const files = inputFolders.flatMap(filesIn).filter((file) => !file.endsWith('.md'))
  const within = (...folders) => files.filter((file) => folders.some((folder) => file.startsWith(`${folder}/`)))
  return {
    tools: digestOf(['build.mjs', 'package.json', 'package-lock.json', 'tsconfig.json', ...within('test/build')]),
    product: digestOf(within('src', 'actors').filter((file) => !isForBrowser(file))),
    browser: digestOf(files.filter(isForBrowser)),
    apiTables: digestOf(within('src/kubernetes/api/generated')),
    tests: digestOf(within('test').filter((file) => /\.(ts|tsv)$/.test(file))),
  }
}
