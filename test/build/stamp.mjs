/** Records what dist/ was built from, so that the next build knows what is outdated without loading any tool. */
import { readFileSync, statSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import { digestOf, readInputs } from './inputs.mjs'
import { filesIn, has, write } from './project.mjs'

const stampFile = 'dist/build.stamp'

/** Without the ctime, because npm changes the mode of the package's command when it links this checkout. */
export function outputVersionOf(file) {
  const stats = statSync(file, { throwIfNoEntry: false })
  return stats?.isFile() ? `${stats.size} ${stats.mtimeMs}` : ''
}

const readOutputs = () => digestOf(['dist/src', 'dist/actors', 'dist/test'].flatMap(filesIn), outputVersionOf)

function readStamp() {
  try {
    return JSON.parse(readFileSync(stampFile, 'utf8'))
  } catch {
    return { inputs: {}, modules: {} }
  }
}

/** Taken before the build reads any source, so that a file that is saved during the build counts as changed afterwards. */
const inputs = readInputs()
export const lastBuild = readStamp()
export const hasChanged = (group) => inputs[group] !== lastBuild.inputs[group]
export const hasChangedDuringBuild = () => !isDeepStrictEqual(inputs, readInputs())

/** False after a build that was interrupted or could not bundle, and after a change to dist/ by hand. */
export const areOutputsIntact = lastBuild.outputs === readOutputs()

/** The kind of the build in dist/, unless a source, an output or Node has changed since. */
export const currentBuild = () =>
  areOutputsIntact && lastBuild.node === process.version && !Object.keys(inputs).some(hasChanged) ? lastBuild.kind : undefined

/** compile.mjs describes `modules`. */
export const recordBuild = (kind, modules) =>
  write(
    stampFile,
    JSON.stringify({ kind, isUnbundled: has('--unbundled'), node: process.version, inputs, outputs: readOutputs(), modules }),
  )
