/**
 * What each further test file costs under a runner's default isolation, over a file without Troupe. Each file has one test, which creates
 * an object in a cluster with one `sim` node. One worker runs them, and a sample is the time from one file's test to the next one's.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { createRunnerProject, runners } from '../support/runner-project.js'
import { median, report, reportRatio } from './report.js'

const bench = 'test-files'
const mark = "process.getBuiltinModule('fs').appendFileSync('../times', Date.now() + ' ')"
const withCluster = `const cluster = useCluster({ nodes: 1, runtime: 'sim' })
  test('t', async () => { await cluster.client.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'c' } }); ${mark} })`

function intervals({ head, extension, command }, body: string, files: number, pool: boolean): number[] {
  const { home, dir, env, write } = createRunnerProject()
  try {
    for (let i = 0; i < files; i++) write(`${i}.test.${extension}`, `${head}\n${body}`)
    execFileSync(process.execPath, command({ pool, workers: 1 }), { cwd: dir, env })
    const times = readFileSync(join(home, 'times'), 'utf8').trim().split(' ').map(Number)
    return times.slice(1).map((time, i) => time - times[i])
  } finally {
    rmSync(home, { recursive: true, force: true })
  }
}

for (const name of ['node:test', 'Vitest']) {
  const runner = runners[name]
  const empty = median(intervals(runner, `test('t', () => ${mark})`, 21, false))
  const cost = (files: number, pool: boolean) => intervals(runner, `${runner.troupe}\n${withCluster}`, files, pool).map((ms) => ms - empty)
  const [own, pooled] = [cost(6, false), cost(21, true)]
  report({ bench, what: `${name}: each further file, with its own cluster`, unit: 'ms' }, own)
  report({ bench, what: `${name}: each further file, with troupe/pool`, unit: 'ms' }, pooled)
  reportRatio(bench, `${name}: with the pool / with its own cluster`, median(pooled) / median(own))
}
