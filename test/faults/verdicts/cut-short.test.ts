/** A search or a hunt that is killed, runs out of time or cannot start still saves a report of its results so far. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { base, needsPython, python, widget } from '../../finders/hunt/fixtures.js'

const timeout = 300_000
t.setTimeout(5 * timeout)

/** Runs the command in a folder with these JSON files. It gets SIGKILL when its progress matches `killAt`. */
async function troupe(t, files, args, killAt?) {
  const cwd = t.testdir(Object.fromEntries(Object.entries(files).map(([name, value]) => [name, JSON.stringify(value)])))
  const main = join(import.meta.dirname, '../../../src/cli/main.js')
  const child = spawn(process.execPath, [main, ...args], { cwd, stdio: ['ignore', 'ignore', 'pipe'] })
  t.teardown(() => child.kill())
  let progress = ''
  child.stderr.on('data', (text) => {
    progress += text
    if (killAt?.test(progress)) child.kill('SIGKILL')
  })
  const [code, signal] = await once(child, 'close')
  return { end: code ?? signal, progress, read: (name) => readFileSync(join(cwd, name), 'utf8') }
}

const hunt = (flags) => [
  'hunt',
  '--manifests',
  base.manifests,
  ...`--workload steps.json --faults crash-after --settle 160ms --recovery 300ms ${flags} --`.split(' '),
  ...python,
  'half-created',
]
const steps = { 'steps.json': [{ apply: widget }] }

t.test('a hunt that is killed at its first finding has already saved its reports and the plan', { ...needsPython, timeout }, async (t) => {
  const { end, read } = await troupe(t, steps, hunt('--jobs 1 --repair-timeout 1s --junit junit.xml'), /^Found: .* is missing/m)
  t.equal(end, 'SIGKILL')
  t.match(read('hunt-results/report.html'), /Failed: .* is missing.*<\/html>/s)
  t.match(read('hunt-results/finding-1.yaml'), 'crash-after')
  t.match(read('junit.xml'), '<failure')
})

t.test('a deadline ends the wait for a repair, which leaves the point unconfirmed', { ...needsPython, timeout }, async (t) => {
  const { end, read } = await troupe(t, steps, hunt('--jobs 3 --repair-timeout 1h --budget 45s --allow-partial'))
  t.equal(end, 7)
  t.match(
    read('hunt-results/report.html'),
    /Unconfirmed failures.* is missing.*- metadata.labels.*Killed the operator.*--plan hunt-results.unconfirmed-1.yaml/s,
  )
  t.match(read('hunt-results/unconfirmed-1.yaml'), 'crash-after')
})

t.test('a workload that fails is reported before it is tried again', { ...needsPython, timeout }, async (t) => {
  const { end, progress, read } = await troupe(
    t,
    { 'steps.json': [{ apply: widget }, { wait: 'widget/demo', for: 'Never', timeout: '1s' }] },
    hunt('--jobs 2'),
  )
  t.equal(end, 1)
  t.match(progress, /timed out.*^learning/ms)
  t.match(read('hunt-results/failed-start.html'), 'timed out')
})

const labels = { app: 'web' }
const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'nginx' }] } }
const web = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec: { selector: { matchLabels: labels }, template } }
const search = (flags) => `chaos search plan.json --faults rolling-restart --runtime sim --nodes 1 --manifests web.json ${flags}`.split(' ')

t.test('a search that is killed while it confirms a failure has already saved a report of that try', { timeout }, async (t) => {
  const check = { type: 'object', path: '/apis/apps/v1/namespaces/default/deployments/web', field: 'metadata.generation', equals: 1 }
  const plan = { name: 'p', duration: '1s', stableFor: 0, probes: [{ name: 'untouched', phases: 'during', abort: true, check }] }
  const { end, read } = await troupe(t, { 'plan.json': plan, 'web.json': web }, search('--budget 10m'), /Confirming/)
  t.equal(end, 'SIGKILL')
  t.match(read('p.report.html'), /Search of p.*inconclusive.*Unconfirmed failures.*untouched.*Try 1: .*ScalingReplicaSet.*<\/html>/s)
  t.notMatch(read('p.report.html'), /nothing to act on/, 'the fault that caused the failure is not idle')
})

t.test('a deadline ends a long try', { timeout }, async (t) => {
  const { end, read } = await troupe(
    t,
    { 'plan.json': { name: 'p', duration: '1h' }, 'web.json': web },
    search('--budget 1s --allow-partial --report r.html'),
  )
  t.equal(end, 7)
  t.match(read('r.html'), 'the time budget ended it')
})
