/** Ways in which a broken operator could pass a hunt, or a healthy one fail it. */
import { join } from 'node:path'
import t from 'tap'
import { hunt, textReport } from '../../../src/library/hunt.js'
import { interpreter, needsPython, operators } from './fixtures.js'

t.setTimeout(1_200_000)
const source = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'source' } }
const point = { fault: 'crash-before', change: 1, request: 'create configmaps', occurrence: 1 }
const needsLinux = { skip: needsPython.skip || (process.platform !== 'linux' && 'It needs Linux') }

function test(title, behaviour, check, options = {}, needs = {}) {
  t.test(title, { ...needsPython, ...needs }, async (t) => {
    const command = [interpreter, '-S', join(operators, 'mirror.py'), behaviour, t.testdir()]
    const plan = { kind: 'HuntPlan', point }
    const result = await hunt({
      command,
      workload: [{ apply: source }],
      plan,
      settleMs: 160,
      recoveryMs: 200,
      repairTimeoutMs: 400,
      ...options,
    })
    check(t, textReport(result), result)
  })
}

test('a failure that does not repeat is inconclusive', 'fails-once', (t, report) =>
  t.match(
    report,
    /^Unconfirmed: ConfigMap default\/mirror is missing.*Timeline: .*To confirm: +A second run did not fail.*Replay: .*\nOutcome: inconclusive/s,
  ),
)

test('a fault that never acts is inconclusive', 'unreached', (t, report) =>
  t.match(report, /^Inconclusive: .*Not reached: .*\nOutcome: inconclusive/s),
)

test('a crash loop is found although the state is right [filter: exit-under-fault]', 'crash-loop', (t, report) =>
  t.match(report, /is in a crash loop.*\nOutcome: failed/s),
)

test(
  'a crash loop that is slower than the settle time is found',
  'slow-crash-loop',
  (t, report) => t.match(report, /is in a crash loop.*\nOutcome: failed/s),
  { recoveryMs: 1_500 },
)

test('a heartbeat within the recovery time is no finding', 'heartbeat', (t, report) => t.match(report, /\nOutcome: passed/), {
  recoveryMs: 4_000,
})

test('an order of env that the fault changes is a finding', 'wrong-order', (t, report) =>
  t.match(report, /- template.spec.containers.0.env.<order>: "A, B"\n\s+\+ .*"B, A".*\nOutcome: failed/s),
)

test('an order that is random is no finding', 'random-order', (t, report, { outcome, varying }) =>
  t.same([outcome, varying], ['passed', ['PodTemplate default/mirror: template.spec.containers.0.env.<order>']], report),
)

test('a random choice among pods is no finding', 'random-pod', (t, report, { outcome, varying }) =>
  t.same([outcome, varying], ['passed', ['Pod default/*: metadata.labels.index']], report),
)

test(
  'the status of a pod is compared although it starts slowly in one run',
  'slow-pod',
  (t, report, { outcome, varying }) => t.same([outcome, varying], ['passed', []], report),
  { ignore: ['Pod:metadata.annotations'] },
)

test('every kind of workload passes when it is right', 'workloads', (t, report, { outcome, checked }) =>
  t.match(
    [outcome, checked[0]],
    ['passed', 'changed ConfigMap, CronJob, DaemonSet, Deployment, Job, Pod, ReplicaSet, StatefulSet)'],
    report,
  ),
)

test('every kind of workload is compared', 'wrong-workloads', (t, report, { findings }) => {
  const kinds = new Set(findings[0]?.differences.map(({ object }) => object.split(' ')[0]))
  t.same([...kinds].sort(), ['CronJob', 'DaemonSet', 'Deployment', 'Job', 'Pod', 'ReplicaSet', 'StatefulSet'], report)
})

test(
  'a timeout is no finding while the operator is short of CPU time',
  'starved',
  (t, report) => t.match(report, /The machine was overloaded.*\nOutcome: inconclusive/s),
  { workload: [{ apply: source }, { wait: 'configmap/mirror', for: 'exists', timeout: '5s' }] },
  needsLinux,
)
