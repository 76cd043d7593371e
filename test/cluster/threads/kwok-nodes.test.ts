/** On the sim runtime, a Node object with kwok's annotation gets a simulated kubelet, as it would under kwok. */
import t from 'tap'
import { internals } from '../../../src/cluster/threads/cluster.js'
import { startCluster, until } from '../../support/cluster.js'

const options = { nodes: 1, runtime: 'sim', replicas: 1, dataDir: t.testdir() }
let cluster = await startCluster(t, options)
t.afterEach(() => cluster.reset())

const annotation = 'kwok.x-k8s.io/node'
const node = (name, { metadata, ...rest } = {}) => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, annotations: { [annotation]: 'fake' }, ...metadata },
  ...rest,
})
async function runPod(name, spec, cpu = '1') {
  const containers = [{ name: 'app', image: 'app', resources: { requests: { cpu } } }]
  await cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: { containers, ...spec } })
  return cluster.waitFor(`pod/${name}`, 'Ready')
}
async function settledNodes() {
  await cluster.settled()
  return cluster.nodes
    .list()
    .map(({ name }) => name)
    .sort()
}

t.test('the Node keeps its labels, spec and capacity through a kubelet crash, and can be resized', async (t) => {
  const name = 'ip-10-0-0-1.internal'
  const labels = { 'kubernetes.io/arch': 'arm64', 'kubernetes.io/hostname': 'claim-1', 'node-role.kubernetes.io/agent': '' }
  const spec = { providerID: 'kwok://a', taints: [{ key: annotation, value: 'fake', effect: 'NoSchedule' }] }
  const capacity = { cpu: '64', memory: '128Gi', pods: '110', 'example.com/gpu': '2' }
  const allocatable = { ...capacity, cpu: '63900m' }
  await cluster.apply(
    node(name, { metadata: { labels }, spec, status: { capacity, allocatable, phase: 'Pending', nodeInfo: { kubeletVersion: 'fake' } } }),
  )
  const placement = { nodeSelector: labels, tolerations: [{ key: annotation, operator: 'Exists' }] }
  await runPod('heavy', placement, '40')
  await cluster.kill(`kubelet-${name}`)
  const { timers } = await cluster.settled()
  t.notMatch(JSON.stringify(timers), 'restoring its Node')
  const found = await cluster.client.get(`node/${name}`)
  t.strictSame([found.spec, found.status.capacity, found.status.allocatable], [spec, capacity, allocatable])
  t.has(found, { metadata: { labels }, status: { phase: 'Running', nodeInfo: { kubeletVersion: 'fake', architecture: 'arm64' } } })
  await cluster.client.patch(found, { status: { allocatable: { cpu: '100' } } }, { subresource: 'status' })
  await runPod('second', placement, '40')
})

t.test('copies of one template give their pods different addresses', async (t) => {
  const { metadata, spec, status } = await cluster.client.get('node/node-1')
  const template = { metadata: { labels: metadata.labels, annotations: { ...metadata.annotations, [annotation]: 'fake' } }, spec, status }
  for (const name of ['a', 'b']) await cluster.client.create(node(name, template))
  await cluster.client.create(node('c', { spec: { podCIDR: '10.9.0.0/16' } }))
  const pods = await Promise.all(['c', 'a', 'b', 'node-1'].map((nodeName) => runPod(nodeName, { nodeName })))
  t.equal(new Set(pods.map((pod) => pod.status.podIP.replace(/\d+$/, ''))).size, 4)
  t.match(pods[0].status.podIP, /^10\.9\./)
})

t.test('only annotated Nodes run, and only until they are deleted', async (t) => {
  const held = node('held', { metadata: { finalizers: ['example.com/drain'] } })
  const other = node('other', { metadata: { annotations: { [annotation]: 'real' } } })
  await cluster.apply([...['a', 'b', 'c', 'x'.repeat(70), 'node-1'].map((name) => node(name)), held, other])
  t.strictSame(await settledNodes(), ['a', 'b', 'c', 'held', 'node-1', 'x'.repeat(70)])
  const long = await cluster.waitFor(node('x'.repeat(70)), 'Ready')
  t.strictSame(long.status.allocatable, { cpu: '1k', memory: '1Ti', pods: '1M' })
  for (const one of [long, held, 'node/a']) await cluster.client.delete(one)
  await cluster.client.create(node('a'))
  await cluster.nodes.remove('b')
  for (const name of ['c', 'node-1']) await cluster.client.patch(`node/${name}`, { metadata: { annotations: { [annotation]: null } } })
  await cluster.clock.advance('20s')
  t.strictSame(await settledNodes(), ['a', 'held', 'node-1'])
  t.strictSame(
    (await cluster.client.list('nodes')).map(({ metadata }) => metadata.name),
    ['a', 'c', 'held', 'node-1', 'other'],
  )
  await runPod('on-the-new-one', { nodeName: 'a' })
})

t.test('a reset brings back deleted and stopped nodes, and removes new ones', async (t) => {
  await cluster.apply([node('a'), node('b')])
  await runPod('web', { nodeName: 'a' })
  const checkpoint = await cluster.checkpoint()
  await cluster.client.delete('node/a')
  await cluster.nodes.stop('b')
  await cluster.settled()
  await cluster.apply(['a', 'c', 'd'].map((name) => node(name)))
  await cluster.reset(checkpoint)
  t.strictSame(await settledNodes(), ['a', 'b', 'node-1'])
  await cluster.waitFor('pod/web', 'Ready')
  for (const nodeName of ['a', 'b']) await runPod(nodeName, { nodeName })
})

t.test('annotated Nodes still run after a restart of the API server and of the cluster', async (t) => {
  await cluster.kill('apiserver')
  await until('the API server is back', () => cluster.apply([node('z'), node('a')]).catch(() => false))
  const { status } = await runPod('before', { nodeName: 'z' })
  await cluster.stop()
  cluster = await startCluster(t.parent, options)
  await cluster.reset()
  t.strictSame(await settledNodes(), ['a', 'node-1', 'z'])
  t.equal((await runPod('after', { nodeName: 'z' })).status.hostIP, status.hostIP)
})

t.test(
  'another runtime warns that it does not run annotated Nodes',
  { skip: process.platform === 'win32' && 'needs the process runtime' },
  async (t) => {
    const real = await startCluster(t, { nodes: 0, runtime: 'process', replicas: 1, disable: ['controllers', 'scheduler', 'dns'] })
    const headers = { 'content-type': 'application/json' }
    const request = { method: 'POST', path: '/api/v1/nodes', headers, body: Buffer.from(JSON.stringify(node('a'))) }
    const warningOf = async (one) => (await internals.get(one).context.actor('apiserver').call('request', request)).headers.warning
    t.match(await warningOf(real), /on the process runtime.*--runtime sim/)
    t.equal(await warningOf(cluster), undefined)
  },
)
