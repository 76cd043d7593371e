/**
 * The model checker: exhaustive searches of the Paxos of docs/guides/actors.md, and the default check of three heartbeat protocols. Each
 * runs in its own process, with `--baseline DIR` also on that build. If cargo is installed, the Paxos also runs on Stateright.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { entryIn } from './checkout.js'
import { type Figure, report, reportRatio } from './report.js'

const bench = 'model'
const root = fileURLToPath(new URL('../../../', import.meta.url))
const entryOf = (build: string): string => entryIn(build, './actors').href

const complete = { system: { faults: {}, completeState: true }, options: { states: 1e6 } }
const searches = {
  'the first 200,000 states': {},
  'depth 6': { options: { depth: 6, states: 1e6 } },
  'no faults': complete,
  'no faults, unreduced': { ...complete, reductions: {} },
  'the first 200,000 states, only sleep sets': { reductions: { sleepSets: true } },
}
type Search = keyof typeof searches

async function searchPaxos(build: string, name: string) {
  const guide = readFileSync(join(root, 'docs/guides/actors.md'), 'utf8')
  const code = /```js\n\/\/ paxos\.mjs\n([\s\S]*?)```/.exec(guide)[1].replace('troupe/actors', entryOf(build))
  const { default: paxos } = await import(`data:text/javascript,${encodeURIComponent(code)}`)
  const { system, options, reductions } = searches[name]
  const { check } = await import(entryOf(build))
  const { exhaustModel } = await import('../../src/study/user-actors/model/check.js')
  const { modelScope } = await import('../../src/study/user-actors/drivers/model-scope.js')
  const { nextTurn } = await import('../../src/base/platform/event-loop.js')
  const [before, startedAt] = [process.cpuUsage(), performance.now()]
  const { covered } = await (reductions
    ? exhaustModel({ ...paxos, ...system }, { ...options, reductions, seed: '1', turn: nextTurn, rejectionScope: modelScope })
    : check({ ...paxos, ...system }, { ...options, exhaustive: true }))
  const used = process.cpuUsage(before)
  return { ...covered, cpuMs: (used.user + used.system) / 1000, ms: performance.now() - startedAt }
}

const jsonOf = (program: string, args: string[]) => JSON.parse(execFileSync(program, args, { encoding: 'utf8' }))
const search = (build: string, name: Search) => jsonOf(process.execPath, [fileURLToPath(import.meta.url), build, name])

function compare(what: string, unit: Figure['unit'], [ours, theirs]: number[], other = 'baseline'): void {
  report({ bench, what, unit }, [ours])
  if (theirs === undefined) return
  report({ bench, what: `${what} (${other})`, unit }, [theirs])
  reportRatio(bench, `${what} / ${other}`, ours / theirs)
}

function compareSearches(builds: readonly string[]): void {
  const rateOf = ({ states, cpuMs }): number => states / (cpuMs / 1000)
  const rates = builds.map((build) => rateOf(search(build, 'the first 200,000 states')))
  compare('Paxos, states per CPU-second', '1/s', rates)
  compare('Paxos, states per CPU-second with only sleep sets', '1/s', [
    rateOf(search(root, 'the first 200,000 states, only sleep sets')),
    rates[1],
  ])
  const bounded = builds.map((build) => search(build, 'depth 6'))
  compare(
    'Paxos to depth 6, CPU time',
    'ms',
    bounded.map(({ cpuMs }) => cpuMs),
  )
  if (bounded[1])
    reportRatio(bench, `Paxos to depth 6, ${bounded[0].states} states / ${bounded[1].states}`, bounded[0].states / bounded[1].states)
}

function compareWithStateright(dir: string): void {
  if (spawnSync('cargo', ['--version']).error) return void process.stderr.write('Skipped Stateright: install cargo\n')
  cpSync(join(root, 'test/bench/stateright'), dir, { recursive: true })
  const theirs = jsonOf('cargo', ['run', '--quiet', '--release', '--manifest-path', join(dir, 'Cargo.toml')])
  const [reduced, plain] = [search(root, 'no faults'), search(root, 'no faults, unreduced')]
  // Troupe has one more step in each run, which ends the faults.
  if (plain.states - plain.runs !== theirs.states) throw new Error(`The models differ: ${JSON.stringify({ plain, theirs })}`)
  compare(`Paxos without faults, ${reduced.states} states for ${theirs.states}`, 'ms', [reduced.ms, theirs.ms], 'Stateright')
  compare('Paxos without faults, unreduced', 'ms', [plain.ms, theirs.ms], 'Stateright')
}

function studyCheck(build: string, protocol: string, dir: string) {
  const [file, usage] = [join(dir, 'system.mjs'), join(dir, 'usage.cjs')]
  const code = readFileSync(new URL('../study/user-actors/textbook/heartbeats.js', import.meta.url), 'utf8')
  writeFileSync(file, `${code.replace('../../../src/library/actors.js', entryOf(build))}\nexport default heartbeats['${protocol}'](false)`)
  writeFileSync(usage, "process.on('exit', () => console.log(process.cpuUsage().user + process.cpuUsage().system))")
  const args = ['--require', usage, join(build, 'dist/src/cli/main.js'), 'study', 'check', file]
  const [summary, microseconds] = execFileSync(process.execPath, args, { encoding: 'utf8', stdio: 'pipe' }).split('\n')
  return { summary, cpuMs: Number(microseconds) / 1000 }
}

async function main(builds: readonly string[]): Promise<void> {
  const { heartbeats } = await import('../study/user-actors/textbook/heartbeats.js')
  const dir = mkdtempSync(join(tmpdir(), 'troupe-bench-'))
  try {
    compareSearches(builds)
    for (const protocol of Object.keys(heartbeats)) {
      const checks = builds.map((build) => studyCheck(build, protocol, dir))
      for (const { summary } of checks) process.stderr.write(`${protocol}: ${summary}\n`)
      compare(
        `${protocol}, CPU time of the default check`,
        'ms',
        checks.map(({ cpuMs }) => cpuMs),
      )
    }
    compareWithStateright(dir)
  } finally {
    rmSync(dir, { recursive: true })
  }
}

const [build, name] = process.argv.slice(2)
if (build) process.stdout.write(JSON.stringify(await searchPaxos(build, name)))
else await main([root, process.env['TROUPE_BENCH_BASELINE']].filter(Boolean))
