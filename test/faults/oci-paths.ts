/** Run by oci.test.ts: a network fault with a target covers every path between the selected pods, and no other traffic. */
import t from 'tap'
import { openImageStore } from '../../src/library/index.js'
import { startCluster, until } from '../support/cluster.js'
import { nodePortService, pod } from '../support/network-cluster.js'

await (await openImageStore()).import(process.env.ARCHIVE)
const cluster = await startCluster(t, { runtime: 'oci', nodes: 2, replicas: 1 })
const { client, chaos } = cluster
const test = (name, body) => t.test(name, { timeout: 300_000 }, body)
const serve = `cd /tmp; echo ok >index.html; head -c 100000 /dev/zero >big; touch lines
  nc -ll -p 81 -e sh -c 'cat >>lines' & exec httpd -f`
const busybox = (name, nodeName, script, more = {}) =>
  pod(name, { image: 'busybox', command: ['sh', '-c', script], ...more }, { nodeName, terminationGracePeriodSeconds: 0 })
const service = nodePortService(
  'server',
  { name: 'http', port: 80, nodePort: 30080 },
  { name: 'lines', port: 81 },
  { name: 'dns', port: 53, protocol: 'UDP' },
)
await cluster.apply([
  busybox('server', 'node-2', serve, { ports: [{ containerPort: 80, hostPort: 8080 }] }),
  busybox('client', 'node-1', 'sleep 999'),
  busybox('other', 'node-1', 'sleep 999'),
  busybox('neighbour', 'node-2', 'sleep 999'),
  { ...service, spec: { ...service.spec, type: 'LoadBalancer', loadBalancerClass: 'example.com/none' } },
])
const [server] = await Promise.all(
  ['server', 'client', 'other', 'neighbour'].map((name) => cluster.waitFor(`pod/${name}`, 'Ready', { timeoutMs: 200_000 })),
)
const status = { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } }
const { clusterIP } = (await client.patch('service/server', { status }, { type: 'merge', subresource: 'status' })).spec
const addressOf = ({ status }) => status.addresses.find(({ type }) => type === 'InternalIP').address
const [near, far] = (await client.list('nodes')).map(addressOf)
const paths = [server.status.podIP, clusterIP, `${near}:30080`, `${far}:30080`, `${far}:8080`, '192.0.2.1']

const sh = async (name, script) => (await client.exec(`pod/${name}`, ['sh', '-c', script])).stdout
const app = (name) => ({ selector: { labelSelectors: { app: name } } })

/** The addresses from which a pod can download the large file. */
async function reachable(from, seconds, addresses = paths) {
  const one = (address) => `(timeout ${seconds} wget -qO /dev/null ${address}/big && echo ${address}) &`
  const reached = (await sh(from, `${addresses.map(one).join('\n')}\nwait`)).split('\n')
  return addresses.filter((address) => reached.includes(address))
}

async function under(fault, action) {
  const { id } = await chaos.inject(fault)
  return action().finally(() => chaos.heal(id))
}

const allReachable = (from) => until(`${from} reaches the server`, async () => (await reachable(from, 5)).length === paths.length, 100_000)
await Promise.all(['client', 'neighbour'].map(allReachable))

const effects = {
  partition: { type: 'pod-partition' },
  loss: { type: 'pod-traffic', loss: { loss: 100 } },
  delay: { type: 'pod-traffic', delay: { latency: '200s' } },
  // No packet fits into this bucket.
  bandwidth: { type: 'pod-traffic', bandwidth: { rate: '1kbps', limit: 1, buffer: 40 } },
}

for (const [name, effect] of Object.entries(effects))
  test(`${name} covers the pod IP, ClusterIP, NodePorts, hostPort and load balancer`, async (t) => {
    for (const [from, direction] of [
      ['client', 'to'],
      ['client', 'from'],
      ['neighbour', 'to'],
      ['neighbour', 'from'],
    ]) {
      const fault = { ...effect, ...app(from), target: app('server'), direction }
      const found = await under(fault, () => Promise.all([reachable(from, 1), reachable('other', 60)]))
      t.same(found, [[], paths], `${direction}, for ${from}`)
    }
    t.same([await reachable('client', 60), await reachable('neighbour', 60)], [paths, paths], 'healed')
  })

test('a one-way partition stops UDP through a Service in that direction only', async (t) => {
  const query = (from, name) => sh(from, `timeout 1 nslookup -type=a ${name} ${clusterIP} 2>&1; true`)
  // Nothing listens on the port, so the kernel counts each query as NoPorts and refuses it.
  const received = () => sh('server', `awk '/^Udp: [0-9]/ { print $3 }' /proc/net/snmp`).then(Number)
  const partition = (direction) => ({ type: 'pod-partition', ...app('client'), target: app('server'), direction })
  const before = await received()
  await under(partition('to'), () => query('client', 'cut.test'))
  t.equal(await received(), before)
  await under(partition('from'), () =>
    until('a query arrives', async () => {
      t.notMatch(await query('client', 'open.test'), /refused/)
      return (await received()) > before
    }),
  )
})

test('a partition stalls an established connection, which resumes afterwards', async (t) => {
  const lines = () => sh('server', 'cat /tmp/lines')
  await sh('client', `echo before >/tmp/out; (tail -f /tmp/out | nc ${clusterIP} 81) >/dev/null 2>&1 &`)
  await until('the connection is open', async () => (await lines()) === 'before\n')
  await under({ type: 'pod-partition', ...app('client'), target: app('server') }, async () => {
    await sh('client', 'echo during >>/tmp/out')
    await until('the line is retransmitted', async () =>
      /:0051 01 0+[1-9A-F]\S* 01:\S+ 0+[1-9]/.test(await sh('client', 'cat /proc/net/tcp')),
    )
    t.equal(await lines(), 'before\n')
  })
  await until('the line arrives', async () => (await lines()) === 'before\nduring\n', 100_000)
})

test('a partition covers the NodePort of a node that is added later', async (t) => {
  const partition = { type: 'pod-partition', ...app('client'), target: app('server'), direction: 'both' }
  await under(partition, async () => {
    const path = [`${addressOf(await cluster.nodes.add())}:30080`]
    await until('the NodePort is open', async () => (await reachable('other', 5, path)).length === 1, 100_000)
    t.same(await reachable('client', 1, path), [])
  })
})

test('a partition of a pod from itself has no effect', async (t) => {
  const { id, actors } = await chaos.inject({ type: 'pod-partition', ...app('server'), target: app('server') })
  t.same([actors, await reachable('server', 60, [clusterIP])], [[], [clusterIP]])
  await chaos.heal(id)
})
