/** The library's test API, on threads and in the simulator. */
import { once } from 'node:events'
import { createServer } from 'node:https'
import { json } from 'node:stream/consumers'
import { pathToFileURL } from 'node:url'
import { AuthenticationV1Api, CoreV1Api, KubeConfig } from '@kubernetes/client-node'
import t from 'tap'
import { inBothModes } from '../../support/both-modes.js'
import { watchTimers } from '../../support/long-timers.js'
import { configMap, deployment, namesOf, podSpec, service, validatingWebhook, widget, widgetCrd } from '../../support/manifests.js'

t.setTimeout(300_000)
const options = { nodes: 1, runtime: 'sim', manifests: configMap('base', { a: '1' }) }
const { test, onThreads, cluster, client } = await inBothModes(t, options)

function abortedSoon() {
  const controller = new AbortController()
  void cluster.clock.sleep(20).then(() => controller.abort())
  return controller.signal
}

function apiAs(kubeconfig, Api) {
  const config = new KubeConfig()
  config.loadFromString(kubeconfig)
  return config.makeApiClient(Api)
}

test('a reset with nothing to undo rewrites no object', async (t) => {
  const read = () =>
    Promise.all(['clusterrole/admin', 'node/node-1', 'csinode/node-1', 'cm/kube-root-ca.crt'].map((ref) => client.get(ref)))
  const before = await read()
  await cluster.reset()
  t.same(await read(), before)
})

test('a reset does not wait for the grace period of a simulated pod', async (t) => {
  const containers = [{ name: 'main', image: 'pause', lifecycle: { preStop: { sleep: { seconds: 3600 } } } }]
  await cluster.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'slow' },
    spec: { containers, terminationGracePeriodSeconds: 3600 },
  })
  await cluster.waitFor('pod/slow', 'Ready')
  await client.delete('pod/slow')
  await cluster.reset()
  t.same(await client.list('pods'), [])
})

test('reset heals injected faults', async (t) => {
  const { id } = await cluster.chaos.inject({ type: 'pause', actors: 'scheduler', optional: true })
  await cluster.reset()
  await t.rejects(cluster.chaos.heal(id), { code: 'NoSuchFault' })
})

test("apply leaves out a custom resource's nulls only where the schema refuses them", async (t) => {
  const [crd, text] = [widgetCrd(), { type: 'string' }]
  const item = { type: 'object', required: ['name'], properties: { name: text, note: text } }
  const properties = {
    color: text,
    size: { ...text, default: 'small' },
    owner: { ...text, nullable: true },
    parts: { type: 'array', items: item },
    tags: { type: 'object', additionalProperties: text },
  }
  crd.spec.versions[0].schema.openAPIV3Schema = { type: 'object', properties: { spec: { type: 'object', properties } } }
  await cluster.apply(crd)
  const apply = async (spec) => (await cluster.apply({ ...widget('one'), spec }))[0].spec
  await apply({ color: 'red', size: 'large' })
  const given = { color: null, size: null, owner: null, parts: [{ name: 'a', note: null }], tags: { 'a.b/c': null, d: 'e' } }
  t.strictSame(await apply(given), { size: 'small', owner: null, parts: [{ name: 'a' }], tags: { d: 'e' } })
  t.equal(given.color, null, "the caller's object is unchanged")
  await t.rejects(apply({ parts: [{ name: null }] }), /spec.parts\[0\].name: Required value/)
  await t.rejects(apply({ parts: [null] }), { code: 'Invalid' })
})

test('apply takes text, objects, files and folders, in any order', async (t) => {
  const dir = t.testdir({
    'a.json': JSON.stringify(widget('one', { namespace: 'shop' })),
    crds: { 'crd.yml': JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [widgetCrd()] }) },
  })
  const text = `
    { apiVersion: v1, kind: Pod, metadata: { name: p }, spec: { containers: [{ name: c, image: nginx }] } }
    ---
    { apiVersion: v1, kind: Namespace, metadata: { name: shop } }
  `
  t.same(namesOf(await cluster.apply([dir, text], { namespace: 'shop' })), ['one', 'widgets.example.com', 'p', 'shop'])
  for (const type of ['wg', 'Widget', 'widgets.example.com', 'widgets.v1beta1.example.com'])
    t.same(namesOf(await client.list(type, { allNamespaces: true })), ['one'], type)
  await cluster.waitFor('pod/p', 'Running', { namespace: 'shop' })
  await cluster.delete(pathToFileURL(dir))
  t.same(await client.list('crds'), [])
  await t.resolves(cluster.delete(dir), 'deleting again succeeds')
})

test('bad input names its cause and writes nothing', async (t) => {
  for (const [call, code, message] of [
    [() => cluster.apply([configMap('early'), 'kind: Pod\n']), 'InvalidManifest', /document 1 .*apiVersion is missing/],
    [() => cluster.apply('a: [\n'), 'InvalidManifest', /yaml: /],
    [() => cluster.apply(undefined), 'InvalidManifest', /found undefined/],
    [() => cluster.apply('missing.yaml'), 'FileUnusable', /missing.yaml/],
    [() => cluster.apply(widget('w')), 'UnknownResource', /widget\/w.*CRD/],
    [() => cluster.apply(deployment('d', -1)), 'Invalid', /deployment\/d.*spec.replicas/],
    [() => client.get('cm/early'), 'NotFound', /"early" not found/],
    [() => client.get('web'), 'InvalidOption', /TYPE\/NAME/],
    [() => cluster.waitFor('pdo/a', 'deleted'), 'UnknownResource', /pdo/],
    [() => cluster.waitFor('pod/a', 'Ready', { signal: abortedSoon() }), 'Aborted', /pod\/a/],
    [() => cluster.reset({ resourceVersion: '1' }), 'InvalidOption', /checkpoint/],
    [() => cluster.clock.advance('-1h'), 'InvalidOption', /negative/],
    [() => cluster.clock.advance('9999d'), 'InvalidOption', /1000 days/],
    [() => cluster.nodes.add({ label: {} }), 'InvalidOption', /"label"/],
    [() => cluster.nodes.add({ taints: ['a:Never'] }), 'Invalid', /Never/],
    [() => cluster.nodes.add({ capacity: { cpu: 'many' } }), 'BadRequest', /quantities/],
    [() => cluster.nodes.stop('node-2'), 'NoSuchNode', /are: node-1$/],
  ])
    await t.rejects(call(), { code, message }, String(call))
})

onThreads('a timeout shows status, pods, events and finalizers', async (t) => {
  const held = configMap('held', {}, { finalizers: ['example.com/hold'] })
  await cluster.apply([held, deployment('web', 1, podSpec({ nodeSelector: { disk: 'ssd' } }))])
  for await (const _ of client.watch('events', { fieldSelector: 'reason=FailedScheduling' })) break
  await cluster.waitFor('deploy/web', 'Available=False')
  const options = { timeoutMs: 7 * 60_000 }
  const expire = watchTimers(t, options.timeoutMs)
  const rejected = Promise.all([
    t.rejects(cluster.waitFor('deployment/web', 'Available', options), {
      code: 'WaitTimeout',
      message: /MinimumReplicasUnavailable.*Pods:.*Pending.*FailedScheduling/s,
    }),
    t.rejects(
      cluster.waitFor('cm/base', (one) => one.status.done, options),
      { message: /The predicate threw/ },
    ),
    t.rejects(cluster.waitFor('cm/none', 'exists', options), { message: /does not exist in namespace "default"/ }),
    t.rejects(cluster.delete(held, options), { code: 'WaitTimeout', message: /example.com\/hold/ }),
  ])
  await cluster.waitFor(held, ({ metadata }) => metadata.deletionTimestamp)
  // A checkpoint waits until the API server is idle, so each wait has read its object.
  await cluster.checkpoint()
  t.equal(expire(), 4)
  await rejected
  t.match(await cluster.diagnostics(), /default\/web 0\/1 ready.*FailedScheduling/s)
})

onThreads('reset passes finalizers and a dead webhook, and watchers see it', async (t) => {
  const fixed = service('web', { type: 'NodePort', clusterIP: '10.96.0.77', ports: [{ port: 80, nodePort: 30_080 }] })
  await cluster.apply([widgetCrd(), widget('w', { finalizers: ['example.com/hold'] }), deployment('web', 5), fixed])
  const changed = await client.patch('cm/base', { data: { a: '2' } })
  await cluster.waitFor('deployment/web', 'Available')
  const watches = [client.watch('cm', { fieldSelector: 'metadata.name=base' }), client.watch('widgets')]
  for (const watch of watches) await watch.next()
  const next = Promise.all(watches.map(async (watch) => (await watch.next()).value))
  await cluster.webhooks.install(validatingWebhook(['*'], ['*']))
  await cluster.reset()
  const [base, gone] = await next
  t.match(base, { type: 'MODIFIED', object: { data: { a: '1' } } })
  t.ok(Number(base.object.metadata.resourceVersion) > Number(changed.metadata.resourceVersion))
  t.equal(gone.type, 'DELETED')
  for (const type of ['pods', 'rs', 'deploy', 'crds']) t.same(await client.list(type), [], type)
  t.same(namesOf(await client.list('cm')), ['base', 'kube-root-ca.crt'])
  await t.resolves(cluster.apply([fixed, widgetCrd()]), 'the address and node port are free')
  t.same(await client.list('widgets'), [])
})

test('reset leaves nothing of a rollout in progress', async (t) => {
  for (let round = 0; round < 2; round++) {
    await cluster.apply([deployment('busy', 10), service('busy')])
    for await (const _ of client.watch('pods')) break
    await cluster.reset()
    t.same(namesOf([...(await client.list('pods')), ...(await client.list('rs')), ...(await client.list('endpointslices'))]), [
      'kubernetes',
    ])
  }
})

test('reset handles more than one transaction and one page', async (t) => {
  const large = Array.from({ length: 6 }, (_, i) => configMap(`large-${i}`, { text: 'é'.repeat(450_000) }))
  for (const object of large) await client.create(object)
  const full = await cluster.checkpoint()
  await cluster.reset()
  t.equal((await client.list('cm')).length, 2)
  await cluster.reset(full)
  t.equal((await client.list('cm')).filter(({ data }) => data.text === large[0].data.text).length, 6)
})

test('a checkpoint brings back a deleted workload, and keeps untouched pods running', async (t) => {
  await cluster.apply([deployment('web'), service('web')])
  await cluster.waitFor('deployment/web', 'Available')
  await cluster.waitFor('endpoints/web', ({ subsets }) => subsets[0].addresses)
  const [[pod], [replicaSet]] = [await client.list('pods'), await client.list('rs')]
  const checkpoint = await cluster.checkpoint()
  await client.delete('deployment/web')
  await cluster.waitFor(pod, 'deleted')
  await cluster.reset(checkpoint)
  const rerun = await client.get(pod)
  t.equal(rerun.status.phase, 'Running')
  t.not(rerun.metadata.uid, pod.metadata.uid)
  await client.patch(pod, { metadata: { labels: { extra: 'yes' } } })
  await cluster.reset(checkpoint)
  t.same(
    (await client.list('pods')).map(({ metadata }) => [metadata.uid, metadata.labels]),
    [[rerun.metadata.uid, pod.metadata.labels]],
  )
  t.equal((await client.get(replicaSet)).metadata.uid, replicaSet.metadata.uid)
  await cluster.waitFor('endpoints/web', ({ subsets }) => subsets[0].addresses[0].ip === rerun.status.podIP)
})

test('advancing the clock fires CronJobs, deadlines and TTLs, and disturbs neither nodes nor Raft', async (t) => {
  const readiness = async () =>
    (await client.get('node/node-1')).status.conditions
      .filter(({ type }) => type === 'Ready')
      .map((one) => [one.status, one.lastTransitionTime])
  const began = cluster.clock.now()
  const before = [await readiness(), (await cluster.store.status()).term]
  const spec = {
    activeDeadlineSeconds: 600,
    ttlSecondsAfterFinished: 900,
    template: { spec: podSpec({ restartPolicy: 'Never', nodeSelector: { no: 'node' } }) },
  }
  await cluster.apply({
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { name: 'hourly' },
    spec: { schedule: '@hourly', jobTemplate: { spec } },
  })
  await cluster.clock.advance('61m')
  const job = `job/${(await cluster.waitFor('cronjob/hourly', ({ status }) => status.active)).status.active[0].name}`
  await cluster.waitFor(job, ({ status }) => status.startTime)
  await cluster.clock.advance('11m')
  await cluster.waitFor(job, 'Failed')
  await cluster.clock.advance(16 * 60_000)
  await cluster.waitFor(job, 'deleted')
  t.same([await readiness(), (await cluster.store.status()).term], before)
  t.ok(cluster.clock.now() - began > 87 * 60_000)
})

test('nodes are added, stopped, started and removed, and reset undoes each', async (t) => {
  const labels = { 'node-role.kubernetes.io/gpu': '', 'kubernetes.io/arch': 'riscv64' }
  const node = await cluster.nodes.add({ labels, taints: ['gpu=yes:NoSchedule'], capacity: { cpu: 64, 'example.com/gpu': 2 } })
  t.has(node, {
    metadata: { name: 'node-2', labels },
    spec: { taints: [{ key: 'gpu', value: 'yes' }] },
    status: { allocatable: { cpu: '64', 'example.com/gpu': '2' } },
  })
  await cluster.apply(deployment('train', 1, podSpec({ nodeSelector: labels, tolerations: [{ key: 'gpu', operator: 'Exists' }] })))
  await cluster.waitFor('deployment/train', 'Available')
  const [pod] = await client.list('pods')
  const twoNodes = await cluster.checkpoint()
  await cluster.nodes.stop('node-2')
  await cluster.waitFor('deployment/train', 'Available=False')
  await cluster.clock.advance('3m')
  t.notOk((await client.get(pod)).metadata.deletionTimestamp, 'the pod tolerates five minutes')
  await cluster.clock.advance('5m')
  await cluster.waitFor(pod, ({ metadata }) => metadata.deletionTimestamp)
  await cluster.nodes.start('node-2')
  await cluster.waitFor('deployment/train', 'Available')
  await cluster.nodes.remove('node-2')
  t.same(namesOf(await client.list('nodes')), ['node-1'])
  await cluster.reset(twoNodes)
  t.equal((await client.get(pod)).status.phase, 'Running')
  await cluster.nodes.stop('node-1')
  await cluster.reset()
  t.same(cluster.nodes.list(), [{ name: 'node-1', state: 'running' }])
  t.same(
    (await client.list('nodes')).map(({ spec }) => spec.taints),
    [undefined],
  )
})

onThreads('kubeconfigFor authenticates users and ServiceAccounts', async (t) => {
  await t.rejects(cluster.kubeconfigFor({ user: 'a', group: 'b' }), { code: 'InvalidOption', message: /groups/ })
  const whoAmI = async (kubeconfig) => (await apiAs(kubeconfig, AuthenticationV1Api).createSelfSubjectReview({ body: {} })).status.userInfo
  const user = await cluster.kubeconfigFor({ user: 'dév, O=system:masters', groups: ['a', 'b'] })
  const account = await cluster.kubeconfigFor({ serviceAccount: 'kube-public/default' })
  await cluster.clock.advance('30d')
  t.has(await whoAmI(user), { username: 'dév, O=system:masters', groups: ['a', 'b', 'system:authenticated'] })
  t.equal((await whoAmI(account)).username, 'system:serviceaccount:kube-public:default')
  await t.rejects(apiAs(user, CoreV1Api).listNode(), { code: 403 })
  await t.rejects(cluster.kubeconfigFor({ serviceAccount: 'nobody' }), { code: 'NotFound' })
})

onThreads('admission and conversion webhooks reach a local server', async (t) => {
  await t.rejects(cluster.webhooks.install(widgetCrd()), { code: 'InvalidManifest', message: /no webhook/ })
  const conversion = {
    strategy: 'Webhook',
    webhook: { conversionReviewVersions: ['v1'], clientConfig: { url: 'https://localhost:1/convert' } },
  }
  const serving = await cluster.webhooks.install([validatingWebhook(['secrets'], ['CREATE']), widgetCrd({ conversion })])
  const server = createServer(serving, async (incoming, outgoing) => {
    const { request, ...review } = await json(incoming)
    const convertedObjects = request.objects?.map((one) => ({ ...one, apiVersion: request.desiredAPIVersion, via: incoming.url }))
    const verdict = convertedObjects
      ? { convertedObjects, result: { status: 'Success' } }
      : { allowed: false, status: { message: incoming.url } }
    outgoing.setHeader('content-type', 'application/json').end(JSON.stringify({ ...review, response: { uid: request.uid, ...verdict } }))
  })
  await once(server.listen(serving), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  await t.rejects(client.create({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 's' } }), {
    message: /denied the request: \/validate/,
  })
  await cluster.apply(widget('w'))
  t.match((await client.get('widgets.v1beta1.example.com/w')).via, /^\/convert/)
})

test('a wait survives an API server restart, and ends when the cluster stops', async (t) => {
  t.same(
    (await cluster.actors()).filter(({ lastExit }) => lastExit?.startsWith('crashed')),
    [],
    'no reset has crashed an actor',
  )
  const waiting = cluster.waitFor('cm/late', 'exists')
  const endless = t.rejects(cluster.waitFor('cm/never', 'exists', { timeoutMs: Infinity }), { code: 'NotRunning' })
  await cluster.kill('apiserver')
  await client.list('cm')
  await cluster.apply(configMap('late'))
  t.equal((await waiting).metadata.name, 'late')
  await cluster.stop()
  await endless
})
