/** cluster.settled(): what has happened when it resolves, its timers, and its time-out. */
import t from 'tap'
import { apiOf, startCluster } from '../../support/cluster.js'
import { configMap, deployment, namesOf, podSpec, service, widget, widgetCrd } from '../../support/manifests.js'

const pod = (name, spec = {}, annotations = {}) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name, annotations }, spec: podSpec(spec) })

/** Each fault silences an actor. It is followed by that actor, and by what the time-out reports about it. */
export const silencingFaults = [
  [{ type: 'view-frozen', requests: { actor: 'scheduler', verb: 'watch', resource: 'pods' } }, 'scheduler', /cache of pods/],
  [{ type: 'pause', actors: ['scheduler'] }, 'scheduler', /paused/],
  [{ type: 'api-latency', delayMs: 20_000, requests: { verb: 'create', resource: 'pods' } }, 'replicaset-controller', /default\/web-/],
]

export async function testSettled(nodes: number, faults: typeof silencingFaults): Promise<void> {
  t.setTimeout(600_000)
  const cluster = await startCluster(t, { nodes, replicas: 1, runtime: 'sim' })
  const { client } = cluster
  t.afterEach(() => cluster.reset())

  t.test('an idle cluster has no timers, and the control API serves the call', async (t) => {
    const api = apiOf(cluster.kubeconfig)
    t.teardown(api.close)
    const { metadata } = await client.create(configMap('last'))
    const { body } = await api.request('POST', '/troupe/v1/settled', {})
    t.same(body.result.timers, [])
    t.ok(Number(body.result.resourceVersion) >= Number(metadata.resourceVersion))
    await t.rejects(cluster.settled({ timeoutMs: -1 }), { code: 'InvalidOption' })
  })

  t.test('dormant controllers, the scheduler and every node have finished', async (t) => {
    const {
      spec: { replicas: _, ...spec },
    } = deployment('agent', 1, podSpec({ initContainers: [{ name: 'init', image: 'busybox' }] }))
    await cluster.apply([{ apiVersion: 'apps/v1', kind: 'DaemonSet', metadata: { name: 'agent' }, spec }, service('agent')])
    await cluster.settled()
    t.equal((await client.get('daemonset/agent')).status.numberAvailable, nodes)
    t.equal((await client.get('endpoints/agent')).subsets[0].addresses.length, nodes)
    t.equal((await client.list('events', { fieldSelector: 'reason=Started' })).length, 2 * nodes)
  })

  t.test('the garbage collector has discovered a new resource', async (t) => {
    const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'gone', uid: 'gone' }]
    await cluster.apply([widgetCrd(), widget('orphan', { ownerReferences }), widget('kept')])
    await cluster.settled()
    t.same(namesOf(await client.list('widgets')), ['kept'])
  })

  t.test('a long wait is a timer, and is not awaited', async (t) => {
    await cluster.apply([pod('slow', {}, { 'troupe.dev/start-seconds': '600' }), pod('nowhere', { nodeSelector: { no: 'node' } })])
    const { timers } = await cluster.settled()
    const { spec, status } = await client.get('pod/slow')
    t.equal(status.phase, 'Pending')
    t.match(timers, [
      { actor: 'scheduler', what: /default\/nowhere/ },
      { actor: `kubelet-${spec.nodeName}`, what: /start.*default\/slow/ },
    ])
    t.ok(timers[1].inMs > 500_000 && timers[1].inMs <= 600_000)
    await cluster.reset()
    t.same((await cluster.settled()).timers, [], 'a reset leaves none')
  })

  t.test('a stopped node has a timer at once', async (t) => {
    await cluster.nodes.stop(`node-${nodes}`)
    t.match((await cluster.settled()).timers, [{ actor: 'node-lifecycle-controller', what: `node-${nodes}` }])
  })

  t.test('an outside client that never stops writing does not hold it up', async (t) => {
    let isWriting = true
    const write = async () => {
      for (let n = 0; isWriting; n++) await cluster.apply(configMap('counter', { n: String(n) }))
    }
    const writer = write()
    await cluster.apply(deployment('web', 2))
    await cluster.settled().finally(() => (isWriting = false))
    await writer
    t.equal((await client.get('deployment/web')).status.availableReplicas, 2)
  })

  for (const [fault, actor, what] of faults)
    t.test(`silence under ${fault.type} is not completion`, async (t) => {
      await cluster.apply(deployment('web', 0))
      await cluster.settled()
      await cluster.chaos.inject(fault)
      await cluster.apply(deployment('web', 1))
      if (actor === 'scheduler') await cluster.waitFor('deployment/web', ({ status }) => status.replicas === 1)
      const error = await cluster.settled({ timeoutMs: 3_000 }).catch((error) => error)
      t.match(error, { code: 'DeadlineExceeded', message: what })
      t.match(
        error.details.busy.find((one) => one.actor === actor),
        { what },
      )
    })

  t.test('it outlasts a restart of the API server and of a controller', async (t) => {
    await cluster.apply(deployment('web', 0))
    await cluster.settled()
    await cluster.kill('apiserver')
    await Promise.all([cluster.kill('replicaset-controller'), client.patch('deployment/web', { spec: { replicas: 5 } })])
    await cluster.settled()
    t.equal((await client.get('deployment/web')).status.availableReplicas, 5)
  })
}
