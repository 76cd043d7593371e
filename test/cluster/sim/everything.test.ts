/**
 * Checks that the scenario `everything` passes, replays and shrinks. mutants.test.ts shows that its checks find bugs. A seed's "shape" is
 * the topology, features and faults that the seed selects. SEED sets the first seed, and SEEDS sets the number of seeds.
 */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { executeRun } from '../../../src/cluster/sim/run.js'
import { shapeOf } from '../../../src/cluster/sim/scenarios/everything/shape.js'
import { slices } from '../../../src/cluster/sim/scenarios/everything/slices.js'
import { parsePlan } from '../../../src/faults/plan/parse-plan.js'
import { minimize } from '../../../src/finders/minimize.js'
import { createTraceRecorder } from '../../../src/kernel/trace/recorder.js'

const timeout = 900_000
setMaxListeners(0)
t.setTimeout(timeout)
const run = (spec) => executeRun({ scenario: 'everything', ...spec }, { turn: nextTurn })
const seeds = Array.from({ length: 1_000 }, (_, i) => String(Number(process.env['SEED'] ?? 1) + i))
const seedWith = (has) => seeds.find((seed) => has(shapeOf(seed)))
const isStoreOnly = ({ kind }) => kind === 'store'

t.test('every shape of run passes', { timeout }, async (t) => {
  const chosen = new Set([
    ...seeds.slice(0, Number(process.env['SEEDS'] ?? 12)),
    ...['reset', 'restore'].map((rewind) => seedWith((shape) => shape.rewind === rewind)),
    ...['raft', 'operator', 'lost-disk'].map((membership) => seedWith((shape) => shape.membership === membership)),
    seedWith((shape) => shape.types.includes('disk-lost-fsync') && !isStoreOnly(shape)),
    ...slices.map((slice) => seedWith((shape) => shape.slice === slice)),
  ])
  for (const seed of chosen) {
    const { outcome, message, checked, judged } = await run({ seed })
    const { kind, slice } = shapeOf(seed)
    t.strictSame([outcome, message, judged > 0], ['passed', '', kind !== 'slice'], `seed ${seed}`)
    if (kind === 'store') continue
    for (const line of [/Kubernetes invariants/, /watch events/]) t.match(checked.join(), line)
    if (slice?.contests.length !== 0) t.match(checked.join(), /competing clients/)
  }
})

t.test('a run is the same whether or not its messages are encoded', { timeout }, async (t) => {
  const passing = (has) => seedWith((shape) => shape.settings.wire.maySkipEncoding && has(shape))
  const kinds = ['store', 'cluster'].map((kind) => passing((shape) => shape.kind === kind))
  for (const seed of new Set([...kinds, ...slices.map((slice) => passing((shape) => shape.slice === slice))])) {
    // A trace makes the run encode every message.
    const trace = createTraceRecorder(() => {})
    t.strictSame(await executeRun({ scenario: 'everything', seed }, { turn: nextTurn, trace }), await run({ seed }), `seed ${seed}`)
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
