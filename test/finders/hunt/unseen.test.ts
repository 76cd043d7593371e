/** What an operator that hunt knows nothing about may do: pause, leave harmless traces, need nodes or call its application. */
import { join } from 'node:path'
import t from 'tap'
import { hunt, textReport } from '../../../src/library/hunt.js'
import { operators } from './fixtures.js'

t.setTimeout(900_000)
const set = (extra) => ({ apply: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'demo' }, data: { extra } } })
const [on, off] = [set('on'), set('off')]
const base = { settleMs: 160, recoveryMs: 300, repairTimeoutMs: 600, shrink: false, jobs: 1, workload: [on, off] }
const huntFor = (behaviour, options) =>
  hunt({ ...base, command: [process.execPath, join(operators, 'toggler.mjs'), behaviour], ...options })
const only = (point) => ({ plan: { kind: 'HuntPlan', point } })
const crash = only({ fault: 'crash-after', change: 1, request: 'create secrets', occurrence: 1 })
const missed = only({ fault: 'missed-event', change: 1, through: 2 })

for (const behaviour of ['pauses', 'serves-metrics'])
  t.test(`a stale deletion after a pause is found: ${behaviour}`, { skip: process.platform !== 'linux' && 'It needs Linux' }, async (t) => {
    const workload = [on, off, { wait: 'secret/extra', for: 'deleted' }, on]
    const { findings } = await huntFor(behaviour, { workload, ...only({ fault: 'stale-view', change: 2, through: 3, resources: 'all' }) })
    t.match(findings, [{ harm: 'data-loss', symptoms: ['Secret default/extra: recreated'] }])
  })

t.test('a pass that never ends prevents a pass of the hunt', { skip: process.platform !== 'linux' && 'It needs Linux' }, async (t) => {
  const options = { ...crash, workload: [on], timeoutMs: 5_000 }
  const [afterFault, always] = await Promise.all([huntFor('hangs-on-retry', options), huntFor('hangs', options)])
  t.match(afterFault, { outcome: 'inconclusive', points: [{ outcome: 'not-reached', symptoms: [/pass that did not end within 5 ?s/] }] })
  t.notMatch(textReport(afterFault), /In a run without faults/)
  t.match(textReport(always), /In a run without faults, .*pass that did not end.*\nOutcome: inconclusive/s)
})

t.test('the traces of an unseen change are a note', async (t) => {
  t.match(
    textReport(await huntFor('writes-defaults', missed)),
    /without effect .*unseen change.*data.mode; Secret default.kept.*\nOutcome: passed/s,
  )
})

t.test('the same symptom is a finding if only the fault causes it [filter: harmless-difference]', async (t) => {
  t.match(await huntFor('ignores-relists', missed), { outcome: 'failed', findings: [{ symptoms: ['Secret default/kept: missing'] }] })
})

t.test('pods that are never updated are a finding, unless the operator lacks its application [filter: stalled-rollout]', async (t) => {
  const [cutOff, wrong] = await Promise.all([
    huntFor('never-rolls-and-dials', { faults: ['missed-event'] }),
    huntFor('never-rolls', missed),
  ])
  t.match(
    textReport(cutOff, { verbose: true }),
    /Not checked: .*through change 2: pods got an update that stalls without faults.*\nOutcome: passed/s,
  )
  t.match(wrong.findings, [{ symptoms: ['Pod default/db-0: spec.containers.0.image'] }])
})

t.test('an annotation without effect fails the hunt only on request', async (t) => {
  t.match(textReport(await huntFor('annotates', crash)), /without effect .*annotations.seen.*\nOutcome: passed \(0 findings/s)
  t.match(await huntFor('annotates', { ...crash, failOn: 'no-effect' }), { outcome: 'failed', findings: [{ harm: 'no-effect' }] })
})

t.test('crashes in one pass give one finding, which can be below the threshold', async (t) => {
  const result = await huntFor('trusts-first', { workload: [on], faults: ['crash-after'], failOn: 'leak' })
  t.match(
    textReport(result),
    /^Below --fail-on: .*: Secret default.b is missing\n(.*\n)*Outcome: passed \(0 findings and 1 below --fail-on in 4 fault points: 2 passed, 2 failed/,
  )
})

t.test('a point that a crash of the cluster disturbed is run again, and has no verdict if that goes on', async (t) => {
  for (const [times, outcome] of [
    [1, 'failed'],
    [3, 'not-reached'],
  ]) {
    const crashes = []
    let confirmations = 0
    const result = await huntFor('trusts-first', {
      ...crash,
      workload: [on],
      onCluster: (cluster) => Object.assign(cluster, { crashes: () => crashes }),
      onProgress: ({ phase }) =>
        phase === 'confirming' && confirmations++ < times && crashes.push({ actor: 'scheduler', at: confirmations }),
    })
    t.same([result.points[0].outcome, confirmations], [outcome, Math.min(times + 1, 3)])
  }
})

const member = (name) => {
  const term = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'db' } } }
  const spec = {
    containers: [{ name: 'db', image: 'db' }],
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } },
  }
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name, labels: { app: 'db' } }, spec }
}
const members = [on, { apply: member('a') }, { apply: member('b') }, { wait: 'pod/b', for: 'Ready', timeout: '10s' }]

t.test('anti-affinity gets more nodes', async (t) => {
  t.match(
    textReport(await huntFor('correct', { ...crash, workload: members })),
    /uses 5 nodes, because anti-affinity kept Pod default.b.*\nOutcome: passed/s,
  )
})

t.test('a chosen number of nodes stays, and progress says what is in the way', async (t) => {
  const progress = []
  const hunting = huntFor('dials', { workload: members, cluster: { nodes: 1 }, onProgress: (one) => progress.push(one) })
  const advice = /application at db.default.svc:5432, because pods are simulated.*--stand-ins/
  await t.rejects(hunting, { code: 'WorkloadFailed', message: advice })
  t.match(
    progress.filter(({ notice }) => notice),
    [{ notice: advice }, { step: 'wait for pod/b (Ready)', notice: /troupe why pod.b\n.*anti-affinity/s }],
  )
})
