/**
 * Measures the time from saving a source file to the result of `npm test -- NAME`, in a copy of the checkout. It alternates with a copy of
 * the checkout in TROUPE_BENCH_BASELINE, which main.ts sets from `--baseline`. It needs Linux.
 */
import { execFileSync } from 'node:child_process'
import { appendFileSync, cpSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { reportBesideBaseline } from './report.js'

const bench = 'edit-loop'
const samples = 3
const edits = {
  'store/raft/core': 'src/store/raft/log.ts',
  'kubernetes/controllers/garbage': 'src/kubernetes/controllers/garbage-collector/controller.ts',
}

const dir = mkdtempSync(join(tmpdir(), 'edit-loop-'))
const [usageLog, usageHook] = [join(dir, 'usage.log'), join(dir, 'usage.cjs')]

/**
 * A script with which each Node process logs its CPU time in ms, and that of its esbuild child. No process waits for that child, so `time`
 * would leave it out.
 */
const hook = `const fs = require('node:fs')
process.on('exit', () => {
  const { user, system } = process.cpuUsage()
  const children = fs.readFileSync('/proc/self/task/' + process.pid + '/children', 'utf8').match(/\\d+/g) ?? []
  const ticks = children.flatMap((pid) => fs.readFileSync('/proc/' + pid + '/stat', 'utf8').split(') ').at(-1).split(' ').slice(11, 13))
  fs.appendFileSync(${JSON.stringify(usageLog)}, [(user + system) / 1000, ...ticks.map((count) => count * 10)].join(' ') + ' ')
})`

function copyOf(checkout: string, side: number): string {
  const copy = join(dir, String(side))
  for (const part of ['src', 'actors', 'test', 'docs/study', 'build.mjs', 'package.json', 'package-lock.json', 'tsconfig.json'])
    cpSync(join(checkout, part), join(copy, part), { recursive: true })
  symlinkSync(realpathSync('node_modules'), join(copy, 'node_modules'))
  return copy
}

function editAndTest(cwd: string, test: string) {
  appendFileSync(join(cwd, edits[test]), '// An edit.\n')
  writeFileSync(usageLog, '')
  const began = performance.now()
  execFileSync('npm', ['test', '--', test], { cwd, stdio: 'pipe', env: { ...process.env, NODE_OPTIONS: `--require "${usageHook}"` } })
  const time = performance.now() - began
  const usages = readFileSync(usageLog, 'utf8').split(' ').map(Number)
  return { time, CPU: usages.reduce((sum, ms) => sum + ms) }
}

try {
  writeFileSync(usageHook, hook)
  const copies = ['.', process.env['TROUPE_BENCH_BASELINE']].filter(Boolean).map(copyOf)
  for (const copy of copies) editAndTest(copy, 'store/raft/core')
  const report = (what: string, runs) => {
    for (const figure of ['time', 'CPU'])
      reportBesideBaseline(
        { bench, what: `${what}: ${figure}`, unit: 'ms' },
        runs.map((side) => side.map((run) => run[figure])),
      )
  }
  for (const test of Object.keys(edits)) {
    const runs = [[], []]
    for (let i = 0; i < samples; i++) for (const [side, copy] of copies.entries()) runs[side].push(editAndTest(copy, test))
    report(test, runs)
  }
  execFileSync(process.execPath, ['build.mjs'], { cwd: copies[0], stdio: 'pipe' })
  report('store/raft/core, first after a full build', [[editAndTest(copies[0], 'store/raft/core')], []])
} finally {
  rmSync(dir, { recursive: true, force: true })
}
