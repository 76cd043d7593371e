/** The default search finds textbook bugs without a tuned scenario, and passes their fixes. */
import t from 'tap'
import { check } from '../../src/entry/actors.js'
import { protocols } from './textbook/protocols.js'
import { raft } from './textbook/raft.js'

const timeout = 300_000
t.setTimeout(timeout)
const systems = { ...protocols, 'Raft compares only log lengths': raft }

for (const [name, systemWith] of Object.entries(systems))
  t.test(name, { timeout }, async (t) => {
    const { outcome, summary, runs, counterexample } = await check(systemWith(true))
    t.equal(outcome, 'failed', summary)
    t.not(counterexample.verdict.property, 'crash', counterexample.verdict.message)
    const fixed = await check(systemWith(false), { seeds: Math.max(runs, 100) })
    t.equal(fixed.outcome, 'passed', fixed.counterexample?.verdict.message ?? fixed.summary)
  })
