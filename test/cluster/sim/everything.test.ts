/**
 * Checks that the scenario `everything` passes, replays and shrinks. mutants.test.ts shows that its checks find bugs. A seed's "shape" is
 * the topology, features and faults that the seed selects. SEED sets the first seed, and SEEDS sets the number of seeds.
 */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { minimize } from '../../../src/cluster/sim/minimize.js'
import { executeRun } from '../../../src/cluster/sim/run.js'
import { shapeOf } from '../../../src/cluster/sim/scenarios/everything/shape.js'
import { parsePlan } from '../../../src/faults/plan/parse-plan.js'

const timeout = 900_000
setMaxListeners(0)
t.setTimeout(timeout)
const run = (spec) => executeRun({ scenario: 'everything', ...spec }, { turn: nextTurn })
const seeds = Array.from({ length: 1_000 }, (_, i) => String(Number(process.env['SEED'] ?? 1) + i))
const seedWith = (has) => seeds.find((seed) => has(shapeOf(seed)))
const isStoreOnly = ({ settings }) => settings.topology === 'store'

t.test('every shape of run passes', { timeout }, async (t) => {
  const chosen = new Set([
    ...seeds.slice(0, Number(process.env['SEEDS'] ?? 12)),
    ...['reset', 'restore'].map((rewind) => seedWith((shape) => shape.rewind === rewind)),
    ...['raft', 'operator', 'lost-disk'].map((membership) => seedWith((shape) => shape.membership === membership)),
    seedWith((shape) => shape.types.includes('disk-lost-fsync') && !isStoreOnly(shape)),
    // With this seed, a replica that has lost its log has not yet rejoined the Raft configuration when the faults end.
    '1401791',
  ])
  for (const seed of chosen) {
    const { outcome, message, checked, judged } = await run({ seed })
    t.strictSame([outcome, message, judged > 0], ['passed', '', true], `seed ${seed}`)
    if (!isStoreOnly(shapeOf(seed)))
      for (const line of [/competing clients/, /Kubernetes invariants/, /watch events/]) t.match(checked.join(), line)
  }
})

t.test('a seed gives the same run when it is given the fault plan that it generated', { timeout }, async (t) => {
  for (const seed of [seedWith(isStoreOnly), seedWith(({ rewind }) => rewind === 'reset')]) {
    const { hash, plan } = await run({ seed })
    t.equal((await run({ seed, plan })).hash, hash)
  }
})

t.test("a plan without steps turns off the scenario's own faults, and skip leaves out single ones", { timeout }, async (t) => {
  const seed = seedWith((shape) => isStoreOnly(shape) && shape.membership === 'lost-disk')
  const full = await run({ seed })
  t.match(full.injected.join(), 'loss of the disk')
  const number = full.injected.findIndex((one) => one.includes('loss of the disk')) + 1
  t.not((await run({ seed, skip: [number] })).hash, full.hash)
  const calm = await run({ seed, plan: parsePlan({ name: 'none', duration: '1s' }) })
  t.strictSame([calm.message, calm.injected], ['', undefined])
})

t.test('a failure is shrunk to fewer faults', { timeout }, async (t) => {
  for (const seed of seeds.filter((one) => isStoreOnly(shapeOf(one)))) {
    const spec = { seed, scenario: 'everything', mutants: ['hard-state-forgotten'] }
    const failed = await run(spec)
    if (failed.outcome !== 'failed' || failed.plan.steps.length < 3) continue
    const { result } = await minimize(spec, failed, run, 15)
    t.equal(result.symptom, failed.symptom)
    return t.ok(result.plan.steps.length < failed.plan.steps.length)
  }
  t.fail('no seed found the bug')
})
