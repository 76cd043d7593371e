/**
 * The built-in scenarios pass under random faults and the portfolio of strategies. With a planted bug they fail, and the failure can be
 * replayed and shrunk. SEED and SEEDS select other seeds.
 */

import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { createJobPool, type JobPool } from '../../../src/base/platform/job-pool.js'
import { executeRun, type RunResult, type RunSpec } from '../../../src/cluster/sim/run.js'
import { jobsEntry } from '../../../src/cluster/threads/topology/entries.js'
import { minimize } from '../../../src/finders/minimize.js'

const first = Number(process.env['SEED'] ?? 1)
const count = Number(process.env['SEEDS'] ?? 6)
setMaxListeners(0)

const run = (spec: RunSpec) => executeRun(spec, { turn: nextTurn })
const specs = (scenario: string, seeds: number): RunSpec[] =>
  Array.from({ length: seeds }, (_, i) => ({ seed: String(first + i), scenario, strategy: 'portfolio' }))

let pool: JobPool
t.before(() => {
  pool = createJobPool({ entry: jobsEntry, threadsMax: 1 })
})
t.teardown(() => pool.close())

for (const [scenario, share] of [
  ['store', 1],
  ['storm', 0.5],
] as const)
  t.test(`${scenario}: all invariants hold`, { timeout: 300_000 }, async (t) => {
    const all = specs(scenario, Math.ceil(count * share))
    const results = await Promise.all(all.map((spec) => pool.run<RunResult>('simulate', spec)))
    t.same(
      results
        .filter(({ outcome }) => outcome === 'failed')
        .map(({ seed, message }) => `${message}; replay: npm run sim -- --seed ${seed} --scenario ${scenario} --strategy portfolio`),
      [],
    )
    const judged = results.reduce((sum, one) => sum + (one.judged ?? 0), 0)
    t.equal(judged > 0, scenario === 'store', `${judged} client operations were checked`)
    const [again] = await Promise.all(all.slice(0, 1).map(run))
    t.equal(again?.hash, results[0]?.hash, 'the same spec gives the same run')
  })

t.test('a member that votes twice is detected, and the run is shrunk', { timeout: 300_000 }, async (t) => {
  const mutants = ['votes-twice']
  let found: { spec: RunSpec; result: RunResult } | undefined
  for (const spec of specs('store', 60).slice(10)) {
    const result = await run({ ...spec, mutants })
    // If the second vote is a candidate's, Raft's own assertion crashes the member before an invariant can see the vote.
    if (result.outcome === 'failed' && !result.crashes) {
      found = { spec: { ...spec, mutants }, result }
      break
    }
  }
  if (!found) throw new Error('no seed found it')
  t.match(found.result.message, /ElectionSafety|StateMachineSafety|VoteOnce/, `seed ${found.spec.seed}`)
  t.equal((await run(found.spec)).hash, found.result.hash, 'the replay fails in the same way')
  const { spec, result } = await minimize(found.spec, found.result, run, 12)
  t.equal(result.outcome, 'failed')
  t.ok((result.plan?.steps.length ?? 0) <= (found.result.plan?.steps.length ?? 0), `${result.plan?.steps.length} steps are left`)
  t.equal((await run(spec)).hash, result.hash, 'the shrunk run replays too')
  const sound = await run({ ...found.spec, mutants: [] })
  t.equal(sound.outcome, 'passed', 'without the bug the same seed passes')
})

t.test('an unknown mutant, scenario or strategy is rejected', async (t) => {
  for (const spec of [{ mutants: ['votes-thrice'] }, { scenario: 'calm' }, { strategy: 'fast' }])
    await t.rejects(run({ seed: '1', ...spec }), { code: 'InvalidOption' })
})
