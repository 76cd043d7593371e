/**
 * Switches between the kinds of build that `npm test -- NAME` chooses from, and checks that no outdated code remains anywhere in dist/.
 * Each test continues from the state that the previous test left.
 */
import { existsSync, readFileSync, rmSync, statSync } from 'node:fs'
import t from 'tap'
import { pathsIn } from './catalog.js'
import { createScratchCheckout, testFile } from './scratch-checkout.js'

t.setTimeout(1_200_000)
const { path, read, write, node, runTest, beforeWriting } = createScratchCheckout(t)
const passed = { status: 0, output: /1 passed, 0 failed/ }

/** The sources that get a version marker. The build merges clock.ts into a shared chunk, and a mutant (a planted bug) patches leader.ts. */
const marked = ['src/base/clock.ts', 'src/store/raft/leader.ts']
const originals = marked.map(read)
const markerOf = (version: number) => `marker-of-version-${version}`
const textOf = (at: number, version: number) => `${originals[at]}\nglobalThis.marker = '${markerOf(version)}'\n`

/**
 * Writes this version's marker into the marked sources, and writes three test files: `unit` needs only modules, `mutant` needs the mutants'
 * bundle, and `actor` needs the full build. `unit` and `actor` pass only if they find the marker.
 */
function save(version: number): void {
  for (const [at, file] of marked.entries()) write(file, textOf(at, version))
  const isCurrent = `globalThis.marker === '${markerOf(version)}'`
  write('test/unit.test.ts', testFile("import '../src/base/clock.js'", isCurrent))
  write('test/mutant.test.ts', testFile("import { instantiate } from '../src/cluster/sim/mutants/patched.mjs'", 'instantiate(new Set())'))
  const actor = "import fs from 'node:fs'\nconst code = fs.readFileSync(new URL('../actors/store-replica.cjs', import.meta.url), 'utf8')"
  write('test/actor.test.ts', testFile(actor, `code.includes('${markerOf(version)}')`))
}

const builtFiles = () => pathsIn(path('dist')).filter((file) => statSync(path(`dist/${file}`)).isFile())
const filesWith = (version: number) => builtFiles().filter((file) => readFileSync(path(`dist/${file}`)).includes(markerOf(version)))
const derived = [
  'src/kubernetes/apiserver/bootstrap/templates.json.gz',
  'src/commonjs/index.json',
  'src/study/dashboard/assets/licenses.txt',
]
const existingDerived = () => derived.filter((file) => existsSync(path(`dist/${file}`)))

function assertBundled(t, version: number): void {
  const files = filesWith(version).join('\n')
  for (const place of ['src/chunks/', 'actors/store-replica.cjs', 'simulator.cjs', 'mutants/patched.mjs', 'assets/cluster-worker.js'])
    t.ok(files.includes(place), `${place} has version ${version}`)
  t.strictSame(existingDerived(), derived)
}

t.test('a test that names a bundle gets the full build', async (t) => {
  save(1)
  t.match(runTest('actor'), passed)
  assertBundled(t, 1)
})

t.test('an edit of a test keeps the bundles', async (t) => {
  const bundledAt = () => statSync(path('dist/actors/apiserver.cjs')).mtimeMs
  const before = bundledAt()
  write('test/unit.test.ts', `${read('test/unit.test.ts')}\n`)
  for (const name of ['unit', 'actor']) t.match(runTest(name), passed, name)
  t.equal(bundledAt(), before)
})

t.test('an edit of the dashboard deletes its bundle', async (t) => {
  write('src/study/dashboard/ui/theme.css', `${read('src/study/dashboard/ui/theme.css')}\n.edited-rule { top: 0 }\n`)
  t.match(runTest('unit'), passed)
  t.strictSame(existingDerived(), derived.slice(0, 2))
  t.match(runTest('actor'), passed)
  t.match(read('dist/src/study/dashboard/assets/main.css'), 'edited-rule')
})

t.test('a unit test after a full build leaves no old code', async (t) => {
  save(2)
  t.match(runTest('unit'), passed)
  t.strictSame(filesWith(1), [])
  t.strictSame(existingDerived(), [])
})

t.test('a test that uses mutants builds their bundle and no other bundle', async (t) => {
  t.match(runTest('mutant'), passed)
  t.strictSame(
    filesWith(2).filter((file) => /\.[cm]js$/.test(file)),
    ['src/cluster/sim/mutants/patched.mjs'],
  )
})

t.test('a full build includes a source that is saved while it bundles', async (t) => {
  save(3)
  write(marked[1], textOf(1, 2))
  const saving = `writeFileSync('${marked[1]}', ${JSON.stringify(textOf(1, 3))})`
  t.match(runTest('actor', beforeWriting('dist/src/cluster/sim/mutants/patched.mjs', saving)), passed)
  t.strictSame(filesWith(2), [])
  assertBundled(t, 3)
})

t.test('a deleted source does not live on in a chunk or a bundle', async (t) => {
  rmSync(path(marked[0]))
  t.match(runTest('unit'), { status: 1, output: /Cannot find module.*clock\.js/ })
  t.match(node(['build.mjs']), { status: 1, output: /clock\.js/ })
  t.notOk(existsSync(path('dist/actors/store-replica.cjs')))
})

t.test('a full build replaces the actor files that --unbundled wrote with real bundles', async (t) => {
  save(4)
  t.match(node(['build.mjs', '--unbundled']), { status: 0 })
  t.notMatch(read('dist/actors/store-replica.cjs'), markerOf(4))
  t.match(runTest('actor'), passed)
  assertBundled(t, 4)
})
