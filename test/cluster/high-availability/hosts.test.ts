/** Three control-plane hosts on three etcd members, and two containerd workers that serve an application. One host fails at a time. */
import { setTimeout as pause } from 'node:timers/promises'
import t from 'tap'
import { configMaps, deployments, endpoints, events, pods, services } from '../../../src/kubernetes/client/resources.js'
import { until } from '../../support/cluster.js'
import { missingContainerd, startContainerd } from '../../support/containerd.js'
import { ControlPlane, leaseNames } from '../../support/control-plane.js'
import { enterHostNetwork, startHost } from '../../support/hosts.js'
import { joinArguments, joinHost, webPod, webService } from '../../support/join.js'
import { noTool } from '../../support/real-etcd.js'

await enterHostNetwork(missingContainerd || noTool('etcd'))
t.setTimeout(600_000)
const [w1, w2, ...hosts] = await Promise.all(['w1', 'w2', 'cp1', 'cp2', 'cp3'].map(startHost))
const plane = new ControlPlane(hosts, ['--kube-controller-manager-arg', 'node-monitor-grace-period=30s'])
let isWriting = true
t.teardown(() => {
  isWriting = false
  return Promise.all([plane.stop(), w1.kill(), w2.kill()])
})
await Promise.all([plane.start(), startContainerd(w1), startContainerd(w2)])
const inDefault = { namespace: 'default' }
let client = plane.client()

const addressesOf = async (name) => (await client.get(endpoints, name, inDefault)).subsets[0].addresses
const listed = (live) =>
  until(
    `the API servers are ${live.map(({ name }) => name)}`,
    async () => `${(await addressesOf('kubernetes')).map(({ ip }) => ip)}` === `${live.map(({ address }) => address)}`,
  )
await listed(hosts)
const token = JSON.parse((await hosts[0].troupe(['token', 'create', '--json']).exited).stdout)
await Promise.all([w1, w2].map((worker) => joinHost(worker, joinArguments(token))))

let replicas = 2
const { metadata, spec } = webPod('web')
const selector = { matchLabels: metadata.labels }
spec.topologySpreadConstraints = [
  { maxSkew: 1, topologyKey: 'kubernetes.io/hostname', whenUnsatisfiable: 'DoNotSchedule', labelSelector: selector },
]
await client.create(
  deployments,
  { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { replicas, selector, template: { metadata, spec } } },
  inDefault,
)
const [{ nodePort }] = (await client.create(services, webService('web'), inDefault)).spec.ports
const page = async ({ address }) => (await fetch(`http://${address}:${nodePort}`, { signal: AbortSignal.timeout(10_000) })).text()
const available = () => until(`${replicas} pods are ready`, async () => (await addressesOf('web')).length === replicas)
await available()
for (const worker of [w1, w2]) await until('the application responds', () => page(worker))

/** One writer for each API server, including the one that is failing. */
const acknowledged = new Map(hosts.map((host) => [host, []]))
const writers = hosts.map(async (host) => {
  const own = plane.client([host])
  for (let i = 0; isWriting; i++) {
    const name = `${host.name}-${i}`
    const write = own.create(configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } }, { ...inDefault, timeoutMs: 3000 })
    await Promise.allSettled([write.then(() => acknowledged.get(host).push(name)), pause(200)])
  }
})
function writesGoThrough(live) {
  const before = live.map((host) => acknowledged.get(host).length)
  return until('writes are acknowledged', () => live.every((host, i) => acknowledged.get(host).length > before[i] + 1))
}

for (const fault of ['killed', 'partitioned', 'paused'])
  await t.test(`the leader is ${fault}`, async (t) => {
    const victim = await plane.leader()
    const live = hosts.filter((host) => host !== victim)
    client = plane.client(live)
    await writesGoThrough(hosts)
    const recover = await plane.faults[fault](victim)
    t.same(await Promise.all([w1, w2].map(page)), ['web', 'web'], 'the application is served without a leader')
    // One new pod for each worker needs the controllers, the scheduler and both kubelets.
    replicas += 2
    await until('the Deployment is scaled', () => client.patch(deployments, 'web', 'merge', { spec: { replicas } }, inDefault))
    await Promise.all([available(), listed(live), writesGoThrough(live)])
    for (const lease of leaseNames) t.notOk(plane.leaders[lease].has(victim), `another host holds ${lease}`)
    await recover()
    await Promise.all([listed(hosts), writesGoThrough(hosts)])
  })

await t.test('no surplus pod was ever created', async (t) => {
  t.equal((await client.list(pods)).items.length, replicas)
  t.same((await client.list(events, { fieldSelector: 'reason=SuccessfulDelete' })).items, [])
})

await t.test('a worker is partitioned, and then killed', async (t) => {
  w1.partition()
  await until('its pods leave the Service', async () => (await addressesOf('web')).every(({ nodeName }) => nodeName === 'w2'))
  const served = () => until('the other worker serves every request', () => Promise.all(Array(10).fill(w2).map(page)))
  t.same(await served(), Array(10).fill('web'))
  await w1.kill()
  await writesGoThrough(hosts)
  t.same(await served(), Array(10).fill('web'))
})

await t.test('no acknowledged write is lost, and no two hosts led at once', async (t) => {
  isWriting = false
  await Promise.all(writers)
  const names = [...acknowledged.values()].flat()
  for (const host of hosts) {
    const stored = new Set((await plane.client([host]).list(configMaps, inDefault)).items.map(({ metadata }) => metadata.name))
    t.same(
      names.filter((name) => !stored.has(name)),
      [],
      `${host.name} has all ${names.length} writes`,
    )
  }
  t.same(plane.overlaps, [])
  for (const lease of leaseNames) t.equal(plane.leaders[lease].size, 1)
})
