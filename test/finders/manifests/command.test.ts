/** `troupe check` in a shell, and checkManifests(). */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import { checkManifests } from '../../../src/library/sim.js'
import { startTroupe } from '../../support/troupe.js'
import { budget, chart, deployment, needs } from './samples.js'

const id = 'drain-blocked/default/poddisruptionbudget/web/16c257f2'
const blocked = `${deployment}---\n${budget}`
const files = {
  chart,
  "my app's.yaml": blocked,
  'empty.yaml': '',
  'web.yaml': deployment,
  'accepted.yaml': `- {id: ${id}, reason: Known}`,
  'bad.yaml': '- {id: drain, reason: Known}',
}
const cwd = t.testdir(files)
const src = resolve(import.meta.dirname, '../../../src')
const short = '--seeds 1 --steps drain'

function sh(line: string, input = '') {
  const env = { ...process.env, NODE: process.execPath, SRC: src }
  return spawnSync('sh', ['-c', `troupe() { "$NODE" "$SRC/cli/main.js" "$@"; }; ${line}`], { cwd, env, input, encoding: 'utf8' })
}

t.test('wrong command lines', async (t) => {
  for (const [flags, status, stderr] of [
    ['web.yaml --set a=b', 2, '--set: it requires a chart'],
    ['web.yaml --fail-on bare-pod,single', 2, '--fail-on: "single" is not a rule'],
    ["web.yaml --exclude ''", 2, '--exclude: a pattern is empty'],
    ['--chart chart --chart chart', 2, 'only once'],
    ['- --upgrade-to -', 2, 'only once'],
    ["web.yaml --steps ''", 2, 'step'],
    ['empty.yaml', 8, 'the input has no Kubernetes object'],
    ['web.yaml -', 8, 'standard input: it has no Kubernetes object'],
    ["'\x1b[2J'", 8, '"\ufffd[2J": there is no such file'],
    ['web.yaml --accepted bad.yaml', 8, 'entry 1: id'],
    ['web.yaml --report chart', 8, 'it is a directory'],
    ['web.yaml --junit web.yaml/out.xml', 8, 'Cannot write'],
    ['web.yaml --junit ./web.yaml', 8, 'the same file'],
  ])
    t.match(sh(`troupe check ${flags}`), { status, stderr, stdout: /^$/ }, JSON.stringify(flags))
  t.match(sh('PATH=/absent; troupe check chart'), { status: 8, stderr: 'helm is not on the PATH' })
})

t.test('a replay keeps --fail-on and --exclude', async (t) => {
  const input = deployment.replace('replicas: 2', 'replicas: 1')
  const first = sh(`troupe check - bad.yaml --exclude 'b*.yaml' --fail-on single-replica ${short} --json`, input)
  t.equal(first.status, 6)
  t.match(sh(`${JSON.parse(first.stdout).findings[0].replayCommand} --verbose`, input), {
    status: 6,
    stdout: /Id: +single-replica.*--exclude: bad.yaml/s,
  })
})

t.test('a finding, its replay and its reports', async (t) => {
  const first = sh(`troupe check my*.yaml --namespace shop --seed 7 ${short} --json`)
  const { findings, timelines, report } = JSON.parse(first.stdout)
  t.match(report, { outcome: 'failed', problems: [{ status: 'failed', place: "my app's.yaml:17" }] })
  t.same([first.status, timelines, findings[0].location], [6, undefined, { file: "my app's.yaml", line: 17 }])
  t.same(readdirSync(cwd).sort(), Object.keys(files).sort(), 'no report without a request')
  const again = sh(`${findings[0].replayCommand} --json --junit out/a.xml --report out/a.html`)
  t.has(JSON.parse(again.stdout).findings[0], { id: id.replace('default', 'shop'), story: findings[0].story })
  for (const file of ['a.xml', 'a.html']) t.match(readFileSync(join(cwd, 'out', file), 'utf8'), 'troupe check ')
})

t.test('standard input and accepted findings', async (t) => {
  const line = `troupe check - ${short}`
  t.match(sh(line, blocked), { status: 6, stdout: /^<stdin>:17: .*troupe check - .*pipe the same manifests/s })
  t.match(sh(`${line} --accepted accepted.yaml`, blocked), { status: 0, stdout: `Accepted: ${id} (Known)` })
})

t.test('a chart', needs('helm'), async (t) => {
  const stdout = /^chart\/templates\/budget.yaml:6.*troupe check chart --set least=2 --upgrade-to chart /s
  t.match(sh(`troupe check chart --set least=2 --upgrade-to chart ${short}`), { status: 6, stdout })
})

t.test('a signal is never a pass', async (t) => {
  for (const [signal, code] of [
    ['SIGINT', 130],
    ['SIGTERM', 143],
  ] as const) {
    const { child, exited } = startTroupe(['check', join(cwd, 'web.yaml'), '--seeds', '50'], {})
    await once(child.stderr, 'data')
    child.kill(signal)
    t.has(await exited, { code, stdout: '' })
  }
})

t.test('the library', async (t) => {
  const result = await checkManifests(blocked, { seeds: 1, steps: ['drain'], accepted: [{ id, reason: 'Known' }] })
  t.has(result, { outcome: 'passed', findings: [{ id, accepted: 'Known', location: { file: '<text>', line: 17 } }] })
  await t.rejects(checkManifests([]), { code: 'InvalidManifest' })
  await t.rejects(checkManifests(join(cwd, 'absent')), { code: 'FileUnusable' })
  for (const options of [{ steps: 'drain' }, { accepted: [{ id }] }])
    await t.rejects(checkManifests(blocked, options), { code: 'InvalidOption' })
  const stop = new AbortController()
  await t.rejects(checkManifests(blocked, { seeds: 50, signal: stop.signal, onProgress: () => stop.abort() }), { code: 'Aborted' })
})

t.test('the CommonJS build prints nothing, and lets the process exit', async (t) => {
  const script = `require(process.env.SRC + '/library/sim.cjs').checkManifests('web.yaml', { seeds: 1, steps: ['restart'] })
    .then(({ outcome }) => console.log(outcome))`
  t.has(sh('"$NODE" -', script), { status: 0, stdout: 'passed\n', stderr: '' })
})

t.test('troupe check exits with 6 on a finding, and its replay command finds the same', async (t) => {
  const found = sh(`troupe check "my app's.yaml" ${short} --json`)
  const [{ replayCommand }] = JSON.parse(found.stdout).findings
  t.match({ status: found.status, replayCommand }, { status: 6, replayCommand: /^troupe check '?"?my app/ })
  t.match(sh(replayCommand), { status: 6, stdout: id })
  t.equal(sh(`troupe check - ${short} -n shop`, deployment).status, 0)
  for (const [words, status, stderr] of [
    ['', 2, 'name a file, folder or chart'],
    ['-f web.yaml', 2, "-f takes a chart's values"],
    ['web.yaml -f web.yaml', 2, 'it requires a chart'],
    ['chart ./chart', 2, 'several charts'],
    ['chart --chart other/chart', 2, 'several charts'],
    ['chart/Chart.yaml chart', 2, 'several charts at once: chart, chart'],
    ['bitnami/nginx', 8, 'use --chart'],
    ['missing.yaml', 8, 'missing.yaml'],
  ])
    t.match(sh(`troupe check ${words}`), { status, stderr }, words)
})

t.test('troupe check recognizes a chart, and gives it the values of -f', needs('helm'), async (t) => {
  t.equal(sh(`troupe check chart ${short}`).status, 0)
  t.match(sh(`echo 'least: 2' > strict.yaml; troupe check -f strict.yaml chart ${short}`), {
    status: 6,
    stdout: 'Replay: troupe check chart --values strict.yaml',
  })
})
