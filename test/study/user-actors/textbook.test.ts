/** The default search finds textbook bugs without a tuned scenario, and passes their fixes. */

import t from 'tap'
import { check, simulate } from '../../../src/library/actors.js'
import { explanationLines } from '../../../src/study/user-actors/model/explain/lines.js'
import { heartbeats } from './textbook/heartbeats.js'
import { longFailures } from './textbook/long-failures.js'
import { protocols } from './textbook/protocols.js'
import { raft } from './textbook/raft.js'

const timeout = 300_000
t.setTimeout(timeout)
const systems = { ...protocols, ...heartbeats, ...longFailures, 'Raft compares only log lengths': raft }

for (const [name, systemWith] of Object.entries(systems))
  t.test(name, { timeout }, async (t) => {
    const { outcome, summary, runs, counterexample } = await check(systemWith(true))
    t.equal(outcome, 'failed', summary)
    t.not(counterexample.verdict.property, 'crash', counterexample.verdict.message)
    t.ok(explanationLines(counterexample.explanation).length < 55, 'the counterexample fits on a screen')
    const fixed = await check(systemWith(false), { seeds: Math.max(runs, 100) })
    t.equal(fixed.outcome, 'passed', fixed.counterexample?.verdict.message ?? fixed.summary)
  })

t.test('chained outages find a bug that needs two leader changes in many runs', { timeout }, async (t) => {
  const system = { ...raft(true), faults: { partitions: 2 } }
  let failures = 0
  for (let seed = 1; seed <= 100; seed++) failures += Number((await simulate(system, { seed })).outcome === 'failed')
  t.ok(failures >= 8, `${failures} of 100 runs`)
})
