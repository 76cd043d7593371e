/** Snapshots of metrics, and the series of work queues, the proxy and API clients. The tests move the clock by hand. */
import t from 'tap'
import { createMetrics, exponentialBuckets, renderSnapshot, sumSnapshots } from '../../../src/base/metrics.js'
import { metricsPortOf, metricsPortSource, metricsPorts } from '../../../src/base/pod-route.js'
import { createQueueMetrics } from '../../../src/base/queue-metrics.js'
import { resolveOptions } from '../../../src/cluster/config/options.js'
import { podNetworkConfig, withPodNetwork } from '../../../src/cluster/threads/topology/pod-network.js'
import { withRequestMetrics } from '../../../src/kubernetes/client/request-metrics.js'
import { createWorkQueue } from '../../../src/kubernetes/client/workqueue.js'
import { ProxyMetrics } from '../../../src/kubernetes/node/proxy/metrics.js'
import { repeated, total } from '../../support/series.js'

function fixture() {
  const clock = { ms: 0, now: () => 1_000_000 + clock.ms, monotonic: () => clock.ms, after: () => ({ cancel() {} }) }
  const metrics = createMetrics()
  return { clock, metrics, context: { clock, steadyClock: clock, metrics }, read: (name, labels?) => total(metrics.text(), name, labels) }
}

t.test('sumSnapshots adds series with the same name and labels, and does not modify its inputs', async (t) => {
  const [a, b] = [createMetrics(), createMetrics()]
  for (const [metrics, value] of [
    [a, 1],
    [b, 5],
  ]) {
    metrics.counter('c_total', 'help').add(value, { x: 'shared' })
    metrics.counter('c_total', 'help').add(1, { x: `own ${value}` })
    metrics.histogram('h', 'help', [2, 8]).observe(value)
  }
  const snapshots = [a.snapshot(), b.snapshot()]
  const text = renderSnapshot(sumSnapshots(snapshots))
  t.strictSame(repeated(text), [])
  t.match(text, 'c_total{x="shared"} 6\nc_total{x="own 1"} 1\nc_total{x="own 5"} 1\n')
  t.match(text, 'h_bucket{le="2"} 1\nh_bucket{le="8"} 2\nh_bucket{le="+Inf"} 2\nh_sum 6\nh_count 2\n')
  t.equal(renderSnapshot(sumSnapshots(snapshots)), text)
})

t.test("histogram bounds are printed as in upstream's output", async (t) => {
  const metrics = createMetrics()
  metrics.histogram('h', 'help', [...exponentialBuckets(1e-8, 10, 6), 100_000, 1e6, 4_194_304]).observe(0)
  t.equal(
    [...metrics.text().matchAll(/le="(.*)"/g)].map(([, bound]) => bound).join(' '),
    '1e-08 1e-07 1e-06 9.999999999999999e-06 9.999999999999999e-05 0.001 100000 1e+06 4.194304e+06 +Inf',
  )
})

t.test('a work queue counts as client-go does', async (t) => {
  const { clock, metrics, read } = fixture()
  const queue = createWorkQueue(clock, { metrics: createQueueMetrics(metrics, clock, 'q') })
  const state = () =>
    ['adds_total', 'depth', 'unfinished_work_seconds', 'longest_running_processor_seconds'].map((one) => read(`workqueue_${one}`))
  t.strictSame(state(), [0, 0, 0, 0])
  for (const key of ['a', 'b', 'a']) queue.add(key)
  t.strictSame(state(), [2, 2, 0, 0], 'a waiting key is added once')
  clock.ms = 1_000
  await queue.next()
  clock.ms = 3_000
  await queue.next()
  queue.add('a')
  queue.add('a')
  clock.ms = 4_000
  t.strictSame(state(), [3, 1, 4, 3], 'a key that is added during its work waits')
  queue.done('a')
  queue.addRateLimited('b')
  t.strictSame(state(), [3, 1, 1, 1])
  await queue.next()
  t.strictSame(
    ['queue_duration_seconds_sum', 'work_duration_seconds_sum', 'retries_total'].map((one) => read(`workqueue_${one}`)),
    [5, 3, 1],
  )
  queue.add('c')
  queue.shutDown()
  t.strictSame(state(), [4, 0, 0, 0])
  createQueueMetrics(metrics, clock, 'q').added('a')
  t.strictSame(state(), [5, 1, 0, 0], 'the queue after a reset continues the counters')
})

t.test('the proxy times a change until the sync that includes it has ended', async (t) => {
  const { clock, context, read } = fixture()
  const proxy = new ProxyMetrics(context)
  const slice = (atMs) => ({
    metadata: { annotations: { 'endpoints.kubernetes.io/last-change-trigger-time': new Date(1_000_000 + atMs).toISOString() } },
  })
  const programming = () => ['count', 'sum'].map((part) => read(`kubeproxy_network_programming_duration_seconds_${part}`))
  const pending = () => read('kubeproxy_sync_proxy_rules_endpoint_changes_pending')
  clock.ms = 3_000
  proxy.slices.add(slice(-60_000))
  proxy.slices.add(slice(1_000))
  proxy.beginSync()
  t.strictSame([pending(), ...programming()], [2, 0, 0], 'a sync that fails applies nothing')
  const applied = proxy.beginSync()
  proxy.slices.update(slice(1_000), slice(2_000))
  proxy.slices.update(slice(2_000), slice(2_000))
  clock.ms = 5_000
  applied()
  t.strictSame([pending(), ...programming()], [2, 1, 4], 'changes before the start or during the sync are not timed')
  proxy.beginSync()()
  t.strictSame([pending(), ...programming()], [0, 2, 7])
  t.equal(read('kubeproxy_sync_proxy_rules_duration_seconds_sum'), 2)
})

t.test('requests are counted by their outcome', async (t) => {
  const { clock, context, read } = fixture()
  const send = async ({ path }) => {
    clock.ms += 2_000
    if (path === 'lost') throw new Error('lost')
    return { status: Number(path) }
  }
  const transport = withRequestMetrics({ request: send, open: send }, context)
  await transport.request({ method: 'PUT', path: '409' })
  await transport.open({ method: 'GET', path: '200' })
  await t.rejects(transport.request({ method: 'PUT', path: 'lost' }), /lost/)
  t.strictSame(
    ['409', '200', '<error>', '500'].map((code) => read('rest_client_requests_total', { code })),
    [1, 1, 1, 0],
  )
  t.equal(read('rest_client_request_duration_seconds_sum', { verb: 'PUT' }), 4)
})

t.test('metricsPortOf recognizes only the reserved source addresses', async (t) => {
  for (const component of Object.keys(metricsPorts))
    t.strictSame(metricsPortOf(`${metricsPortSource({ component, number: 3 })}:40000`), { component, number: 3 })
  for (const remote of ['127.0.0.1:245', '127.0.250.2:1', '127.0.244.1:1', '10.127.0.245:1', '1127.0.245.1:1'])
    t.equal(metricsPortOf(remote), undefined)
})

t.test("nodes keep the control plane's ports free unless the components have pods", async (t) => {
  const portsOf = (options) =>
    podNetworkConfig(withPodNetwork(resolveOptions({ runtime: 'oci', ...options })), { port: 1, runtimeSocket: '/s' }).controlPlane
  t.equal(portsOf({}), undefined)
  t.strictSame(portsOf({ addons: 'system' }), ['scheduler', 'controllers', 'store'])
})
