/** Records a finished build, so that the next one can tell that there is nothing to do without loading any tool. */

import { createHash } from 'node:crypto'
import { existsSync, readFileSync, statSync } from 'node:fs'
import { filesIn, write } from './project.mjs'

const stampFile = 'dist/build.stamp'

function digestOf(files) {
  const hash = createHash('sha256').update(process.version)
  for (const file of files.sort()) {
    const stats = statSync(file, { throwIfNoEntry: false })
    if (stats?.isFile()) hash.update(`${file} ${stats.size} ${stats.mtimeMs}\n`)
  }
  return hash.digest('hex')
}

/** Taken before the build, so that an edit during it causes another. */
const inputs = digestOf([
  ...['build.mjs', 'package.json', 'package-lock.json', 'tsconfig.json'],
  ...['src', 'actors', 'test/build'].flatMap(filesIn).filter((file) => !file.endsWith('.md')),
  ...filesIn('test').filter((file) => file.endsWith('.ts')),
])
const stampOf = (kind) => `${kind} ${inputs} ${digestOf(['dist/src', 'dist/actors', 'dist/test'].flatMap(filesIn))}`

/** The kind of the build in dist/, unless a source or an output has changed since. */
export function currentBuild() {
  if (!existsSync(stampFile)) return undefined
  const stamp = readFileSync(stampFile, 'utf8')
  const [kind] = stamp.split(' ')
  return stamp === stampOf(kind) ? kind : undefined
}

export const recordBuild = (kind) => write(stampFile, stampOf(kind))
