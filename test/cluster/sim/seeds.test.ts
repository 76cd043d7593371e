import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { createJobPool } from '../../../src/base/platform/job-pool.js'
import { executeRun } from '../../../src/cluster/sim/run.js'
import type { SimulationResult } from '../../../src/cluster/sim/simulation.js'
import { jobsEntry } from '../../../src/cluster/threads/topology/entries.js'

const first = Number(process.env['SEED'] ?? 1)
const count = Number(process.env['SEEDS'] ?? 5)

t.test('a cluster survives the crash of its leader, its API server and a kubelet', { timeout: 900_000 }, async (t) => {
  const pool = createJobPool({ entry: jobsEntry, threadsMax: 1, queueMax: count + 10 })
  const run = (seed: number) => pool.run<SimulationResult>('simulate', { seed: String(seed) })
  const seeds = Array.from({ length: count }, (_, i) => first + i)
  const results = await Promise.all(seeds.map(run))
  const failed = results.filter(({ outcome }) => outcome === 'failed')
  t.same(
    failed.map(({ seed, message }) => `${message}; replay: npm run sim -- --seed ${seed}`),
    [],
  )
  t.equal(new Set(results.map(({ hash }) => hash)).size, count, 'every seed gives a different run')

  const again = await Promise.all(seeds.slice(0, 2).map(run))
  t.same(
    again.map(({ hash }) => hash),
    results.slice(0, 2).map(({ hash }) => hash),
    'the same seed gives the same run',
  )
  await pool.close()
})

t.test('the crashes of a replica whose disk was broken on purpose are expected', async (t) => {
  for (let seed = 7_310_410; seed < 7_310_510; seed++) {
    const { outcome, crashes } = await executeRun({ seed: String(seed) }, { turn: nextTurn })
    if (crashes) return t.same([outcome, crashes.filter(({ expected }) => !expected)], ['passed', []])
  }
  t.fail('no seed broke a disk')
})

t.test('runs start in submission order, even with an abort signal', async (t) => {
  const pool = createJobPool({ entry: jobsEntry, threadsMax: 1 })
  const { signal } = new AbortController()
  const ended: number[] = []
  const seeds = Array.from({ length: 8 }, (_, i) => i)
  await Promise.all(
    seeds.map((seed) => pool.run('simulate', { seed: String(seed), scenario: 'election' }, signal).then(() => ended.push(seed))),
  )
  await pool.close()
  t.same(ended, seeds)
})
