/** Runs the model checking guide as typed. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { docExamples } from '../support/doc-examples.js'

const timeout = 240_000
t.setTimeout(timeout)
const { dir, sh, block } = docExamples(t, 'docs/guides/model-checking.md')

t.test('the forgotten promise is found, shrunk to one crash, and replayed', { timeout }, async (t) => {
  const { stdout } = await sh(block('Find and shrink a failure', 'sh'), 1)
  const shrunk = stdout.slice(stdout.lastIndexOf('\nseed ') + 1)
  t.same(shrunk.match(/Crash a\d|crash a\d|Drop|Duplicate|out of order/g).length, 1, shrunk)
  const replayed = await sh(/^replay: (.*)/m.exec(shrunk)[1], 1)
  t.equal(replayed.stdout, shrunk)
  await sh('troupe study check paxos.mjs --trace bug.html', 1)
  t.match(readFileSync(join(dir, 'bug.html'), 'utf8'), 'apple')
})

t.test('exhaustive search reports its bound, and does not pass when it runs out of states', { timeout }, async (t) => {
  t.match((await sh(block('Search exhaustively', 'sh'))).stderr, /No failure in the first 5 steps of every run with up to 1 drop/)
  t.match((await sh('troupe sim --scenario-file paxos.mjs --strategy exhaustive --states 100', 7)).stderr, 'limit of states')
  t.match((await sh(block('Check linearizability', 'sh'), 1)).stdout, '{} returned 0, expected 1')
})

t.test('the fixed acceptor passes', { timeout }, async (t) => {
  const code = readFileSync(join(dir, 'paxos.mjs'), 'utf8')
  const stored = code.replace('let promised = 0', "let promised = storage.get('promised') ?? 0")
  writeFileSync(join(dir, 'fixed.mjs'), stored.replace('=> (promised = ballot)', "=> storage.set('promised', (promised = ballot))"))
  t.match((await sh('troupe study check fixed.mjs')).stdout, /^passed: No failure in 3001 runs/)
})
