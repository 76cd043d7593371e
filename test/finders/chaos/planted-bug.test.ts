/** `troupe chaos search` and searchChaos() with a bug that only their simulated runs have. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { searchChaos } from '../../../src/library/index.js'
import './planted-bug.js'
import { startTroupe, troupe } from '../../support/troupe.js'

const timeout = 300_000
t.setTimeout(3 * timeout)
const dir = t.testdir({ 'exits.mjs': 'process.exit(0)' })
const file = (name) => join(dir, name)
const read = (name) => readFileSync(file(name), 'utf8')
const planted = (fields) => ({ NODE_OPTIONS: `--import=${import.meta.resolve('./planted-bug.js')}`, PLANTED: JSON.stringify(fields) })
const mutant = 'event-version-one'
const search = ['chaos', 'search', '--nodes', '1', '--save-plan', file('plan.json')]

t.test('a simulated failure fails the command, its reports and a merge, and its commands replay it', { timeout }, async (t) => {
  const outputs = ['--json', '--junit', file('junit.xml'), '--report', file('report.html')]
  const flags = ['--seed', '1', '--shard', '1/1', '--jobs', '2', '--shrink-runs', '3', ...outputs]
  const { code, stdout, stderr } = await troupe([...search, ...flags], planted({ mutants: [mutant] }))
  t.equal(code, 6, stderr)
  const { outcome, search: found, shrunk } = JSON.parse(stdout)
  const [failure] = found.simulation.others
  t.strictSame([outcome, found.outcome, found.tries], ['failed', 'failed', []])
  t.match(found.notChecked.join(), "your cluster's options in the simulated runs")
  t.match(read('junit.xml'), 'failures="1"')
  for (const name of ['junit.xml', 'report.html']) t.match(read(name), failure.replay, name)
  t.strictSame(JSON.parse(read('plan.json')), failure.plan)
  t.ok(JSON.parse(read('plan.shrunk.json')).steps.length <= failure.plan.steps.length)
  t.equal(shrunk.runs, 3)

  const replay = (command, ...more) => troupe([...command.replaceAll(/['"]/g, '').split(' ').slice(1), ...more], {})
  const replayed = await replay(failure.replay, '--mutant', mutant)
  for (const line of failure.message.split('\n')) t.match(replayed, { code: 6, stdout: line })
  t.match(await replay(shrunk.replay, '--mutant', mutant), { code: 6, stdout: shrunk.symptom })
  t.match(await replay(failure.replay), { code: 0 }, 'the run passes without the bug')

  writeFileSync(file('shard.json'), stdout)
  t.match(await troupe(['merge', file('shard.json'), '--out', file('all')], {}), { code: 6, stdout: failure.replay })
  t.equal(read('all/finding-1.json'), read('plan.shrunk.json'))
})

t.test('a simulated run whose thread exits is no pass, and an interruption ends the search', { timeout }, async (t) => {
  const flags = ['--resume', file('search.json'), '--allow-partial', '--jobs', '1', '--json']
  const running = startTroupe([...search, ...flags], planted({ scenarioFile: file('exits.mjs') }))
  // The second line of progress comes after the first runs.
  const interrupt = () => {
    if (running.stderr().split('Simulator:').length < 3) return
    running.child.stderr.off('data', interrupt)
    running.child.kill('SIGINT')
  }
  running.child.stderr.on('data', interrupt)
  const { code, stdout } = await running.exited
  t.equal(code, 7)
  const { reasons, simulation } = JSON.parse(stdout).search
  t.match(reasons, ['the search was interrupted', /ended without a result.*Replay it with: troupe sim/])
  t.strictSame(JSON.parse(read('search.json')).simulation, simulation)
})

t.test('the library resolves with a simulated failure, and shrinks it', { timeout }, async (t) => {
  process.env.PLANTED = planted({ mutants: [mutant] }).PLANTED
  const { outcome, simulation, shrunk } = await searchChaos({ seed: '1', nodes: 1 })
  t.equal(outcome, 'failed')
  t.match(shrunk.replay, simulation.others.find((run) => run.outcome === 'failed').replay)
  t.ok(shrunk.runs > 0)
})
