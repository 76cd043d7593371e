/** A reset restores or clears the state that actors keep outside the store. docs/internals/reset.md lists that state. */
import t from 'tap'
import { startCluster, until } from '../../support/cluster.js'
import { deployment, podSpec, service } from '../../support/manifests.js'

t.setTimeout(300_000)
const kubelet = { 'eviction-hard': 'memory.available<500Mi' }
const cluster = await startCluster(t, { nodes: 1, replicas: 1, runtime: 'sim', kubelet, addons: ['metrics'] })
const { client, clock } = cluster
t.afterEach(() => cluster.reset())

const pod = (name, spec = {}, annotations = {}) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name, annotations }, spec: podSpec(spec) })
const using = (memory) => ({ 'troupe.dev/memory-usage': memory })

async function pressure() {
  const { spec, status } = await client.get('node/node-1')
  const conditions = status.conditions.filter(({ type, status }) => type !== 'Ready' && status === 'True').map(({ type }) => type)
  return [...conditions, ...(spec.taints ?? []).map(({ key }) => key)]
}
const memoryPressure = ['MemoryPressure', 'node.kubernetes.io/memory-pressure']

/** Lets the kubelet measure its pods, and then report its node. */
async function nextReports() {
  await clock.advance('11s')
  await clock.advance('11s')
}

async function exhaustMemory() {
  await cluster.apply(pod('big', {}, using('40Gi')))
  await cluster.waitFor('pod/big', 'Ready')
  await nextReports()
  await cluster.waitFor('pod/big', ({ status }) => status.reason === 'Evicted')
}

t.test('a reset ends memory pressure, and the node admits pods again', async (t) => {
  await exhaustMemory()
  t.strictSame(await pressure(), memoryPressure)
  await cluster.reset()
  await cluster.apply(pod('best-effort', { nodeName: 'node-1' }))
  await nextReports()
  t.strictSame(await pressure(), [])
  t.equal((await client.get('pod/best-effort')).status.phase, 'Running')
})

t.test('a reset restores the memory pressure of a checkpoint, which then ends after the usual time', async (t) => {
  await exhaustMemory()
  const checkpoint = await cluster.checkpoint()
  for (let round = 0; round < 2; round++) {
    await clock.advance('6m')
    t.strictSame(await pressure(), [])
    await cluster.reset(checkpoint)
    await nextReports()
    t.strictSame(await pressure(), memoryPressure)
  }
})

t.test('a reset removes added node conditions, and the kubelet forgets added labels', async (t) => {
  const conditions = ['DiskPressure', 'PIDPressure', 'KernelDeadlock'].map((type) => ({ type, status: 'True' }))
  await client.patch('node/node-1', { metadata: { labels: { disk: 'ssd' } } })
  await nextReports()
  await client.patch('node/node-1', { status: { conditions } }, { subresource: 'status', type: 'strategic' })
  await cluster.reset()
  await cluster.apply(pod('picky', { nodeName: 'node-1', nodeSelector: { disk: 'ssd' } }))
  await cluster.settled()
  t.match((await client.get('pod/picky')).status, { phase: 'Failed', reason: 'NodeAffinity' })
  await nextReports()
  t.strictSame(await pressure(), [])
})

t.test('after a reset, a pod gets the same address again, and the Service address and ports are free', async (t) => {
  await cluster.apply(pod('kept'))
  const checkpoint = await cluster.checkpoint()
  const { spec, ...rest } = service('web')
  const clusterIP = (await client.get('service/kubernetes')).spec.clusterIP.replace(/\d+$/, '77')
  const addresses = []
  for (let round = 0; round < 2; round++) {
    const containers = [{ name: 'main', image: 'nginx', ports: [{ containerPort: 80, hostPort: 8080 }] }]
    await client.create({ ...rest, spec: { ...spec, type: 'NodePort', clusterIP, ports: [{ port: 80, nodePort: 30_080 }] } })
    await cluster.apply(pod('new', { containers }))
    addresses.push((await cluster.waitFor('pod/new', 'Ready')).status.podIP)
    await cluster.reset(checkpoint)
  }
  t.equal(addresses[1], addresses[0])
  t.not(addresses[0], (await client.get('pod/kept')).status.podIP)
})

for (const [name, container] of [
  ['crash', { image: 'busybox', command: ['false'] }],
  ['pull', { image: 'troupe-missing-image' }],
])
  t.test(`a reset restarts the ${name} back-off of a pod from the checkpoint`, async (t) => {
    const backoffMs = async () => (await cluster.settled()).timers.findLast(({ what }) => what.includes(`default/${name}`)).inMs
    await cluster.apply(pod(name, { containers: [{ name: 'main', ...container }] }))
    const checkpoint = await cluster.checkpoint()
    await until('the back-off has grown', async () => {
      await clock.advance('15s')
      return (await backoffMs()) > 60_000
    })
    await cluster.reset(checkpoint)
    t.ok((await backoffMs()) <= 10_000)
  })

t.test('the metrics API serves no sample from before the reset', async (t) => {
  const memory = async () => (await client.raw('/apis/metrics.k8s.io/v1beta1/namespaces/default/pods/app')).containers[0].usage.memory
  await cluster.apply(pod('app', {}, using('100Mi')))
  const checkpoint = await cluster.checkpoint()
  await client.patch('pod/app', { metadata: { annotations: using('900Mi') } })
  await cluster.settled()
  t.match(await memory(), /^(900Mi|921600Ki)$/)
  await cluster.reset(checkpoint)
  t.match(await memory(), /^(100Mi|102400Ki)$/)
})

t.test('why() does not explain an object with what an earlier test did', async (t) => {
  await cluster.apply(deployment('web', 1))
  const checkpoint = await cluster.checkpoint()
  await client.patch('deployment/web', { spec: { replicas: 7 } })
  await cluster.settled()
  t.match(JSON.stringify(await cluster.why('deployment/web', { field: 'spec.replicas' })), /"value":7/)
  await cluster.reset(checkpoint)
  t.notMatch(JSON.stringify(await cluster.why('deployment/web', { field: 'spec.replicas' })), /"value":7/)
})

t.test('why() reports no field conflict between writes that a reset separates', async (t) => {
  await cluster.apply(deployment('web', 0))
  const checkpoint = await cluster.checkpoint()
  const setBy = (fieldManager, minReadySeconds) => client.patch('deployment/web', { spec: { minReadySeconds } }, { fieldManager })
  const fights = async () => /FieldConflict/.test(JSON.stringify(await cluster.why('deployment/web')))
  for (let round = 0; round < 2; round++) {
    await cluster.reset(checkpoint)
    await setBy('one', 1)
    await setBy('other', 2)
  }
  t.notOk(await fights())
  await setBy('one', 1)
  await setBy('other', 2)
  t.ok(await fights(), 'without a reset between the writes, it reports the conflict')
})

t.test("after a reset, why() no longer shows a controller's refused write", async (t) => {
  await cluster.apply(deployment('web', 0))
  const checkpoint = await cluster.checkpoint()
  const isRefused = async () => /could not be written/.test(JSON.stringify(await cluster.why('deployment/web')))
  const requests = { actor: 'deployment-controller', resource: 'deployments', subresource: 'status' }
  await cluster.chaos.inject({ type: 'api-error', requests, code: 500 })
  await client.patch('deployment/web', { spec: { minReadySeconds: 1 } })
  await until('the refusal is shown', isRefused)
  await cluster.reset(checkpoint)
  await cluster.chaos.inject({ type: 'pause', actors: ['deployment-controller'] })
  await client.patch('deployment/web', { spec: { minReadySeconds: 2 } })
  t.notOk(await isRefused())
})

t.test('a restart keeps the added nodes and allocated addresses, and ends faults and pressure whose cause has gone', async (t) => {
  const options = { nodes: 1, replicas: 1, runtime: 'sim', kubelet, dataDir: t.testdir() }
  const first = await startCluster(t, options)
  await first.apply([pod('big', {}, using('40Gi')), service('web')])
  await first.clock.advance('11s')
  await first.clock.advance('11s')
  await first.waitFor('node/node-1', ({ spec }) => spec.taints?.length)
  await first.nodes.add({ name: 'extra' })
  await first.nodes.stop('extra')
  await first.chaos.inject({ type: 'pause', actors: ['scheduler'] })
  const { clusterIP } = (await first.client.get('service/web')).spec
  await first.stop()

  const second = await startCluster(t, options)
  await second.apply(deployment('web', 1, podSpec({ nodeSelector: { 'kubernetes.io/hostname': 'node-1' } })))
  await second.waitFor('deployment/web', 'Available')
  await second.waitFor('node/extra', 'Ready')
  const other = service('other')
  await t.rejects(second.client.create({ ...other, spec: { ...other.spec, clusterIP } }), { message: /already allocated/ })
})
