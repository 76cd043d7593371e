/** Runs the model checking part of the actors guide as typed. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { docExamples, excerpt } from '../support/doc-examples.js'

const timeout = 240_000
t.setTimeout(timeout)
const { dir, sh, block } = docExamples(t, 'docs/guides/actors.md')

t.test('the forgotten promise is found, shrunk to one crash, and replayed', { timeout }, async (t) => {
  const { stdout } = await sh(block('Find and shrink a failure', 'sh', 1), 6)
  const shrunk = stdout.slice(stdout.lastIndexOf('\nInvariant ') + 1)
  t.same(shrunk.match(/Crash a\d|crash a\d|Drop|Duplicate|out of order/g).length, 1, shrunk)
  const replayed = await sh(/^ {2}Replay: +(.*)/m.exec(shrunk)[1], 6)
  t.equal(replayed.stdout, shrunk)
  t.match((await sh(block('Find and shrink a failure', 'sh'), 6)).stdout, excerpt(block('Find and shrink a failure', 'text')))
  t.match(readFileSync(join(dir, 'bug.html'), 'utf8'), 'apple')
})

t.test('exhaustive search reports its bound, and does not pass when it runs out of states', { timeout }, async (t) => {
  t.match((await sh(block('Search exhaustively', 'sh'))).stdout, /No failure in the first 5 steps of every run with up to 1 drop/)
  t.match((await sh('troupe study check paxos.mjs --strategy exhaustive --states 100', 7)).stdout, 'limit of states')
  t.match((await sh('troupe sim --scenario-file paxos.mjs --strategy exhaustive --states 100', 7)).stderr, 'limit of states')
})

t.test('the cache example is not linearizable', { timeout }, async (t) => {
  await sh('cp node_modules/troupe/docs/examples/actors/cache.mjs .')
  const [command] = /troupe sim .*/.exec(readFileSync(join(dir, 'cache.mjs'), 'utf8'))
  t.match((await sh(command, 6)).stdout, '{} returned 0, expected 1')
})

t.test("the reference's backup gets its value only if the primary repeats it", { timeout }, async (t) => {
  const { dir, sh, block } = docExamples(t, 'docs/reference/model-checker.md')
  await sh(block('Model checker', 'sh'))
  writeFileSync(join(dir, 'backup.mjs'), block('Model checker', 'js').replaceAll('every', 'after'))
  t.match((await sh(block('Model checker', 'sh'), 6)).stdout, '"copied" does not hold')
})

t.test('the fixed acceptor passes', { timeout }, async (t) => {
  const code = readFileSync(join(dir, 'paxos.mjs'), 'utf8')
  const [load, store] = block('Find and shrink a failure', 'js').split('\n')
  writeFileSync(join(dir, 'fixed.mjs'), code.replace(/let promised = .*/, load).replace(/const promise = .*/, store))
  t.match((await sh('troupe study check fixed.mjs')).stdout, /^Checked: .*agreement.*\nOutcome: passed \(No failure in 3001 runs/)
})
