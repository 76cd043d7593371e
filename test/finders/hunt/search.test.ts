/** Long hunts: an interrupt and a resume, shards, a failing reset, and random runs that are shrunk. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { hunt, textReport } from '../../../src/library/hunt.js'
import { until } from '../../support/cluster.js'
import { startTroupe, troupe } from '../../support/troupe.js'
import { app, base, createApp, needsPython, python, repaint, widget } from './fixtures.js'

t.setTimeout(1_200_000)
const small = { ...base, command: python, workload: [{ apply: widget }], faults: ['lost-response'] }
const outcomes = ({ points }) => points.map(({ outcome }) => outcome)

t.test('an interrupted hunt writes its reports and resumes', { ...needsPython }, async (t) => {
  const dir = t.testdir({ 'steps.json': JSON.stringify([{ apply: widget }]), home: { 'hunt.json': 'takes the default name' } })
  const file = (name) => join(dir, name)
  const saved = () => existsSync(file('hunt-result.json')) && JSON.parse(readFileSync(file('hunt-result.json'), 'utf8'))
  // The reset command blocks once a point has failed, so the hunt cannot end before the signal.
  const reset = `while grep -qs '"outcome":"failed"' ${file('hunt-result.json')} && ! test -e ${file('junit.xml')}; do sleep 0.1; done`
  const args = (...flags) => [
    ...['hunt', '--manifests', base.manifests, '--workload', file('steps.json'), '--faults', 'crash-after', '--reset', reset],
    ...[
      '--settle',
      '160ms',
      '--recovery',
      '300ms',
      '--start-timeout',
      '5m',
      '--out',
      dir,
      '--junit',
      file('junit.xml'),
      '--json',
      ...flags,
    ],
    ...['--', ...python, 'half-created'],
  ]
  const env = { TROUPE_STATE_DIR: file('home') }
  const running = startTroupe(args(), env)
  t.teardown(() => running.child.kill('SIGKILL'))
  await until('a finding is saved', () => saved()?.findings?.length > 0, 300_000)
  running.child.kill('SIGINT')
  const { code, stdout, stderr } = await running.exited
  t.match(stderr, /Cannot use the name "hunt".*The hunt goes on/)
  t.same([code, outcomes(JSON.parse(stdout))], [130, ['failed', 'skipped', 'skipped']])
  t.match(readFileSync(file('report.html'), 'utf8'), 'The hunt stopped with 2 of 3 points untested')
  t.match(readFileSync(file('junit.xml'), 'utf8'), /tests="4" failures="2" errors="0".*skipped="2".*ConfigMap default\/demo is missing/s)
  t.ok(existsSync(file('finding-1.yaml')))

  t.match(await troupe(args('--resume', '--ignore', 'Secret'), env), { code: 2, stderr: /another command, workload or options/ })
  const resumed = await troupe(args('--resume'), env)
  t.same([resumed.code, outcomes(saved()), saved().findings.length], [6, ['failed', 'passed', 'passed'], 1])
  t.same(
    resumed.stderr.match(/^testing .*? found/gm),
    ['testing 1/2, 1 found', 'testing 2/2, 1 found'],
    'the failed point is not tested again',
  )
})

t.test("a sample's workload waits for pods that are slow to become ready", { ...needsPython }, async (t) => {
  const containers = [{ name: 'main', image: 'nginx', readinessProbe: { tcpSocket: { port: 80 } } }]
  const metadata = { name: 'slow', annotations: { 'troupe.dev/start-seconds': '3' } }
  const sample = [{ apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers } }, createApp().apply]
  const plan = { kind: 'HuntPlan', point: { fault: 'restart', change: 1 } }
  const { findings, varying } = await hunt({ ...base, workload: undefined, sample, command: app('new-password'), plan })
  t.ok(findings[0].timeline.find(({ source }) => source === 'fault').atMs >= 2_000, 'the restart comes after the first probe')
  t.same(
    varying.filter((value) => value.startsWith('Pod')),
    [],
  )
})

t.test('shards test each point once', { ...needsPython }, async (t) => {
  const results = [await hunt({ ...small, shard: '1/2' }), await hunt({ ...small, shard: '2/2' })]
  t.same(
    results.map(({ outcome }) => outcome),
    ['passed', 'passed'],
  )
  const ids = results.flatMap(({ points }) => points.map(({ id }) => id))
  t.same([ids.length, new Set(ids).size], [3, 3])
})

t.test('a reset that fails costs one point', { ...needsPython }, async (t) => {
  const reset = ['sh', '-c', 'echo >> "$0"; test "$(wc -l < "$0")" != 4 || { echo busy; exit 3; }', join(t.testdir(), 'count')]
  const result = await hunt({ ...small, reset })
  t.same([result.outcome, outcomes(result)], ['inconclusive', ['not-reached', 'passed', 'passed']])
  t.match(textReport(result), /The reset command exited with code 3\s+busy/)
  await t.rejects(hunt({ ...small, reset: ['sleep', '600'], resetTimeoutMs: 1 }), { code: 'ResetFailed', message: /--reset-timeout/ })
})

t.test('a random run is shrunk to the faults and changes that it needs', { ...needsPython }, async (t) => {
  const workload = [createApp(), repaint, { ...repaint, merge: { spec: { color: 'green' } } }]
  const options = { ...base, command: app('new-password'), workload }
  const { findings, points } = await hunt({ ...options, faults: ['restart', 'conflict'], random: 1, seed: 1, shrink: true })
  t.match([points, findings], [[{ fault: 'random' }], [{ fault: 'restart', isShrunk: true }]])
  const { plan } = findings[0]
  t.same([plan.morePoints, plan.omitChanges], [undefined, [2, 3].filter((change) => change !== plan.point.change)])
  t.match(
    textReport(await hunt({ ...options, plan })),
    /generated value that was replaced.*Steps: +Change 1: [^\n]*\n( +Change \d: [^\n]*\n)? +Fault: Restart[^\n]*\n +Values/s,
  )
})

t.test('a bug that needs two faults is found only with both', { ...needsPython }, async (t) => {
  const options = { ...base, command: app('empty-after-error'), workload: [createApp()] }
  const error = { fault: 'api-error', change: 1, request: 'list secrets', occurrence: 1, code: 503 }
  const restart = { fault: 'restart', change: 1 }
  t.equal((await hunt({ ...options, plan: { kind: 'HuntPlan', point: restart } })).outcome, 'passed')
  const both = await hunt({ ...options, plan: { kind: 'HuntPlan', point: restart, morePoints: [error] } })
  t.match(both.findings, [{ fault: 'random', differences: [{ type: 'regenerated' }, { type: 'regenerated' }] }])
})
