/**
 * The scenario `contention` must find each planted bug (mutant) in the handling of concurrent requests, and pass without a planted bug. A
 * contest is one of its workloads, in which several clients compete for the same objects.
 */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { executeRun } from '../../../src/cluster/sim/run.js'
import { allContests } from '../../../src/faults/contention/contention.js'

const timeout = 900_000
setMaxListeners(0)
t.setTimeout(timeout)
const run = (seed, ...mutants) => executeRun({ scenario: 'contention', seed: String(seed), mutants }, { turn: nextTurn })

t.test('without a planted bug, the seeds pass, run every contest, and replay exactly', { timeout }, async (t) => {
  const open = new Set(allContests.map(({ name }) => `contention for ${name}`))
  for (let seed = 1; seed <= 40 && open.size > 0; seed++) {
    const { message, checked } = await run(seed)
    t.equal(message, '', `seed ${seed}`)
    for (const line of checked) open.delete(line)
  }
  t.strictSame([...open], [])
  t.equal((await run(2)).hash, (await run(2)).hash)
})

for (const mutant of [
  'write-known-by-content',
  'unknown-write-repeated',
  'quota-charge-unguarded',
  'allocation-unguarded',
  'later-page-is-newest',
])
  t.test(mutant, { timeout }, async (t) => {
    let message = ''
    for (let seed = 1; seed <= 40 && message === ''; seed++) message = (await run(seed, mutant)).message
    t.match(message, /^(Linearizable|ObjectVersionsRise|Watch\w+):/)
    t.comment(message.split('\n')[0])
  })
