/** A correct operator gets no finding from any fault, alone or combined. TROUPE_HUNT_RUNS=20 repeats the hunts. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { huntFaults } from '../../../src/finders/hunt/types.js'
import { hunt, textReport } from '../../../src/library/hunt.js'
import { app, base, createApp, needsPython, repaint } from './fixtures.js'

const runs = Number(process.env.TROUPE_HUNT_RUNS ?? 1)
t.setTimeout(runs * 1_200_000)
const workload = [createApp({ replicas: 1 }), { wait: 'widget/demo', for: 'Ready' }, repaint]
/** These need replicas, a deletion or an outside service. */
const unused = ['deposed-leader', 'hand-over', 'slow-response', 'late-collection', 'stale-read']
/** app-bugs.test.ts replays such points, so a search must offer them. */
const revealingPoints = [
  /The cache of pods lags from "create pods/,
  /Error \d+ on "update widgets.example.com\/status/,
  /Error 429 on/,
  /Error \d+ on "get secrets/,
  /Delete Secret default\/demo/,
  /Change 2 arrives before/,
  /pending until/,
]

for (let run = 1; run <= runs; run++) {
  t.test(`every point passes (run ${run})`, { ...needsPython }, async (t) => {
    const dir = t.testdir()
    for (const job of ['1', '2']) mkdirSync(join(dir, job))
    const cloud = join(dir, '{job}')
    const command = ['env', `CLOUD=${cloud}`, ...app()]
    const result = await hunt({ ...base, command, workload, jobs: 2, check: ['ls', cloud], reset: ['sh', '-c', 'rm -f "$0"/*', cloud] })
    t.equal(result.outcome, 'passed', textReport(result))
    t.same(new Set(result.points.map(({ fault }) => fault)), new Set(huntFaults.filter((fault) => !unused.includes(fault))))
    for (const point of revealingPoints) t.match(result.points.map(({ description }) => description).join('\n'), point)
    const isAtStart = result.points.map(({ description }) => description.includes('(at start'))
    t.same([isAtStart, isAtStart.at(-1)], [isAtStart.toSorted(), true], "the points of the operator's start come last")
  })

  t.test(`random runs pass (seed ${run})`, { ...needsPython }, async (t) => {
    const result = await hunt({ ...base, command: app(), workload, jobs: 2, random: 10, seed: run })
    t.same([result.outcome, result.points.length], ['passed', 10], textReport(result))
  })
}

t.test('the repair of drift may leave the time of its update', { ...needsPython }, async (t) => {
  const plan = { kind: 'HuntPlan', point: { fault: 'drift', change: 1, object: 'ConfigMap default/demo', field: 'data.color' } }
  const result = await hunt({ ...base, command: app(), env: { STAMPS_UPDATES: '1' }, workload: [createApp()], plan })
  t.equal(result.outcome, 'passed', textReport(result))
})
