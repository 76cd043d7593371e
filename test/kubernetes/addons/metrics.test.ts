import t from 'tap'
import { apiOf, startCluster, until } from '../../support/cluster.js'
import { noKubectl, shellFor } from '../../support/kubectl.js'

const cluster = await startCluster(t, { nodes: 2, replicas: 1, runtime: 'sim', addons: ['metrics'] })
const api = apiOf(cluster.kubeconfig)
t.teardown(() => api.close())
const get = (path, headers) => api.request('GET', `/apis/metrics.k8s.io/v1beta1${path}`, undefined, headers)
const isDormant = async () => (await cluster.actors()).find(({ name }) => name === 'metrics-addon').state === 'dormant'
const usageOf = async (name) => (await get(`/namespaces/default/pods/${name}`)).body.containers.map(({ usage }) => usage)
const kubelet = (path) => api.request('GET', `/api/v1/nodes/node-1/proxy/${path}`)

async function runPod(name, annotations) {
  const containers = ['app', 'side'].map((name) => ({ name, image: 'nginx' }))
  await cluster.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, annotations, labels: { name } },
    spec: { nodeName: 'node-1', containers },
  })
  await cluster.waitFor(`pod/${name}`, 'Ready')
}

await t.test('discovery lists the API without starting the actor', async (t) => {
  t.match((await api.request('GET', '/apis')).text, 'metrics.k8s.io/v1beta1')
  t.match((await get('')).body.resources, [{ kind: 'NodeMetrics' }, { kind: 'PodMetrics' }])
  t.ok(await isDormant())
})

await t.test('usage follows the script in the annotations', async (t) => {
  await runPod('web', { 'troupe.dev/cpu-usage': '100m,10m=700m', 'troupe.dev/cpu-usage.side': '5m', 'troupe.dev/memory-usage': '64Mi' })
  t.same(await usageOf('web'), [
    { cpu: '100m', memory: '64Mi' },
    { cpu: '5m', memory: '64Mi' },
  ])
  await cluster.clock.advance('10m')
  t.same((await get('/nodes/node-1')).body.usage, { cpu: '705m', memory: '128Mi' })
  t.match((await kubelet('stats/summary')).body, {
    node: { cpu: { usageNanoCores: 705e6 }, fs: { capacityBytes: 100 * 2 ** 30 } },
    pods: [{ podRef: { name: 'web' }, memory: { workingSetBytes: 2 ** 27 } }],
  })
  const { node, pods } = (await kubelet('stats/summary?only_cpu_and_memory=true')).body
  t.same([node.fs, Object.keys(pods[0])], [undefined, ['podRef', 'startTime', 'containers', 'cpu', 'memory']])
})

await t.test('an invalid script gives an event, and a new pod has metrics at once', async (t) => {
  await runPod('typo', { 'troupe.dev/cpu-usage': '1,soon=2' })
  t.equal((await usageOf('typo'))[0].cpu, '0')
  const event = await until(
    'the event',
    async () => (await cluster.client.list('events', { fieldSelector: 'reason=InvalidUsageScript' }))[0],
  )
  t.equal(event.involvedObject.name, 'typo')
})

await t.test('kubectl top and get', { skip: noKubectl() }, async (t) => {
  const { ok } = shellFor(cluster.kubeconfigPath)
  t.match(await ok('top pods -l name=web --no-headers'), /^web +705m +128Mi\s*$/)
  t.match(await ok('top nodes'), /node-1 +705m .*\nnode-2 +0m/)
  t.match(await ok('get podmetrics web'), /NAME +CPU +MEMORY +WINDOW\nweb +705m +128Mi/)
})

await t.test('errors and RBAC', async (t) => {
  const statuses = { '/nodes/none': 404, '/pods/web': 404, '/other': 404, '/pods?watch=true': 405, '/pods?labelSelector=%21%21': 400 }
  for (const [path, status] of Object.entries(statuses)) t.equal((await get(path)).status, status, path)
  const asViewer = { 'impersonate-user': 'viewer' }
  await cluster.apply({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'RoleBinding',
    metadata: { name: 'viewer' },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' },
    subjects: [{ kind: 'User', name: 'viewer' }],
  })
  await until('the view role', async () => (await get('/namespaces/default/pods', asViewer)).status === 200)
  t.equal((await get('/pods', asViewer)).status, 403)
})

await t.test("the node's CPU counter keeps the time of a deleted pod", async (t) => {
  const seconds = async () => Number(/^node_cpu_usage_seconds_total (\S+) \d{13}$/m.exec((await kubelet('metrics/resource')).text)[1])
  const before = await seconds()
  await cluster.client.delete('pod/web')
  await cluster.waitFor('pod/web', 'deleted')
  t.ok(before > 60 && (await seconds()) >= before)
})

await t.test('a request survives a kill, and a stopped node is left out', async (t) => {
  await cluster.nodes.stop('node-2')
  await cluster.kill('metrics-addon')
  t.same(
    (await get('/nodes')).body.items.map(({ metadata }) => metadata.name),
    ['node-1'],
  )
})

await t.test("the user's APIService takes over until reset() removes it", async (t) => {
  await cluster.client.create({
    apiVersion: 'apiregistration.k8s.io/v1',
    kind: 'APIService',
    metadata: { name: 'v1beta1.metrics.k8s.io' },
    spec: {
      group: 'metrics.k8s.io',
      version: 'v1beta1',
      groupPriorityMinimum: 100,
      versionPriority: 100,
      service: { namespace: 'kube-system', name: 'metrics-server' },
    },
  })
  await until('requests go to the missing Service', async () => (await get('/nodes')).status === 503)
  t.equal((await api.request('GET', '/apis/metrics.k8s.io')).body.versions.length, 1)
  await cluster.reset()
  t.equal((await get('/nodes')).status, 200)
  t.ok(await cluster.client.get('clusterrole/troupe:aggregated-metrics-reader'))
})

await t.test('the actor goes dormant, and the next request starts it', async (t) => {
  await cluster.clock.advance('2m')
  await until('dormant', isDormant)
  t.equal((await get('/nodes')).body.items.length, 2)
})
