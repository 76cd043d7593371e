/**
 * Finds the smallest build that a set of test files needs, by following the relative paths in their sources. It may choose a larger build
 * than necessary. If it overlooks a bundle that a test needs, the test cannot run old code, because every build deletes outdated bundles.
 */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from '../build/project.mjs'

const typeImport = /^(import|export) type (\{[^}]*\}|[\w* ]+) from '.*'/gm
const pathLiteral = /['"`](\.\.?\/[^'"`\n]*|[\w/-]+\.js)['"`]/g
/** Matches an import of `troupe` or a path in dist/. A test with such a reference can start any part of the package. */
const wholePackage = /(from|import|require)[ (]['"]troupe['"/]|\bdist\/(src|actors)\b|['"]dist['"]/

/** Whether a path that has no .ts source may name a build product: a .js path with a variable, or a non-.js file in src/ or actors/. */
const isDerived = (path) => (path.endsWith('.js') ? path.includes('${') : /^(src|actors)\//.test(path))

/** Returns `sources`, the source files that `file` imports or starts, and `derived`, the bundles and other build products that it names. */
function readReferences(file) {
  const text = readFileSync(file, 'utf8').replace(typeImport, '')
  const references = { sources: [], derived: file.startsWith('test/') && wholePackage.test(text) ? ['dist'] : [] }
  for (const { 1: literal, index } of text.matchAll(pathLiteral)) {
    const path = join(dirname(file), literal)
    const source = path.replace(/\.js$/, '.ts')
    const isLoaded = /(from |import |import\(|new URL\()\s*$/.test(text.slice(Math.max(0, index - 30), index))
    if (source !== path && existsSync(source)) references.sources.push(source)
    else if (isLoaded && isDerived(path)) references.derived.push(path)
  }
  return references
}

/** Returns the flags for build.mjs. An empty list means a full build. `testFiles` are paths such as test/store/raft/core.test.ts. */
export function buildFlagsFor(testFiles) {
  const reached = new Set(testFiles)
  let needsMutants = false
  for (const file of reached) {
    const { sources, derived } = readReferences(file)
    for (const source of sources) reached.add(source)
    for (const path of derived) {
      if (path === 'src/cluster/sim/mutants/patched.mjs') needsMutants = true
      // Every kind of build writes the descriptions of the API's fields.
      else if (path !== 'src/kubernetes/api/generated/descriptions.json.gz') return []
    }
  }
  return [needsMutants ? '--only=mutants' : '--only=modules']
}
