import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { startCluster, until } from '../../support/cluster.js'

const namespace = 'kube-system'
const root = mkdtempSync(join(tmpdir(), 'troupe-system-'))
t.teardown(() => rmSync(root, { recursive: true, force: true }))
const options = { dataDir: join(root, 'first'), nodes: 2, replicas: 1, runtime: 'sim', addons: 'system' } as const

async function podsOf(cluster) {
  await cluster.settled()
  return cluster.client.list('pods', { namespace })
}
const namesOf = async (cluster) => (await podsOf(cluster)).map(({ metadata }) => metadata.generateName ?? metadata.name)

let uids: string[] = []

await t.test('an idle cluster writes nothing, and its workload controllers go dormant until there is a change', async (t) => {
  const cluster = await startCluster(t, { ...options, addons: 'logs,system' })
  const first = await podsOf(cluster)
  const controllers = ['deployment-controller', 'replicaset-controller', 'daemonset-controller', 'logs-addon']
  await until('the controllers are dormant', async () => {
    await cluster.clock.advance('20s')
    return (await cluster.actors()).every(({ name, state }) => state === 'dormant' || !controllers.includes(name))
  })
  t.strictSame(await podsOf(cluster), first)
  const proxy = first.find(({ metadata }) => metadata.generateName)
  await cluster.client.delete(proxy)
  uids = (await podsOf(cluster)).map(({ metadata }) => metadata.uid)
  t.equal(uids.length, first.length)
  t.notOk(uids.includes(proxy.metadata.uid))
  const template = { metadata: { annotations: { restartedAt: 'now' } } }
  await cluster.client.patch('daemonset/kube-proxy', { spec: { template } }, { namespace })
  uids = (await podsOf(cluster)).map(({ metadata }) => metadata.uid)
  const other = (await cluster.actors()).find(({ name, role }) => role === 'proxy' && name !== `proxy-${proxy.spec.nodeName}`)
  t.match(other, { state: 'dormant', restarts: 0 }, 'a rollout does not wake a dormant proxy')
})

await t.test('a restarted cluster keeps the same system pods, with restart counts of 0', async (t) => {
  const pods = await podsOf(await startCluster(t, options))
  t.strictSame(
    pods.map(({ metadata, status }) => [metadata.uid, status.containerStatuses[0].restartCount]),
    uids.map((uid) => [uid, 0]),
  )
})

await t.test("a disabled component loses its pods, and the user's replacement is an ordinary workload", async (t) => {
  const cluster = await startCluster(t, { ...options, disable: ['proxy'] })
  const controlPlane = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'].map((name) => `${name}-node-1`)
  t.strictSame(await namesOf(cluster), controlPlane)
  const labels = { 'k8s-app': 'kube-proxy' }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'kube-proxy', image: 'registry.k8s.io/kube-proxy' }] } }
  const spec = { selector: { matchLabels: labels }, template }
  await cluster.apply({ apiVersion: 'apps/v1', kind: 'DaemonSet', metadata: { name: 'kube-proxy', namespace }, spec })
  await cluster.settled()
  t.equal((await cluster.client.raw('/api/v1/nodes/node-2/proxy/pods')).items.length, 1)
})

await t.test("a start without the add-on removes its pods, and leaves the user's", async (t) => {
  const cluster = await startCluster(t, { ...options, addons: 'metrics' })
  t.strictSame(await namesOf(cluster), ['kube-proxy-', 'kube-proxy-'])
})

await t.test("turning the add-on off removes its node labels if its workloads still have Troupe's images", async (t) => {
  const own = { ...options, dataDir: join(root, 'second') }
  await (await startCluster(t, { ...own, addons: 'none' })).stop()
  const enabled = await startCluster(t, own)
  const pods = await enabled.client.list('pods', { namespace })
  t.equal(pods.filter(({ status }) => status.containerStatuses?.[0].ready).length, 6, 'the start that enables it waits for the pods')
  await enabled.stop()
  const cluster = await startCluster(t, { ...own, addons: 'none' })
  t.strictSame(await namesOf(cluster), [])
  for (const type of ['daemonsets', 'controllerrevisions']) t.strictSame(await cluster.client.list(type, { namespace }), [])
  t.strictSame(await cluster.client.list('nodes', { labelSelector: 'troupe.dev/local-node' }), [])
})
