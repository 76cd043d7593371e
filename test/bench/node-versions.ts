/** Runs the `one-test` benchmark alternately on this Node and on each `--node FILE`. An empty cache folder simulates a new installation. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { median, report, reportRatio } from './report.js'

const bench = 'node-versions'
const startsPerInstallation = [2, 2, 2, 2, 12]
const phases = { 'first start': [1, 1], 'second start': [2, 2], 'later starts': [3, 12] }
const units = { time: 'ms', CPU: 'ms', 'peak memory': 'MiB' }
const args = [fileURLToPath(new URL('./one-test.js', import.meta.url)), new URL('../../src/library/index.js', import.meta.url).href]
const label = "process.version + (process.config.variables.node_use_node_code_cache ? '' : ' without its built-in code cache')"

const sides = [...JSON.parse(process.env['TROUPE_BENCH_NODES'] ?? '[]'), process.execPath].map((node) => ({
  node,
  name: execFileSync(node, ['-p', label], { encoding: 'utf8' }).trim(),
  runs: [],
}))

for (const starts of startsPerInstallation) {
  const cache = mkdtempSync(join(tmpdir(), 'troupe-bench-'))
  const options = { encoding: 'utf8', timeout: 60_000, env: { ...process.env, XDG_CACHE_HOME: cache } }
  try {
    for (let start = 1; start <= starts; start++)
      for (const { node, runs } of sides) runs.push({ ...JSON.parse(execFileSync(node, args, options)), number: start })
  } finally {
    rmSync(cache, { recursive: true })
  }
}

for (const [phase, [from, to]] of Object.entries(phases))
  for (const [figure, unit] of Object.entries(units)) {
    const samplesOf = ({ runs }) => runs.filter(({ number }) => number >= from && number <= to).map((run) => run[figure])
    for (const side of sides) {
      const what = `${phase}: ${figure} on ${side.name}`
      report({ bench, what, unit }, samplesOf(side))
      if (side !== sides[0]) reportRatio(bench, `${what} / on ${sides[0].name}`, median(samplesOf(side)) / median(samplesOf(sides[0])))
    }
  }
