/**
 * The components' metrics in a simulated cluster, read through a node's proxy subresource. The ports are upstream's: 10257 for the
 * controllers, 10259 for the scheduler, 10249 for the proxy, and 2381 for the store. A controller is dormant while it has no work.
 */
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import * as api from '../../../src/kubernetes/client/resources.js'
import { createActorTransport } from '../../../src/kubernetes/client/transport-actor.js'
import { idleCheckMs } from '../../../src/kubernetes/controllers/framework/activation/actor.js'
import { decreased, repeated, total } from '../../support/series.js'
import { playTests, podOf } from '../../support/simulated-cluster.js'

const workers = (node) => (node.type === 'worker' ? [node] : node.children.flatMap(workers))
const isDormant = (hand, name) => workers(hand.supervisor.tree()).find((one) => one.name === name).dormant === true
const untilDormant = (hand, name) => hand.until(`${name} is dormant`, async () => isDormant(hand, name))

async function get(hand, path, headers = {}) {
  const { status, body } = await createActorTransport(hand.context).request({ method: 'GET', path, headers })
  return { status, text: new TextDecoder().decode(body) }
}
const onPort = (port, path = 'metrics') => `/api/v1/nodes/node-1:${port}/proxy/${path}`
const scrape = async (hand, port) => (await get(hand, onPort(port))).text

const publisher = 'root-ca-certificate-publisher-controller'
const published = (text) => total(text, 'workqueue_work_duration_seconds_count', { name: 'root_ca_cert_publisher' })

await playTests(t, 'metrics', {
  'a scrape wakes no controller, and keeps none awake': async (t, { hand }) => {
    await hand.supervisor.activate('job-controller')
    let text = ''
    for (let waitedMs = 0; waitedMs < 3 * idleCheckMs; waitedMs += 500) {
      text = await scrape(hand, 10257)
      await sleep(hand.context.clock, 500)
    }
    t.ok(isDormant(hand, 'job-controller'))
    const before = workers(hand.supervisor.tree())
    for (const port of [10257, 10259, 10249, 2381]) t.strictSame(repeated(await scrape(hand, port)), [])
    await sleep(hand.context.clock, 1_000)
    const summary = (all) => all.map(({ name, dormant, incarnation }) => [name, dormant, incarnation])
    t.strictSame(summary(workers(hand.supervisor.tree())), summary(before))
    t.equal(total(text, 'workqueue_depth', { name: 'statefulset' }), 0, 'a controller that has never run has an empty queue')
  },

  'the work of a controller that is dormant again counts once, whether or not it was scraped meanwhile': async (t, { hand, remove }) => {
    for (let round = 0; round < 3; round++) {
      await untilDormant(hand, publisher)
      const before = await scrape(hand, 10257)
      await remove(api.configMaps, 'kube-root-ca.crt')
      await hand.until('it wakes', async () => !isDormant(hand, publisher))
      if (round === 1) await sleep(hand.context.clock, 1_000).then(() => scrape(hand, 10257))
      await untilDormant(hand, publisher)
      const after = await scrape(hand, 10257)
      t.strictSame(decreased(before, after), [])
      t.equal(published(after) - published(before), 5, 'a sync of each of four namespaces, and one after its own write')
      t.equal(published(await scrape(hand, 10257)), published(after))
    }
  },

  'a controller that crashes or does not respond keeps its counts': async (t, { hand }) => {
    const name = 'garbage-collector-controller'
    const before = await scrape(hand, 10257)
    hand.kill(name)
    t.strictSame(decreased(before, await scrape(hand, 10257)), [])
    await hand.until('it runs', async () => hand.supervisor.incarnation(name)?.isReady)
    const restarted = await scrape(hand, 10257)
    t.strictSame(decreased(before, restarted), [])
    await hand.faultTarget.faults.fault(name, { id: 'pause', layer: 'actor', type: 'pause' })
    t.strictSame(decreased(restarted, await scrape(hand, 10257)), [])
    await hand.faultTarget.faults.heal(name, 'pause')
  },

  'the scheduler counts each attempt, and the pods that wait now': async (t, { hand, create, settled, remove }) => {
    await create(api.pods, podOf('fits'))
    await create(api.pods, podOf('huge', { resources: { requests: { cpu: '9999' } } }))
    await settled(api.pods, 'fits', 'bound', ({ spec }) => spec.nodeName)
    await settled(api.pods, 'huge', 'refused', ({ status }) => status.conditions?.length > 0)
    const text = await scrape(hand, 10259)
    for (const name of ['scheduler_schedule_attempts_total', 'scheduler_scheduling_attempt_duration_seconds_count'])
      t.strictSame(
        ['scheduled', 'unschedulable', 'error'].map((result) => total(text, name, { result })),
        [1, 1, 0],
        name,
      )
    t.equal(total(text, 'scheduler_pod_scheduling_sli_duration_seconds_count', { attempts: '1' }), 1)
    t.equal(total(text, 'rest_client_requests_total', { method: 'POST', code: '201' }) >= 1, true)
    t.equal(total(text, 'scheduler_pending_pods', { queue: 'unschedulable' }), 1)
    await remove(api.pods, 'huge')
    await sleep(hand.context.clock, 1_000)
    t.equal(total(await scrape(hand, 10259), 'scheduler_pending_pods'), 0)
  },

  'the store counts its requests and its state': async (t, { hand, create }) => {
    const writes = (text) => total(text, 'grpc_server_handled_total', { grpc_method: 'Txn', grpc_code: 'OK' })
    const before = await scrape(hand, 2381)
    await create(api.configMaps, { metadata: { name: 'one' } })
    const after = await scrape(hand, 2381)
    t.ok(writes(after) > writes(before))
    t.equal(total(after, 'etcd_debugging_mvcc_keys_total'), total(before, 'etcd_debugging_mvcc_keys_total') + 1)
    t.equal(total(after, 'etcd_server_is_leader'), 1)
    t.strictSame(await get(hand, onPort(2381, 'health')), { status: 200, text: '{"health":"true","reason":""}' })
  },

  'the scheduler and the controllers need the permission for /metrics': async (t, { hand, create }) => {
    const grant = async (name, rule) => {
      const rbac = (resource, kind) => api.resourceType('rbac.authorization.k8s.io/v1', resource, kind, false)
      await create(rbac('clusterroles', 'ClusterRole'), { metadata: { name }, rules: [{ verbs: ['get'], ...rule }] })
      const binding = { metadata: { name }, roleRef: { kind: 'ClusterRole', name }, subjects: [{ kind: 'User', name: 'ann' }] }
      await create(rbac('clusterrolebindings', 'ClusterRoleBinding'), binding)
    }
    const paths = [onPort(10259), onPort(10257), onPort(10259, 'metrics/slis'), onPort(10259, 'healthz'), onPort(10249)]
    const codes = async () =>
      (await Promise.all(paths.map((path) => get(hand, path, { 'impersonate-user': 'ann' })))).map(({ status }) => status)
    t.strictSame(await codes(), [403, 403, 403, 403, 403])
    await grant('proxy', { apiGroups: [''], resources: ['nodes/proxy'] })
    t.strictSame(await codes(), [403, 403, 403, 200, 200])
    await grant('metrics', { nonResourceURLs: ['/metrics'] })
    t.strictSame(await codes(), [200, 200, 403, 200, 200])
  },

  "without ports of their own, components' series are served by the API server and the kubelet": async (t, { hand }) => {
    const server = (await get(hand, '/metrics')).text
    const kubelet = (await get(hand, '/api/v1/nodes/node-1/proxy/metrics')).text
    t.strictSame([...repeated(server), ...repeated(kubelet)], [])
    t.equal(total(server, 'scheduler_schedule_attempts_total', { result: 'scheduled' }), 1)
    t.ok(published(server) > 0)
    t.ok(total(server, 'workqueue_adds_total', { name: 'service-endpoints' }) > 0)
    t.equal(total(server, 'rest_client_requests_total'), undefined)
    t.ok(total(kubelet, 'kubeproxy_sync_proxy_rules_duration_seconds_count') > 0)
  },

  "a user's pod that holds a component's port on the node hides that component": async (t, { hand, create, remove }) => {
    const { spec, ...pod } = podOf('own', { ports: [{ containerPort: 10259, hostPort: 10259 }] })
    await create(api.pods, { ...pod, spec: { ...spec, nodeName: 'node-1', hostNetwork: true } })
    t.notMatch((await get(hand, onPort(10259))).text, 'scheduler_')
    t.equal((await get(hand, onPort(10257))).status, 200)
    await remove(api.pods, 'own')
    await sleep(hand.context.clock, 60_000)
    t.match((await get(hand, onPort(10259))).text, 'scheduler_')
  },

  'a component that is stopped fails its scrape and its health check': async (t, { hand }) => {
    await hand.supervisor.stopChild('scheduler')
    t.match(await get(hand, onPort(10259)), { status: 503, text: /Cannot reach .*scheduler/ })
    t.equal((await get(hand, onPort(10259, 'healthz'))).status, 500)
    t.equal(total((await get(hand, onPort(10259, 'metrics/slis'))).text, 'kubernetes_healthcheck'), 0)
    t.equal((await get(hand, '/metrics')).status, 200)
  },
})
