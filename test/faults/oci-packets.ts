/** Run by oci.test.ts: delay, duplication and corruption, by netem if the kernel has it and otherwise by the packet relay. */
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { toolPath } from '../../src/base/machine/host-tools.js'
import { openImageStore } from '../../src/library/index.js'
import { startCluster, until } from '../support/cluster.js'
import { nodePortService, pod } from '../support/network-cluster.js'
import { programsOf } from '../support/troupe.js'

await (await openImageStore()).import(process.env.ARCHIVE)
const cluster = await startCluster(t, { runtime: 'oci', nodes: 2, replicas: 1 })
const { client, chaos } = cluster
const test = (name, body) => t.test(name, { timeout: 300_000 }, body)
const serve = 'cd /tmp; head -c 2000000 /dev/urandom >big; md5sum <big >sum; exec httpd -f'
const busybox = (name, nodeName, script) =>
  pod(name, { image: 'busybox', command: ['sh', '-c', script] }, { nodeName, terminationGracePeriodSeconds: 0 })
await cluster.apply([
  busybox('server', 'node-2', serve),
  busybox('client', 'node-1', 'sleep 999'),
  busybox('neighbour', 'node-2', 'sleep 999'),
  nodePortService('server', { name: 'http', port: 80 }, { name: 'dns', port: 53, protocol: 'UDP' }),
])
const [serverIp, , neighbourIp] = await Promise.all(
  ['server', 'client', 'neighbour'].map(
    async (name) => (await cluster.waitFor(`pod/${name}`, 'Ready', { timeoutMs: 200_000 })).status.podIP,
  ),
)
const { clusterIP } = (await client.get('service/server')).spec

const sh = async (name, script) => (await client.exec(`pod/${name}`, ['sh', '-c', `exec 2>&1; ${script}; true`])).stdout
const app = (name) => ({ selector: { labelSelectors: { app: name } } })
const traffic = (from, to, effects) => ({ type: 'pod-traffic', ...app(from), target: app(to), ...effects })
const eventually = (what, condition) => until(what, condition, 100_000)
const sumFrom = (from, seconds) => sh(from, `timeout ${seconds} wget -qO- ${clusterIP}/sum`)
const ping = (from, address, seconds = 60) => sh(from, `ping -c 1 -W ${seconds} ${address}`)
const pingMs = async (from, address) => Number(/time=([\d.]+)/.exec(await ping(from, address))?.[1])
const forever = { delay: { latency: '200s' } }

async function counter(name, protocol, field) {
  const [fields, values] = (await sh(name, `grep ^${protocol}: /proc/net/snmp`)).split('\n').map((line) => line.split(' '))
  return Number(values[fields.indexOf(field)])
}

async function under(fault, action) {
  const { id } = await chaos.inject(fault)
  return action().finally(() => chaos.heal(id))
}

for (const from of ['client', 'neighbour'])
  await eventually(`${from} reaches the Service`, async () => /^\w{32} /.test(await sumFrom(from, 5)))
const sum = await sumFrom('client', 60)

test('delays add up along a round trip, on one node and between nodes', async (t) => {
  const delay = { latency: '150ms', jitter: '50ms' }
  await under(traffic('server', 'neighbour', { delay, direction: 'both' }), async () => t.ok((await pingMs('neighbour', serverIp)) >= 200))
  await under({ type: 'pod-traffic', ...app('client'), delay }, async () => t.ok((await pingMs('client', serverIp)) >= 100))
})

test('traffic that the fault does not select passes', async (t) => {
  const found = await under(traffic('client', 'server', forever), () =>
    Promise.all([ping('client', serverIp, 1), ping('client', neighbourIp), ping('neighbour', serverIp)]),
  )
  t.match(found, [/ 0 packets received/, / 1 packets received/, / 1 packets received/])
})

test('UDP through a Service is duplicated', async (t) => {
  // Nothing listens on the port, so the kernel counts each datagram with a valid checksum as NoPorts.
  const received = () => counter('server', 'Udp', 'NoPorts')
  for (const from of ['client', 'neighbour']) {
    const [before, sentBefore] = [await received(), await counter(from, 'Udp', 'OutDatagrams')]
    await under(traffic(from, 'server', { duplicate: { duplicate: 100 } }), async () => {
      await sh(from, `nslookup -type=a -retry=1 -timeout=1 twice.test ${clusterIP}`)
      const sent = (await counter(from, 'Udp', 'OutDatagrams')) - sentBefore
      t.ok(sent > 0)
      await eventually('each datagram arrives twice', async () => (await received()) === before + 2 * sent)
    })
  }
})

test('TCP detects corruption, and delivers the file intact', async (t) => {
  const effects = { corrupt: { corrupt: 3 }, duplicate: { duplicate: 5 }, delay: { latency: '2ms', jitter: '1ms' } }
  t.equal(await under(traffic('server', 'client', effects), () => sh('client', `wget -qO- ${clusterIP}/big | md5sum`)), sum)
  // Connection tracking on a node drops damaged packets. On this path, the damage comes after it.
  await under(traffic('neighbour', 'server', { corrupt: { corrupt: 100 } }), () =>
    eventually('the server counts a bad checksum', async () => {
      await sh('neighbour', `for i in 1 2 3 4 5 6; do timeout 1 wget -qO- ${clusterIP}/sum & done; wait`)
      return (await counter('server', 'Tcp', 'InCsumErrors')) > 0
    }),
  )
})

test('a NetworkPolicy also denies the packets of a fault', async (t) => {
  const spec = {
    podSelector: { matchLabels: { app: 'server' } },
    ingress: [{ from: [{ podSelector: { matchLabels: { app: 'client' } } }] }],
  }
  await cluster.apply({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'only-client' }, spec })
  const accepted = () => counter('server', 'Tcp', 'PassiveOpens')
  await eventually('the policy is in force', async () => / 0 packets received/.test(await ping('neighbour', serverIp, 1)))
  const before = await accepted()
  const senders = { selector: { expressionSelectors: [{ key: 'app', operator: 'In', values: ['client', 'neighbour'] }] } }
  await under({ ...traffic('client', 'server', { delay: { latency: '1ms' } }), ...senders }, async () => {
    t.match(await ping('neighbour', serverIp, 1), / 0 packets received/)
    t.not(await sumFrom('neighbour', 1), sum)
    t.equal(await accepted(), before)
    t.equal(await sumFrom('client', 60), sum)
  })
  await client.delete('networkpolicy/only-client')
  await eventually('the policy is gone', async () => (await sumFrom('neighbour', 2)) === sum)
})

const env = { PATH: toolPath() }
const processes = (program) => programsOf(process.pid).flatMap(({ pid, command }) => (command.includes(program) ? [pid] : []))
const relays = () => processes('packet-relay-main')

const server = processes('oci/server').at(-1)
const user = process.getuid() === 0 ? [] : [`--user=/proc/${server}/ns/user`, '--preserve-credentials']

/** The links and tables of the client and of the nodes. */
async function networkState() {
  const nodes = readFileSync(`/proc/${server}/mounts`, 'utf8').match(/\S+\/netns\/nod\w+(?= nsfs)/g)
  const namespaces = [...nodes.map((path) => `/proc/${server}/root${path}`), ...processes('sleep 999').map((pid) => `/proc/${pid}/ns/net`)]
  return namespaces
    .map((path) => execFileSync('nsenter', [...user, `--net=${path}`, 'sh', '-c', 'ip -br link; nft list tables'], { env }))
    .join()
}

function relayCases() {
  test('healing delivers the held packets, spares other faults, and leaves nothing behind', async (t) => {
    const echoes = () => counter('server', 'Icmp', 'InEchos')
    const before = await echoes()
    await under(traffic('neighbour', 'server', forever), async () => {
      await under(traffic('client', 'server', forever), async () => {
        await ping('client', serverIp, 1)
        t.equal(await echoes(), before)
        t.match(await networkState(), /table netdev fault/)
        t.equal(relays().length, 1)
      })
      await eventually('the held request arrives', async () => (await echoes()) === before + 1)
      t.match(await ping('neighbour', serverIp, 1), / 0 packets received/)
    })
    t.notMatch(await networkState(), /fault/)
    t.same(relays(), [])
  })

  test('a fault outlives a killed relay, and healing reports the interruption', async (t) => {
    const { id } = await chaos.inject(traffic('client', 'server', { delay: { latency: '200ms' } }))
    process.kill(relays()[0], 'SIGKILL')
    await eventually('packets are delayed again', async () => Number(/time=([\d.]+)/.exec(await ping('client', serverIp, 1))?.[1]) >= 200)
    await t.rejects(chaos.heal(id), {
      code: 'InjectionFailed',
      message: /not always in force in default\/client: the packet relay failed: it ended with SIGKILL/,
    })
    t.equal(await sumFrom('client', 60), sum)
    await eventually('nothing is left', async () => !/fault/.test(await networkState()) && relays().length === 0)
  })

  test('a fault ends with its pod', async (t) => {
    await under(traffic('client', 'server', forever), async () => {
      await client.delete('pod/client')
      await eventually('the relay ends', () => relays().length === 0)
      t.notMatch(await networkState(), /fault/)
    })
  })

  test('without koffi, the fault is refused with both causes', async (t) => {
    const koffi = fileURLToPath(new URL('.', import.meta.resolve('koffi')))
    execFileSync('nsenter', [...user, `--mount=/proc/${server}/ns/mnt`, 'mount', '-t', 'tmpfs', 'none', koffi], { env })
    const fault = traffic('neighbour', 'server', forever)
    const message = /the kernel lacks sch_netem .* koffi does not load/
    await t.rejects(chaos.inject(fault), { code: 'InjectionFailed', message })
    await t.rejects(chaos.run({ name: 'p', duration: '2m', steps: [{ at: '1m', fault }] }).result, { code: 'InvalidPlan', message })
    t.equal(await sumFrom('neighbour', 60), sum)
  })
}

if (spawnSync('unshare', '-rn tc qdisc add dev lo root netem'.split(' '), { env }).status !== 0) relayCases()
