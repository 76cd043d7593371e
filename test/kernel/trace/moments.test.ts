/** A violation appears in the trace at the time it happens, not only at the end, and recording does not change the run. */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { executeRun, type RunSpec } from '../../../src/cluster/sim/run.js'
import { epochMs } from '../../../src/cluster/sim/simulation.js'
import { keepTrace } from '../../../src/kernel/trace/recorder.js'
import { readRun } from '../../../src/kernel/trace/run.js'
import { firstSeed } from '../../support/seeds.js'

setMaxListeners(0)

async function recorded(spec: RunSpec) {
  const trace = keepTrace()
  const result = await executeRun(spec, { turn: nextTurn, trace })
  const run = readRun({ troupeTrace: 1, source: 'simulation', epochMs, seed: spec.seed }, trace.records)
  return { spec, result, records: run.records, violations: run.records.filter(({ kind }) => kind === 'violation') }
}

/** The first recorded run that fails with this message. A mutant can also fail a run in other ways, such as by a crash. */
const failingRun = (scenario: string, mutant: string, message: RegExp) =>
  firstSeed(
    `a run that fails with ${message}`,
    (seed) => recorded({ seed, scenario, mutants: [mutant] }),
    ({ result }) => result.outcome === 'failed' && !result.crashes && message.test(result.message),
  )

t.test("Raft's monitor marks the replica", { timeout: 600_000 }, async (t) => {
  const { spec, result, violations } = await failingRun('store', 'votes-twice', /^(VoteOnce|ElectionSafety)/)
  const [first] = violations
  t.match(first, { actor: /^store-\d$/, detail: /^(VoteOnce|ElectionSafety)/ })
  t.equal((await executeRun(spec, { turn: nextTurn })).hash, result.hash, 'recording does not change the run')
})

t.test('a watch violation is recorded while the watch runs', { timeout: 120_000 }, async (t) => {
  const { records, violations } = await failingRun('store', 'watch-splits-revisions', /^Watch/)
  const last = records.at(-1)?.at ?? 0
  const [first] = violations
  t.match(first?.detail, /^Watch/)
  t.ok((first?.at ?? last) < last - 500, `recorded at ${first?.at} of ${last} ms`)
  const hindsight = violations.filter(({ actor }) => actor === 'judge')
  t.ok(hindsight.length > 0, 'violations found at the end are recorded at the time they happened')
  for (const { at } of hindsight) if (at > last) t.fail(`${at} is after the end`)
  for (const [i, { at }] of records.entries()) if (i > 0 && at < (records[i - 1]?.at ?? 0)) t.fail(`record ${i} goes back in time`)
})

t.test('a Kubernetes invariant violation is recorded at the change that causes it', { timeout: 240_000 }, async (t) => {
  const { records, violations } = await failingRun('storm', 'rollout-unbounded', /DeploymentWithinBounds/)
  const last = records.at(-1)?.at ?? 0
  t.match(violations.at(-1), { actor: 'cluster' })
  t.ok(violations.length > 1)
  t.match(violations[0], { at: last, detail: new RegExp(`^DeploymentWithinBounds.* at ${Math.floor(last)}\\b`) }, 'and ends the run')
})
