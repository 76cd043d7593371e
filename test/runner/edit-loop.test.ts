/**
 * Checks that `npm test -- NAME` runs a unit test on the current source after each kind of edit. The cases that need a full build are in
 * outdated-bundles.test.ts.
 */
import { existsSync, renameSync, rmSync, statSync, utimesSync } from 'node:fs'
import t from 'tap'
import { pathsIn } from './catalog.js'
import { createScratchCheckout, startWatching, testFile } from './scratch-checkout.js'

const { root, path, write, node, runTest, beforeWriting } = createScratchCheckout(t)
const [source, output] = ['src/store/raft/answer.ts', 'dist/src/store/raft/answer.js']
const [right, wrong] = ['export const answer = 42\n', 'export const answer = 41\n']
const passed = { status: 0, output: /1 passed, 0 failed/ }
const failed = { status: 1, output: /failed: unit: the condition/ }
write('test/unit.test.ts', testFile("import { answer } from '../src/store/raft/answer.js'", 'answer === 42'))

t.beforeEach(() => {
  write(source, right)
  const { status, output } = runTest('unit')
  if (status !== 0) throw new Error(`The test fails on the right source:\n${output}`)
})

t.test('an edit compiles one file and bundles nothing', async (t) => {
  const writtenAt = () => new Map(pathsIn(path('dist/src')).map((file) => [file, statSync(path(`dist/src/${file}`)).mtimeMs]))
  const before = writtenAt()
  write(source, wrong)
  t.match(runTest('unit'), failed)
  const written = [...writtenAt()].filter(([file, time]) => before.get(file) !== time).map(([file]) => file)
  t.strictSame(written.sort(), ['store/raft/answer.js', 'store/raft/answer.js.map'])
  t.notOk(existsSync(path('dist/actors/apiserver.cjs')))
})

t.test('a source is compiled when a file with the same size and modification time replaces it', async (t) => {
  write('replacement', wrong)
  for (const file of [source, 'replacement']) utimesSync(path(file), 1, 1)
  t.match(runTest('unit'), passed)
  renameSync(path('replacement'), path(source))
  t.match(runTest('unit'), failed)
})

t.test('the module of a deleted source cannot be imported', async (t) => {
  rmSync(path(source))
  t.match(runTest('unit'), { status: 1, output: /Cannot find module.*answer\.js/ })
})

t.test('a syntax error stops every run until it is corrected', async (t) => {
  write(source, 'export const = 42\n')
  for (const run of ['first', 'second']) {
    const result = runTest('unit')
    t.match(result, { status: 1, output: /answer\.ts:1:\d+: ERROR/ }, run)
    t.notMatch(result.output, /passed/)
  }
})

t.test('a source that is saved while it is being compiled is compiled again before the test runs', async (t) => {
  write(source, right)
  t.match(runTest('unit', beforeWriting(output, `writeFileSync('${source}', ${JSON.stringify(wrong)})`)), failed)
})

t.test('a module that a killed build left half written is compiled again', async (t) => {
  write(source, `${right}throw new Error('second line')\n`)
  const dying = beforeWriting(output, `writeFileSync(file, ${JSON.stringify(right)}); process.kill(process.pid, 'SIGKILL')`)
  t.not(runTest('unit', dying).status, 0)
  t.match(runTest('unit'), { status: 1, output: /second line/ })
})

t.test("an editor's lock and backup files are not sources", async (t) => {
  for (const name of ['.#answer.ts', '.answer.ts.swp', 'answer.ts~']) write(`src/store/raft/${name}`, 'not TypeScript')
  t.strictSame(node(['build.mjs', '--only=modules']), { status: 0, output: '' })
})

t.test('an invalid argument makes the runner or the build exit with code 2', async (t) => {
  t.match(runTest('nothing'), { status: 2, output: /"nothing" is neither a suite nor/ })
  t.match(runTest('--wach'), { status: 2, output: /Unknown option '--wach'/ })
  t.match(node(['test/run.mjs', '--watch', '--save-times']), { status: 2, output: /Cannot combine --watch and --save-times/ })
  t.match(node(['build.mjs', '--only=modules', '--package']), { status: 2, output: /Cannot combine --only=modules and --package/ })
})

t.test('--watch reports each save, and survives a syntax error', async (t) => {
  write(source, 'export const = 42\n')
  const { printed, interrupt } = startWatching(t, root, ['test/run.mjs', '--watch', 'unit'])
  await t.resolves(printed(/answer\.ts:1:\d+: ERROR.*Waiting for a change/s))
  write(source, right)
  await t.resolves(printed(/1 passed, 0 failed/))
  write(source, wrong)
  await t.resolves(printed(/0 passed, 1 failed/))
  await interrupt()
})
