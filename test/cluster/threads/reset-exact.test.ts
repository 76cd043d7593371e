/** What a reset refuses, forgets and reports. */
import { once } from 'node:events'
import { createServer } from 'node:https'
import { json } from 'node:stream/consumers'
import t from 'tap'
import { createSuite } from '../../../src/library/runners/suite.js'
import { WorkerClusters } from '../../../src/library/runners/worker-clusters.js'
import { startCluster, until } from '../../support/cluster.js'
import { configMap, deployment, namesOf, podSpec, service, validatingWebhook, widget, widgetCrd } from '../../support/manifests.js'

t.setTimeout(600_000)
const options = { nodes: 1, replicas: 1, runtime: 'sim' }
const cluster = await startCluster(t, options)
const { client } = cluster
t.afterEach(() => cluster.reset())

const pod = (name, spec = {}, annotations = {}) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name, annotations }, spec: podSpec(spec) })
const jobSpec = (more = {}, command = ['true']) => ({
  template: { spec: { restartPolicy: 'Never', containers: [{ name: 'c', image: 'busybox', command }] } },
  ...more,
})
const job = (name, ...spec) => ({ apiVersion: 'batch/v1', kind: 'Job', metadata: { name }, spec: jobSpec(...spec) })
const withoutVersion = ({ metadata: { resourceVersion: _, ...metadata }, ...rest }) => ({ ...rest, metadata })

t.test('a write that waits for a webhook through a whole reset is refused', async (t) => {
  const { host, port, cert, key } = await cluster.webhooks.install(validatingWebhook(['secrets'], ['CREATE']))
  const server = createServer({ cert, key }).listen(port, host)
  t.teardown(() => server.close().closeAllConnections())
  await once(server, 'listening')
  const checkpoint = await cluster.checkpoint()
  for (const others of [[], [configMap('other')]]) {
    await cluster.apply(others)
    const late = client.create({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'late' } }).catch((error) => error)
    const [request, response] = await once(server, 'request')
    const review = await json(request)
    await cluster.reset(checkpoint)
    response.setHeader('content-type', 'application/json')
    response.end(JSON.stringify({ ...review, response: { uid: review.request.uid, allowed: true } }))
    t.match(await late, { code: 'ServiceUnavailable', message: /reset/ })
    t.same(await client.list('secrets'), [])
  }
})

t.test('during a reset an operator can renew its Lease, and write nothing else', async (t) => {
  const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name: 'leader' }, spec: { holderIdentity: 'a' } }
  // The reset lasts until this pod has started again.
  await cluster.apply([
    lease,
    pod('slow', { restartPolicy: 'Never' }, { 'troupe.dev/start-seconds': '4', 'troupe.dev/run-seconds': '9999' }),
  ])
  await cluster.waitFor('pod/slow', 'Ready')
  const checkpoint = await cluster.checkpoint()
  await cluster.delete(pod('slow'))
  const reset = cluster.reset(checkpoint)
  await cluster.waitFor('pod/slow', 'exists')
  await Promise.all([
    t.resolves(client.patch('lease/leader', { spec: { renewTime: '2030-01-01T00:00:00.000000Z' } })),
    t.rejects(client.patch('lease/leader', { spec: { holderIdentity: 'b' } }), { code: 'ServiceUnavailable' }),
    t.rejects(client.create(configMap('route')), { code: 'ServiceUnavailable' }),
  ])
  await reset
  await t.resolves(client.create(configMap('route')), 'afterwards it can')

  await cluster.delete(pod('slow'))
  await t.rejects(cluster.reset(checkpoint, { timeoutMs: 1_000 }), { code: 'DeadlineExceeded' })
  await until('a reset that timed out has released the writers', () => cluster.apply(deployment('web')))
  await t.resolves(cluster.waitFor('deployment/web', 'Available'))
})

t.test('a deleted workload returns with its statuses and addresses, on a node that another pod has filled', async (t) => {
  const large = { containers: [{ name: 'main', image: 'nginx', resources: { requests: { cpu: '3' } } }] }
  const work = job('work', {
    template: { spec: { restartPolicy: 'Never', containers: [{ ...large.containers[0], command: ['sleep', 'infinity'] }] } },
  })
  await cluster.apply([deployment('web', 1, large), service('web'), work])
  const checkpoint = await cluster.checkpoint()
  const state = async () => ({
    owners: await Promise.all(['deployment/web', 'job/work'].map((ref) => client.get(ref).then(withoutVersion))),
    web: (await client.list('pods', { labelSelector: 'app=web' })).map(({ status }) => status),
    pods: (await client.list('pods')).map(({ metadata, status }) => [metadata.name, metadata.finalizers, status.phase]),
    events: (await client.list('events')).map(({ metadata, count }) => [metadata.name, count]),
  })
  const before = await state()
  await cluster.delete([deployment('web'), work])
  await cluster.apply(deployment('other', 2, large))
  await cluster.waitFor('deployment/other', 'Available')
  await cluster.reset(checkpoint)
  await cluster.settled()
  t.same(await state(), before)
})

t.test("an API server whose cache is late does not go on deleting a restored CRD's objects", async (t) => {
  await cluster.apply([widgetCrd(), widget('kept')])
  await cluster.settled()
  await cluster.chaos.inject({ type: 'delay', from: ['store-1'], to: ['apiserver'], delayMs: 200 })
  const checkpoint = await cluster.checkpoint()
  const revision = async () => (await cluster.store.status()).revision
  const before = await revision()
  // The reset begins when the store has the deletion, and the API server has not seen it yet. A heartbeat can also end the wait.
  const deletion = client.delete(widgetCrd()).catch(() => {})
  await until('the store has a write', async () => (await revision()) > before)
  await Promise.all([cluster.reset(checkpoint), deletion])
  await cluster.settled()
  t.same(namesOf(await client.list('widgets')), ['kept'])
})

t.test('a container that ended just before the reset does not count as a restart after it', async (t) => {
  await cluster.apply(deployment('web'))
  const checkpoint = await cluster.checkpoint()
  const killUnreported = async () => {
    await cluster.chaos.inject({
      type: 'api-error',
      code: 500,
      requests: { actor: 'kubelet-node-1', resource: 'pods', subresource: 'status' },
    })
    await cluster.chaos.inject({
      type: 'container-kill',
      selector: { labelSelectors: { app: 'web' } },
      mode: 'all',
      containerNames: ['main'],
    })
  }
  for (const kill of [() => cluster.kill('kubelet-node-1'), killUnreported]) {
    await kill()
    await cluster.reset(checkpoint)
    await cluster.settled()
    t.match(await client.list('pods'), [{ status: { containerStatuses: [{ ready: true, restartCount: 0 }] } }])
  }
})

t.test('a cloud disk is attached when the cluster has settled, and returns after its deletion', async (t) => {
  const cloud = await startCluster(t, { ...options, addons: ['cloud'] })
  const { metadata } = (await cloud.client.list('storageclasses')).find(({ provisioner }) => provisioner === 'disk.cloud.troupe.dev')
  const spec = { storageClassName: metadata.name, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  const objects = [
    pod('user', { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] }),
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' }, spec },
  ]
  // The attachment takes so long that the kubelet has slowed its polling down.
  const { id } = await cloud.chaos.inject({
    type: 'api-latency',
    delayMs: 1_700,
    requests: { verb: 'create', resource: 'volumeattachments' },
  })
  await cloud.apply(objects)
  await cloud.settled()
  t.equal((await cloud.client.get('pod/user')).status.phase, 'Running')
  await cloud.chaos.heal(id)
  const checkpoint = await cloud.checkpoint()
  await cloud.delete(objects)
  await cloud.settled()
  t.same(await cloud.client.list('pv'), [])
  await cloud.reset(checkpoint)
  await cloud.settled()
  t.match(await cloud.client.list('volumeattachments'), [{ status: { attached: true } }])
})

t.test('a status that a test wrote is taken back, with or without a kubelet', async (t) => {
  await cluster.apply([pod('gated', { readinessGates: [{ conditionType: 'example.com/go' }] }), pod('unbound', { schedulerName: 'none' })])
  const checkpoint = await cluster.checkpoint()
  const state = async () => (await client.list('pods')).map(({ metadata, status }) => [metadata.uid, status])
  const before = await state()
  const status = { conditions: [{ type: 'example.com/go', status: 'True' }] }
  for (const name of ['gated', 'unbound']) await client.patch(`pod/${name}`, { status }, { subresource: 'status', type: 'strategic' })
  await cluster.waitFor('pod/gated', 'Ready')
  await cluster.clock.advance('5s')
  await cluster.reset(checkpoint)
  t.same(await state(), before)
})

t.test("a controller's backoff starts again", async (t) => {
  const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'none' }, spec: { hard: { pods: '0' } } }
  await cluster.apply([quota, deployment('web', 0)])
  const checkpoint = await cluster.checkpoint()
  const retryMs = async () => (await cluster.settled()).timers.find(({ actor }) => actor === 'replicaset-controller')?.inMs
  await cluster.apply(deployment('web', 1))
  while ((await retryMs()) < 60_000) await cluster.clock.advance('1m')
  await cluster.reset(checkpoint)
  t.equal(await retryMs(), undefined)
  await cluster.apply(deployment('web', 1))
  t.ok((await retryMs()) < 60_000)
})

t.test('a CronJob does not catch up on the time that an earlier test skipped', async (t) => {
  const spec = { schedule: `0 ${(cluster.clock.now().getUTCHours() + 12) % 24} * * *`, jobTemplate: { spec: jobSpec() } }
  await cluster.apply({ apiVersion: 'batch/v1', kind: 'CronJob', metadata: { name: 'daily' }, spec })
  const checkpoint = await cluster.checkpoint()
  for (let round = 0; round < 2; round++) {
    await cluster.clock.advance('24h')
    t.equal((await client.list('jobs')).length, 1)
    await cluster.reset(checkpoint)
    await cluster.settled()
    t.same(await client.list('jobs'), [])
  }
})

t.test('work that was unfinished at the checkpoint goes on', async (t) => {
  const probed = { containers: [{ name: 'main', image: 'nginx', readinessProbe: { tcpSocket: { port: 80 }, initialDelaySeconds: 100 } }] }
  await cluster.apply([{ ...deployment('db', 2, probed), kind: 'StatefulSet' }, service('db')])
  const checkpoint = await cluster.checkpoint()
  await cluster.clock.advance('101s')
  await cluster.reset(checkpoint)
  t.same(namesOf(await client.list('pods')), ['db-0', 'db-1'])
})

t.test('a deadline that has passed is reported with its objects and writers', async (t) => {
  const unfinished = pod('unrelated', { nodeSelector: { no: 'node' } })
  await cluster.apply([
    job('done', { ttlSecondsAfterFinished: 3600 }),
    job('long', { activeDeadlineSeconds: 3600 }, ['sleep', 'infinity']),
    unfinished,
  ])
  const checkpoint = await cluster.checkpoint()
  await cluster.clock.advance('2h')
  const error = await cluster.reset(checkpoint).catch((error) => error)
  t.match(error, { code: 'ResetIncomplete', message: /Job default\/done was deleted by ttl-after-finished-controller/ })
  t.match(error.message, /Job default\/long was changed by job-controller \(status\..*advanced by 2h0m0s since the checkpoint/)
  const long = error.details.differences.find(({ object }) => object === 'Job default/long')
  t.match(long, { change: 'changed', writers: ['job-controller'], fields: [/^status/] })
  await t.rejects(cluster.reset(checkpoint), { code: 'ResetIncomplete' }, 'also the next time')
})

t.test('a checkpoint keeps a paused scheduler, which then sees only the restored objects', async (t) => {
  const { id } = await cluster.chaos.inject({ type: 'pause', actors: ['scheduler'] })
  await cluster.apply(pod('kept'))
  const checkpoint = await cluster.checkpoint()
  await cluster.apply(pod('undone'))
  await cluster.reset(checkpoint)
  t.notOk((await client.get('pod/kept')).spec.nodeName)
  await cluster.chaos.heal(id)
  await cluster.settled()
  t.same(
    (await client.list('pods')).map(({ metadata, status }) => [metadata.name, status.phase]),
    [['kept', 'Running']],
  )
})

t.test('resets drop the history of much earlier tests, and keep that of the last', async (t) => {
  const versions = []
  for (let round = 0; round < 2; round++) {
    for (let batch = 0; batch < 21; batch++)
      await Promise.all(Array.from({ length: 50 }, (_, i) => client.create(configMap(`c-${batch}-${i}`))))
    versions.push((await client.get('cm/c-1-0')).metadata.resourceVersion)
    await cluster.reset()
  }
  const listAt = (version) => client.raw(`/api/v1/configmaps?resourceVersion=${version}&resourceVersionMatch=Exact`)
  await t.rejects(listAt(versions[0]), { code: 'Expired' })
  await t.resolves(listAt(versions[1]))
})

t.test('after a failed reset, useCluster() runs no test on the cluster and does not pass it on', async (t) => {
  const clusters = new WorkerClusters()
  t.teardown(() => clusters.stopIdle())
  const suite = createSuite(options, clusters, true)
  await suite.beforeAll()
  // Real time passes here, because advancing the clock would end the sharing by itself.
  await suite.cluster.apply(job('done', { ttlSecondsAfterFinished: 6 }))
  await suite.beforeEach()
  await suite.cluster.waitFor('job/done', 'deleted')
  await t.rejects(suite.afterEach(), { code: 'ResetIncomplete', message: /Job default\/done was deleted by [\w-]+(?!.*clock)/ })
  await t.rejects(suite.beforeEach(), { code: 'ResetIncomplete' })
  await suite.afterAll()
  t.equal(suite.cluster.state, 'stopped')
})
