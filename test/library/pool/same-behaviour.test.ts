/** The same tests on a cluster in this process, one behind its API server, and one from the pool. */
import { V1ConfigMap } from '@kubernetes/client-node/dist/gen/models/V1ConfigMap.js'
import t from 'tap'
import '../../../src/library/pool.js'
import { leaseFromPool } from '../../../src/cluster/threads/remote/pool-lease.js'
import { connectCluster } from '../../../src/library/index.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'

t.setTimeout(600_000)
const options = { nodes: 1, runtime: 'sim', replicas: 1 }
const configMap = (name, data = {}) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data })
const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, spec: { containers: [{ name: 'c', image: 'nginx' }] } }

async function find(items, matches) {
  for await (const item of items) if (matches(item)) return item
}

const cases = {
  async 'values that JSON lacks'(t, { client, apply, waitFor }) {
    const model = Object.assign(new V1ConfigMap(), { metadata: { name: 'model' } })
    t.equal((await client.create(model)).kind, 'ConfigMap')
    t.ok(await waitFor(model, 'exists', { timeoutMs: Number.POSITIVE_INFINITY }))
    await t.rejects(client.get(model, { timeoutMs: Number.NaN }), { code: 'InvalidOption' })
    const body = Buffer.from(JSON.stringify(configMap('bytes', { text: 'é' })))
    t.same((await client.raw('/api/v1/namespaces/default/configmaps', { method: 'POST', body })).data, { text: 'é' })
    const [stored] = await apply({ ...pod, spec: { ...pod.spec, terminationGracePeriodSeconds: 2n ** 60n + 1n } }, { dryRun: true })
    t.equal(stored.spec.terminationGracePeriodSeconds, 2n ** 60n + 1n)
    const large = [1, 2, 3, 4].map((i) => configMap(`large-${i}`, { text: 'é'.repeat(450_000) }))
    t.ok((await apply(large, { dryRun: true })).every(({ data }) => data.text === large[0].data.text))
  },
  async 'errors, warnings and aborts'(t, cluster) {
    await t.rejects(cluster.client.get('cm/none'), { name: 'CodedError', code: 'NotFound', details: { code: 404 } })
    await t.rejects(cluster.apply('none.yaml'), { code: 'FileUnusable' })
    await t.rejects(cluster.reset({ resourceVersion: '1' }), { code: 'InvalidOption' })
    await t.rejects(cluster.nodes.add({ nmae: 'x' }), { code: 'InvalidOption' })
    await t.rejects(cluster.federation.members(), { code: 'NotAHub' })
    t.throws(() => cluster.cloud.instances(), { code: 'AddonDisabled' })
    t.throws(() => cluster.client.watch('pods', { labelSelector: 1 }), { code: 'InvalidOption' })
    await t.rejects(cluster.client.list('pods', { namespce: 'x' }), { code: 'InvalidOption', message: 'did you mean "namespace"?' })
    const warnings = t.capture(process, 'emitWarning')
    await cluster.client.list('endpoints')
    t.match(warnings.args(), [[/v1 Endpoints is deprecated/, 'TroupeWarning', 'TROUPE_API_WARNING']])
    await t.rejects(cluster.client.create(configMap('never'), { signal: AbortSignal.abort('why') }), { code: 'Aborted', cause: 'why' })
    for (const condition of ['exists', () => true]) {
      const cancel = new AbortController()
      const waiting = cluster.waitFor('cm/never', condition, { signal: cancel.signal })
      await cluster.client.version()
      cancel.abort('enough')
      await t.rejects(waiting, { code: 'Aborted', cause: 'enough', message: /Cannot wait for cm\/never/ })
    }
  },
  async predicates(t, { apply, waitFor }) {
    await apply(configMap('a', { n: '1' }))
    t.equal((await waitFor('cm/a', async ({ data }) => data.n === '2' || void (await apply(configMap('a', { n: '2' }))))).data.n, '2')
    const failing = (predicate) => waitFor('cm/a', predicate, { timeoutMs: 100 }).catch((error) => error)
    t.equal((await failing(() => new Promise(() => {}))).code, 'WaitTimeout')
    t.equal((await failing(() => false)).code, 'WaitTimeout')
    await until('the note', async () => /ms\nThe predicate threw: .*'y'/.test((await failing(({ x }) => x.y)).message))
  },
  async 'checkpoints, pods, nodes and the clock'(t, cluster) {
    await cluster.apply(pod)
    await cluster.pods.writeLog('p', 'hello')
    t.match(await cluster.client.logs('p'), /hello/)
    const forward = await cluster.client.portForward('p', 80)
    await forward.close()
    await t.rejects(fetch(forward.url), { cause: { code: 'ECONNREFUSED' } })
    const checkpoint = await cluster.checkpoint()
    await cluster.nodes.add({ name: 'more' })
    t.equal(cluster.nodes.list().length, 2)
    await cluster.reset(checkpoint)
    t.same([cluster.nodes.list().length, (await cluster.client.list('pods')).length], [1, 1])
    const before = cluster.clock.now()
    await cluster.clock.advance('1d')
    t.equal(Math.round((cluster.clock.now() - before) / 3_600_000), 24)
    const api = apiOf(await cluster.kubeconfigFor({ user: 'u' }))
    t.same([api.server, (await api.request('GET', '/api/v1/pods')).status], [cluster.server, 403])
    api.close()
  },
  async 'streams and waits outlive the API server'(t, cluster) {
    const watch = cluster.client.watch('configmaps')
    await watch.next()
    const waiting = cluster.waitFor('cm/later', 'exists', { timeoutMs: 120_000 })
    await cluster.checkpoint()
    const restarts = async () => (await cluster.actors()).find(({ name }) => name === 'apiserver').restarts
    const before = await restarts()
    const restarted = find(cluster.events, ({ name, type }) => name === 'apiserver' && type === 'running')
    t.equal(await cluster.kill('apiserver'), true)
    t.ok(await restarted)
    const trace = cluster.trace()
    await cluster.apply(configMap('later'))
    t.ok(await find(trace, ({ actor }) => actor === 'apiserver'))
    t.equal(trace.header.source, 'cluster')
    t.ok(await find(watch, ({ object }) => object.metadata.name === 'later'))
    t.ok(await waiting)
    t.equal(await restarts(), before + 1, 'the kill ran once')
    t.ok(await find(cluster.journal({ actor: 'apiserver' }), ({ type }) => type === 'ended'))
    t.type(await find(cluster.store.snapshot(), Boolean), Uint8Array)
    const cancel = new AbortController()
    await t.resolves(find(cluster.client.watch('namespaces', { signal: cancel.signal }), () => cancel.abort()))
  },
  async 'faults and plans'(t, { chaos, client }) {
    const fault = await chaos.inject({ type: 'api-error', requests: {}, code: 409 })
    await t.rejects(client.raw('/api/v1/pods'), { code: 'Conflict' })
    t.equal(chaos.active().faults[0].id, fault.id)
    t.ok(await fault.hits())
    t.ok(await chaos.heal(fault.id))
    t.same(await client.list('pods'), [])
    const cancel = new AbortController()
    const settings = { workload: false, checks: false, signal: cancel.signal, onEvent: () => cancel.abort() }
    const run = chaos.run({ name: 'p', duration: '1h', steps: [] }, settings)
    t.equal((await run.result).verdict.outcome, 'aborted')
    t.ok(await find(run, ({ type }) => type === 'begun'))
    await t.rejects(async () => find(chaos.run({ steps: 1 }), Boolean), { code: 'InvalidPlan' })
  },
}

const local = await startCluster(t, options)
const connected = await connectCluster({ kubeconfig: local.kubeconfigPath })
const pooled = await leaseFromPool(options)
t.teardown(() => Promise.all([connected.close(), pooled.dispose()]))

for (const [where, cluster] of Object.entries({ local, connected, pooled: pooled.cluster }))
  for (const [name, body] of Object.entries(cases))
    t.test(`${where}: ${name}`, { timeout: 300_000 }, async (t) => {
      await cluster.reset()
      await body(t, cluster)
    })
