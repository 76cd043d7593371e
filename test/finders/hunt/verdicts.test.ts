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
  t.match(report, /^unconfirmed: .*ConfigMap default\/mirror: missing.*\ninconclusive/s),
)

test('a fault that never acts is inconclusive', 'unreached', (t, report) => t.match(report, /^not-reached: .*\ninconclusive/s))

test('a crash loop is found although the state is right [filter: exit-under-fault]', 'crash-loop', (t, report) =>
  t.match(report, /is in a crash loop.*\nfailed/s),
)

test(
  'a crash loop that is slower than the settle time is found',
  'slow-crash-loop',
  (t, report) => t.match(report, /is in a crash loop.*\nfailed/s),
  { recoveryMs: 1_500 },
)

test('a heartbeat within the recovery time is no finding', 'heartbeat', (t, report) => t.match(report, /\npassed/), { recoveryMs: 4_000 })

test('an order of env that the fault changes is a finding', 'wrong-order', (t, report) =>
  t.match(report, /- template.spec.containers.0.env.<order>: "A, B"\n\s+\+ .*"B, A".*\nfailed/s),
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

test('every kind of workload passes when it is right', 'workloads', (t, report) =>
  t.match(report, /changed ConfigMap, CronJob, DaemonSet, Deployment, Job, Pod, ReplicaSet, StatefulSet\).*\npassed/s),
)

test('every kind of workload is compared', 'wrong-workloads', (t, report, { findings }) => {
  const kinds = new Set(findings[0]?.differences.map(({ object }) => object.split(' ')[0]))
  t.same([...kinds].sort(), ['CronJob', 'DaemonSet', 'Deployment', 'Job', 'Pod', 'ReplicaSet', 'StatefulSet'], report)
})

test(
  'a timeout is no finding while the operator is short of CPU time',
  'starved',
  (t, report) => t.match(report, /The machine was overloaded.*\ninconclusive/s),
  { workload: [{ apply: source }, { wait: 'configmap/mirror', for: 'exists', timeout: '5s' }] },
  needsLinux,
)
