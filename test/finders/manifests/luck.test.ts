/**
 * The manifest check's result must not depend on the order in which nodes are drained, or on where earlier steps have moved the pods.
 * `found` and `noted` list each finding and note as "RULE OBJECT-NAME".
 */
import t from 'tap'
import { affinity, budget, node, object, requests, service, spread, workload, zone } from './objects.js'
import { rehearse } from './rehearse.js'

t.test('a budget that also selects a finished or bare pod blocks a drain under every seed', async (t) => {
  const withJob = (app, replicas, spec?) => [workload(app, { replicas }), workload(`${app}-job`, { kind: 'Job', app }), budget(app, spec)]
  const bare = object('v1', 'Pod', 'bare', { spec: workload('bare').spec.template.spec }, { labels: { app: 'bare' } })
  const { findings } = await rehearse(
    [
      ...[...withJob('one', 1), ...withJob('two', 2), ...withJob('number', 2, { minAvailable: 1 })],
      ...[bare, workload('bare'), budget('bare', { minAvailable: 1 })],
    ],
    { steps: ['drain'], seeds: 4 },
  )
  t.same(
    findings.map(({ rule, object, seeds }) => `${rule} ${object.name} ${seeds.length}`).sort(),
    ['bare', 'one', 'two'].map((name) => `drain-blocked ${name} 4`),
  )
})

t.test("another workload's budget does not hide the drain outage of a slow Service under any seed", async (t) => {
  const container = { readinessProbe: { tcpSocket: { port: 1 }, initialDelaySeconds: 20 } }
  const served = (name, more) => [workload(name, { replicas: 2, ...more }), service(name)]
  const { found, findings } = await rehearse(
    [
      ...[...served('paced', { replicas: 3, container }), budget('paced')],
      ...served('slow', { container: { readinessProbe: { ...container.readinessProbe, initialDelaySeconds: 10 } } }),
      ...served('lingering', { container: { ...container, lifecycle: { preStop: { sleep: { seconds: 25 } } } } }),
    ],
    { steps: ['drain'], seeds: 3 },
  )
  t.same([found, findings[0]?.seeds.length], [['drain-outage slow'], 3])
})

t.test('pods return to their initial nodes before a node or zone is stopped, although drains moved them', async (t) => {
  const { found, noted, timelines } = await rehearse(
    [
      ...[workload('web', { replicas: 3 }), budget('web'), workload('db', { kind: 'StatefulSet', replicas: 3 }), budget('db')],
      workload('apart', { replicas: 2, pod: affinity('podAntiAffinity', 'apart') }),
      workload('beside', { pod: affinity('podAffinity', 'apart') }),
      workload('even', { replicas: 4, pod: spread('even') }),
    ],
    { steps: ['drain', 'stop-node', 'stop-zone'], takesNoShortcuts: true },
  )
  const [{ phases, pods }] = timelines
  const placementAt = (ms) =>
    pods
      .filter(({ states }) => states.findLast(({ atMs }) => atMs < ms)?.state === 'ready')
      .map(({ workload, node }) => `${workload} ${node}`)
      .sort()
  const drain = phases.find(({ title }) => title === 'drain')
  const installed = placementAt(drain.fromMs)
  t.notSame(placementAt(drain.toMs), installed, 'the drains move pods')
  t.same(
    phases.filter(({ title }) => title.startsWith('stop ')).map(({ fromMs }) => placementAt(fromMs)),
    [installed, installed],
  )
  t.same([found, noted.filter((one) => one.startsWith('budget-broken'))], [[], []])
})

t.test('pods that all run in one zone are a finding only if the manifests force them into it', async (t) => {
  const nodes = ['a1', 'a2', 'b1'].map((name) => node(name, name[0], { status: { capacity: { cpu: '4' } } }))
  const web = [
    workload('web', { replicas: 2, container: requests('1'), metadata: { annotations: { 'argocd.argoproj.io/sync-wave': '1' } } }),
    service('web'),
  ]
  const beside = (pod, seeds) =>
    rehearse([...nodes, workload('large', { container: requests('3500m'), pod }), ...web], { steps: ['stop-zone'], seeds })
  const free = await beside({}, 6)
  t.same(free.found, [])
  t.ok(free.noted.includes('zone-outage web'), 'some seed gives the other zone to the large pod')
  t.same((await beside({ nodeSelector: { [zone]: 'b' } }, 1)).found, ['zone-outage web'])
})

t.test('a drain takes down all pods of a StatefulSet with minReadySeconds, under every seed', async (t) => {
  const container = { readinessProbe: { tcpSocket: { port: 1 }, initialDelaySeconds: 5 } }
  const { found, findings } = await rehearse(
    [
      ...[workload('db', { kind: 'StatefulSet', replicas: 2, container, minReadySeconds: 5 }), service('db')],
      ...[workload('web', { replicas: 2, container }), service('web')],
    ],
    { steps: ['drain'], seeds: 6 },
  )
  t.same([found, findings[0]?.seeds.length], [['drain-outage db'], 6])
})
