/** Run by oci.test.ts: Chaos Mesh's network, HTTP and DNS resources, as an ordinary user. */
import t from 'tap'
import { openImageStore } from '../../src/library/index.js'
import { startCluster } from '../support/cluster.js'
import { pod, readinessProbe } from '../support/network-cluster.js'
import { meshFault } from './support.js'

await (await openImageStore()).import(process.env.ARCHIVE)
const cluster = await startCluster(t, { runtime: 'oci', nodes: 1, replicas: 1 })
const serve = `cd /tmp; echo -n '{"a":1}' >index.html; echo -n two >two; head -c 300000 /dev/zero >big; exec httpd -f`
const container = { image: 'busybox', command: ['sh', '-c', serve], readinessProbe: { ...readinessProbe, failureThreshold: 1000 } }
const names = ['web', 'client', 'other']
const waitFor = (name, condition) => cluster.waitFor(`pod/${name}`, condition, { timeoutMs: 120_000 })
await cluster.apply(names.map((name) => pod(name, container)))
const [
  {
    status: { podIP },
  },
] = await Promise.all(names.map((name) => waitFor(name, 'Ready')))

const test = (name, body) => t.test(name, { timeout: 300_000 }, body)
const sh = async (name, script) => (await cluster.client.exec(`pod/${name}`, ['sh', '-c', `exec 2>&1; ${script}`])).stdout
const get = (from, path = '', seconds = 25) => sh(from, `timeout ${seconds} wget -qO- ${podIP}/${path} || echo failed`)
const app = (name) => ({ mode: 'all', selector: { labelSelectors: { app: name } } })
const page = '{"a":1}'

async function under(kind, spec, action) {
  const { id } = await cluster.chaos.inject(meshFault(kind, { ...app('web'), ...spec }))
  return action().finally(() => cluster.chaos.heal(id))
}

test('NetworkChaos affects only the traffic to its target', async (t) => {
  const both = () => Promise.all([get('client', 'big', 1), get('other')])
  for (const spec of [
    { action: 'partition' },
    { action: 'partition', direction: 'from' },
    { action: 'loss', loss: { loss: '99.99' }, direction: 'both' },
    { action: 'bandwidth', bandwidth: { rate: '1kbps', limit: 3000, buffer: 2000 } },
  ]) {
    t.match(await under('NetworkChaos', { ...spec, target: app('client') }, both), [/failed\n$/, page], spec.action)
    t.equal((await get('client', 'big')).length, 300_000, 'healed')
  }
  const toPort = (port, seconds) =>
    under('NetworkChaos', { ...app('client'), action: 'partition', externalTargets: [`${podIP}/32:${port}`] }, () =>
      get('client', '', seconds),
    )
  t.match([await toPort(80, 1), await toPort(81)], [/failed/, page])
  const bandwidth = { rate: '1mbps', limit: 3000, buffer: 2000, peakrate: 1_000_000, minburst: 2000 }
  await t.rejects(under('NetworkChaos', { action: 'bandwidth', bandwidth }, both), /peakrate .* must be above rate/)
})

test("netem's faults act", async (t) => {
  for (const [action, settings, seconds, expected] of [
    ['delay', { latency: '3s', jitter: '1ms' }, 1, /failed/],
    ['duplicate', { duplicate: '100' }, 25, /^\0+$/],
    ['corrupt', { corrupt: '100' }, 1, /failed/],
    ['loss', { loss: '100', correlation: '25' }, 1, /failed/],
  ]) {
    t.match(await under('NetworkChaos', { action, [action]: settings }, () => get('client', 'big', seconds)), expected, action)
  }
  t.equal(await get('client'), page)
})

test('a plan with a fault that this machine cannot inject is refused before its first step', async (t) => {
  await cluster.apply(pod('host', { image: 'busybox', command: ['sleep', '999'] }, { hostNetwork: true }))
  await waitFor('host', 'Ready')
  const bandwidth = { rate: '1mbps', limit: 3000, buffer: 2000, peakrate: 1_000_000, minburst: 2000 }
  for (const [fault, message] of [
    [{ type: 'pod-traffic', bandwidth }, /peakrate .* must be above rate/],
    [{ type: 'pod-stress', stressors: { cpu: { workers: 1 } } }, /cannot create cgroups/],
    [{ type: 'pod-partition', externalTargets: 'nowhere.invalid' }, /nowhere.invalid/],
    [{ type: 'pod-dns', action: 'error', ...app('host') }, /default\/host: the pod uses hostNetwork/],
  ]) {
    const steps = [{ fault: { type: 'kill', actors: 'scheduler' } }, { at: '1m', fault: { ...app('web'), ...fault } }]
    const { result } = cluster.chaos.run({ name: 'p', duration: '2m', steps }, { onEvent: () => t.fail('the plan started') })
    await t.rejects(result, { code: 'InvalidPlan', message })
  }
})

test("HTTPChaos acts on the pod's port", async (t) => {
  const http = (spec, action = () => get('client')) => under('HTTPChaos', { target: 'Request', port: 80, ...spec }, action)
  t.match(await http({ abort: true, path: '/t*' }, () => Promise.all([get('client', 'two'), get('client')])), [/failed/, page])
  t.match(await http({ delay: '1m' }, () => get('client', '', 1)), /failed/)
  t.equal(await http({ replace: { path: '/two' } }), 'two')
  t.match(await http({ target: 'Response', code: 200, replace: { code: 503 } }), /503/)
  t.equal(await http({ target: 'Response', patch: { body: { type: 'JSON', value: '{"b":2}' } } }), '{"a":1,"b":2}')
  t.equal(await get('client'), page)
})

test('DNSChaos falsifies only the matching names', async (t) => {
  const lookup = (name) => sh('web', `nslookup -type=a ${name}`)
  const real = 'kubernetes.default.svc.cluster.local'
  const found = /Name:.*\nAddress: \d/
  t.match(await under('DNSChaos', { action: 'error', patterns: ['kube?netes.*'] }, () => lookup(real)), /SERVFAIL/)
  const { spec } = await cluster.client.get('service/kubernetes')
  t.match(await under('DNSChaos', { action: 'random', patterns: ['shop.test'] }, () => Promise.all([lookup('shop.test'), lookup(real)])), [
    found,
    `Address: ${spec.clusterIP}\n`,
  ])
  t.match(await lookup(real), found)
})
