/** Deletion in all its forms, writes that span several keys, and writes with an unknown outcome. */
import t from 'tap'

import type { TxnParams } from '../../../src/store/protocol.js'
import { createResourceHarness, patchHeaders, type ResourceHarness } from '../../support/resource-harness.js'

const configMaps = '/api/v1/namespaces/default/configmaps'
const services = '/api/v1/namespaces/default/services'
const puts = (params: TxnParams, prefix: string): boolean => params.success.some((one) => one.type === 'put' && one.key.startsWith(prefix))

t.test('a deletecollection of Jobs warns that it orphans their pods', async (t) => {
  const harness = await createResourceHarness()
  const warningsOf = async (query) => [...(await harness.ask('DELETE', `/apis/batch/v1/namespaces/default/jobs${query}`)).warnings]
  t.match(await warningsOf(''), [/child pods are preserved/])
  t.strictSame(await warningsOf('?propagationPolicy=Orphan'), [])
})

t.test('an update that would create its object needs a valid resourceVersion too', async (t) => {
  const harness = await createResourceHarness()
  const put = (resourceVersion) =>
    harness.ask('PUT', `${services}/a`, { metadata: { name: 'a', resourceVersion }, spec: { ports: [{ port: 80 }] } })
  t.strictSame([(await put('x')).code, (await put('1')).code], [500, 201])
})

t.test('a shorter grace period does not end in the past, and a dry run reports a pod as gone', async (t) => {
  const harness = await createResourceHarness()
  const pods = '/api/v1/namespaces/default/pods'
  await harness.ask('POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } })
  await harness.must(201, 'POST', pods, { metadata: { name: 'a' }, spec: { nodeName: 'n', containers: [{ name: 'c', image: 'x' }] } })
  t.equal((await harness.ask('DELETE', `${pods}/a?gracePeriodSeconds=0&orphanDependents=false&dryRun=All`)).code, 200)
  await harness.must(200, 'DELETE', `${pods}/a`)
  await harness.pass(10_000)
  const { metadata } = await harness.must(200, 'DELETE', `${pods}/a?gracePeriodSeconds=5`)
  t.match(metadata, { deletionTimestamp: '2026-01-01T00:00:10Z', deletionGracePeriodSeconds: 1 })
})

t.test('an object with finalizers waits for them', async (t) => {
  const harness = await createResourceHarness()
  await harness.must(201, 'POST', configMaps, { metadata: { name: 'a', finalizers: ['example.com/hold'] } })
  const waiting = await harness.must(200, 'DELETE', `${configMaps}/a`)
  t.match(waiting, {
    kind: 'ConfigMap',
    metadata: { deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds: 0, finalizers: ['example.com/hold'] },
  })
  const again = await harness.must(200, 'DELETE', `${configMaps}/a`)
  t.equal(again.metadata.resourceVersion, waiting.metadata.resourceVersion, 'a second delete changes nothing')
  t.match(
    await harness.must(
      422,
      'PATCH',
      `${configMaps}/a`,
      { metadata: { finalizers: ['example.com/hold', 'example.com/more'] } },
      patchHeaders('merge'),
    ),
    { message: /no new finalizers can be added if the object is being deleted/ },
  )
  t.match(await harness.must(409, 'POST', configMaps, { metadata: { name: 'a' } }), {
    message: 'object is being deleted: configmaps "a" already exists',
  })
  await harness.must(200, 'PATCH', `${configMaps}/a`, { metadata: { finalizers: null } }, patchHeaders('merge'))
  t.equal((await harness.ask('GET', `${configMaps}/a`)).code, 404)
})

t.test('a scheduled pod is deleted gracefully, and its grace period can only be shortened', async (t) => {
  const harness = await createResourceHarness()
  const pods = '/api/v1/namespaces/default/pods'
  await harness.must(201, 'POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } })
  const spec = { nodeName: 'n1', terminationGracePeriodSeconds: 30, containers: [{ name: 'c', image: 'i' }] }
  await harness.must(201, 'POST', pods, { metadata: { name: 'p' }, spec })
  const going = await harness.must(200, 'DELETE', `${pods}/p`)
  t.match(going.metadata, { deletionTimestamp: '2026-01-01T00:00:30Z', deletionGracePeriodSeconds: 30 })
  const longer = await harness.must(200, 'DELETE', `${pods}/p?gracePeriodSeconds=60`)
  t.equal(longer.metadata.resourceVersion, going.metadata.resourceVersion)
  const shorter = await harness.must(200, 'DELETE', `${pods}/p?gracePeriodSeconds=5`)
  t.match(shorter.metadata, { deletionTimestamp: '2026-01-01T00:00:05Z', deletionGracePeriodSeconds: 5 })
  const watcher = await harness.watch(`${pods}?watch=1&resourceVersion=${shorter.metadata.resourceVersion}`)
  await harness.must(200, 'DELETE', `${pods}/p?gracePeriodSeconds=0`)
  t.same(
    (await watcher.next(2)).map(({ type, object }) => [type, object.metadata.deletionGracePeriodSeconds]),
    [
      ['MODIFIED', 0],
      ['DELETED', 0],
    ],
  )
  watcher.close()
})

t.test('warnings about unknown fields in a patch are sorted by key', async (t) => {
  const harness = await createResourceHarness()
  await harness.must(201, 'POST', configMaps, { metadata: { name: 'a' } })
  const { warnings } = await harness.ask('PATCH', `${configMaps}/a`, { metadata: { y: 1 }, foo: 1 }, patchHeaders('merge'))
  t.same(warnings, ['unknown field "foo"', 'unknown field "metadata.y"'])
})

t.test('propagation policies become finalizers', async (t) => {
  const harness = await createResourceHarness()
  for (const [policy, finalizer] of [
    ['Foreground', 'foregroundDeletion'],
    ['Orphan', 'orphan'],
  ] as const) {
    await harness.must(201, 'POST', configMaps, { metadata: { name: policy.toLowerCase() } })
    const waiting = await harness.must(200, 'DELETE', `${configMaps}/${policy.toLowerCase()}`, { propagationPolicy: policy })
    t.same(waiting.metadata.finalizers, [finalizer])
  }
  await harness.must(201, 'POST', configMaps, { metadata: { name: 'b' } })
  t.equal((await harness.must(200, 'DELETE', `${configMaps}/b?propagationPolicy=Background`)).status, 'Success')
  t.match(await harness.must(422, 'DELETE', `${configMaps}/b`, { propagationPolicy: 'Sideways' }), {
    message: /^DeleteOptions.meta.k8s.io "" is invalid: propagationPolicy: Unsupported value: "Sideways"/,
  })
})

t.test('a terminating namespace rejects new objects and is removed with its last finalizer', async (t) => {
  const harness = await createResourceHarness()
  await harness.must(201, 'POST', '/api/v1/namespaces', { metadata: { name: 'n' }, spec: { finalizers: ['kubernetes'] } })
  await harness.must(201, 'POST', '/api/v1/namespaces/n/configmaps', { metadata: { name: 'a' } })
  t.match(await harness.must(200, 'DELETE', '/api/v1/namespaces/n'), { kind: 'Namespace', status: { phase: 'Terminating' } })
  t.match(await harness.must(403, 'POST', '/api/v1/namespaces/n/configmaps', { metadata: { name: 'b' } }), {
    message: 'configmaps "b" is forbidden: unable to create new content in namespace n because it is being terminated',
    details: { causes: [{ reason: 'NamespaceTerminating', message: 'namespace n is being terminated', field: 'metadata.namespace' }] },
  })
  await harness.must(200, 'DELETE', '/api/v1/namespaces/n/configmaps')
  t.same((await harness.must(200, 'GET', '/api/v1/namespaces/n/configmaps')).items, [])
  const wrong = await harness.must(422, 'PUT', '/api/v1/namespaces/n/finalize', { metadata: { name: 'n' }, spec: { finalizers: ['x'] } })
  t.match(wrong.message, /spec\.finalizers\[0\]: Invalid value: "x": name is neither a standard finalizer name/)
  await harness.must(200, 'PUT', '/api/v1/namespaces/n/finalize', { metadata: { name: 'n' }, spec: {} })
  t.equal((await harness.ask('GET', '/api/v1/namespaces/n')).code, 404)
})

t.test('a create that races with the deletion of its namespace fails', async (t) => {
  const harness = await createResourceHarness()
  await harness.must(201, 'POST', '/api/v1/namespaces', { metadata: { name: 'n' } })
  let once = false
  harness.store.faults.onTxn = (params) => {
    if (!once && puts(params, '/registry/configmaps/n/')) {
      once = true
      void harness.store.txn({ compare: [], success: [{ type: 'delete', key: '/registry/namespaces/n' }], failure: [] })
    }
    return undefined
  }
  t.equal((await harness.ask('POST', '/api/v1/namespaces/n/configmaps', { metadata: { name: 'a' } })).code, 404)
  t.same((await harness.store.range({ key: '/registry/configmaps/n/a' })).items, [])
})

for (const fault of ['lost-before', 'lost-after'] as const)
  t.test(`a write whose outcome the store cannot resolve gets a 504, and is not sent again (${fault})`, async (t) => {
    const harness = await createResourceHarness()
    const made = await harness.must(201, 'POST', configMaps, { metadata: { name: 'a' }, data: { n: '0' } })
    let sent = 0
    harness.store.faults.onTxn = (params) => (puts(params, '/registry/configmaps/default/a') && sent++ === 0 ? fault : undefined)
    const [lost, twin] = await Promise.all([1, 2].map(() => harness.ask('PUT', `${configMaps}/a`, { ...made, data: { n: '1' } })))
    t.match(lost, { code: 504, body: { reason: 'Timeout' } })
    t.notOk(lost.body.details?.retryAfterSeconds, 'a client library does not send it again either')
    t.equal(twin.code, fault === 'lost-before' ? 200 : 409)
    t.equal(sent, 2)
  })

t.test('an apply creates its object, even if another was created and deleted under it', async (t) => {
  const harness = await createResourceHarness()
  await harness.must(200, 'GET', configMaps)
  const { store } = harness
  const { txn } = store
  const alone = (operation) => txn({ compare: [], success: [operation], failure: [] })
  store.txn = async (params) => {
    if (!puts(params, '/registry/configmaps/default/a')) return txn(params)
    store.txn = txn
    const [put] = params.success
    await alone(put)
    return txn(params).finally(() => alone({ type: 'delete', key: put.key }))
  }
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } }
  t.equal((await harness.ask('PATCH', `${configMaps}/a?fieldManager=m`, object, patchHeaders('apply'))).code, 201)
  t.equal(store.txn, txn, 'the first attempt was disturbed')
})

t.test('cluster IPs and node ports stay unique across concurrent creates and restarts', async (t) => {
  const seed = 5
  const harness = await createResourceHarness({
    seed,
    settings: { serviceCidrs: ['10.0.0.0/27'], nodePorts: { first: 30000, last: 30015 } },
  })
  const kubernetes = await harness.must(200, 'GET', `${services}/kubernetes`)
  t.match(kubernetes.spec, { clusterIP: '10.0.0.1', ports: [{ port: 443 }] })
  const create = (w: ResourceHarness, i: number) =>
    w.ask('POST', services, { metadata: { name: `s${i}` }, spec: { type: 'NodePort', ports: [{ port: 80, protocol: 'TCP' }] } })
  const made = await Promise.all(Array.from({ length: 12 }, (_, i) => create(harness, i)))
  t.same(
    made.map(({ code }) => code),
    Array(12).fill(201),
    `seed ${seed}`,
  )
  harness.stop()
  const restarted = await createResourceHarness({
    seed: seed + 1,
    memory: harness.store,
    settings: { serviceCidrs: ['10.0.0.0/27'], nodePorts: { first: 30000, last: 30015 } },
  })
  made.push(...(await Promise.all(Array.from({ length: 4 }, (_, i) => create(restarted, 12 + i)))))
  const addresses = made.map(({ body }) => body.spec.clusterIP)
  const ports = made.map(({ body }) => body.spec.ports[0].nodePort)
  t.equal(new Set([...addresses, '10.0.0.1']).size, 17)
  t.equal(new Set(ports).size, 16)
  t.equal((await create(restarted, 99)).code, 500, 'the ports are used up')
  t.match(
    await restarted.must(422, 'POST', services, {
      metadata: { name: 'x' },
      spec: { clusterIP: addresses[0], ports: [{ port: 80, protocol: 'TCP' }] },
    }),
    { message: new RegExp(`failed to allocate IP ${addresses[0]}: provided IP is already allocated`) },
  )
  for (const clusterIP of ['10.9.9.9', '10.0.0.0', '10.0.0.31']) {
    const outside = { metadata: { name: 'x' }, spec: { clusterIP, ports: [{ port: 80 }] } }
    t.match(await restarted.must(422, 'POST', services, outside), { message: /network does not match the current range$/ })
    t.match(await restarted.must(422, 'POST', `${services}?dryRun=All`, outside), { message: /The range of valid IPs is 10.0.0.0\/27/ })
  }
  t.match(
    await restarted.must(422, 'POST', services, {
      metadata: { name: 'x' },
      spec: { type: 'NodePort', ports: [{ port: 80, protocol: 'TCP', nodePort: 80 }] },
    }),
    {
      message:
        /spec.ports\[0\].nodePort: Invalid value: 80: provided port is not in the valid range. The range of valid ports is 30000-30015/,
    },
  )
  await restarted.must(200, 'DELETE', `${services}/s0`)
  t.equal(
    (await restarted.ask('GET', `/apis/networking.k8s.io/v1/ipaddresses/${addresses[0]}`)).code,
    404,
    'the deleted Service’s IP is released',
  )
  const same = await restarted.must(201, 'POST', services, {
    metadata: { name: 'y' },
    spec: { type: 'NodePort', clusterIP: addresses[0], ports: [{ port: 80, protocol: 'TCP', nodePort: ports[0] }] },
  })
  const external = await restarted.must(
    200,
    'PATCH',
    `${services}/y`,
    { spec: { type: 'ExternalName', externalName: 'a.example.com' } },
    patchHeaders('merge'),
  )
  t.notOk(external.spec.clusterIP)
  t.equal((await restarted.ask('GET', `/apis/networking.k8s.io/v1/ipaddresses/${same.spec.clusterIP}`)).code, 404)
  const back = await restarted.must(
    200,
    'PATCH',
    `${services}/y`,
    { spec: { type: 'ClusterIP', externalName: null } },
    patchHeaders('merge'),
  )
  t.match(back.spec.clusterIP, /^10\.0\.0\./)
})

t.test('the scale subresource reads and writes spec.replicas', async (t) => {
  const harness = await createResourceHarness()
  const deployments = '/apis/apps/v1/namespaces/default/deployments'
  const spec = {
    replicas: 2,
    selector: { matchLabels: { app: 'a' } },
    template: { metadata: { labels: { app: 'a' } }, spec: { containers: [{ name: 'c', image: 'i' }] } },
  }
  const made = await harness.must(201, 'POST', deployments, { metadata: { name: 'd' }, spec })
  const scale = await harness.must(200, 'GET', `${deployments}/d/scale`)
  t.match(scale, {
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    metadata: { name: 'd', resourceVersion: made.metadata.resourceVersion },
    spec: { replicas: 2 },
    status: { selector: 'app=a' },
  })
  t.match(await harness.must(200, 'PATCH', `${deployments}/d/scale`, { spec: { replicas: 5 } }, patchHeaders('merge')), {
    kind: 'Scale',
    spec: { replicas: 5 },
  })
  t.equal((await harness.must(200, 'GET', `${deployments}/d`)).spec.replicas, 5)
  t.equal(
    (await harness.must(422, 'PUT', `${deployments}/d/scale`, { metadata: { name: 'd' }, spec: { replicas: -1 } })).message,
    'Scale.autoscaling "d" is invalid: spec.replicas: Invalid value: -1: must be greater than or equal to 0',
  )
  t.equal((await harness.must(409, 'PUT', `${deployments}/d/scale`, scale)).reason, 'Conflict')
})

t.test('both API versions of an Event or a HorizontalPodAutoscaler serve the same object', async (t) => {
  const harness = await createResourceHarness()
  await harness.must(201, 'POST', '/api/v1/namespaces/default/events', {
    metadata: { name: 'e' },
    involvedObject: { kind: 'Pod', name: 'p', namespace: 'default' },
    reason: 'r',
    message: 'm',
    type: 'Normal',
  })
  t.match(await harness.must(200, 'GET', '/apis/events.k8s.io/v1/namespaces/default/events/e'), {
    apiVersion: 'events.k8s.io/v1',
    regarding: { kind: 'Pod', name: 'p' },
    note: 'm',
    reason: 'r',
  })
  const scalers = (version: string) => `/apis/autoscaling/${version}/namespaces/default/horizontalpodautoscalers`
  const target = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'd' }
  await harness.must(201, 'POST', scalers('v1'), {
    metadata: { name: 'h' },
    spec: { scaleTargetRef: target, maxReplicas: 3, targetCPUUtilizationPercentage: 70 },
  })
  const second = await harness.must(200, 'GET', `${scalers('v2')}/h`)
  t.match(second.spec.metrics, [{ type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 70 } } }])
  second.spec.metrics.push({ type: 'Pods', pods: { metric: { name: 'q' }, target: { type: 'AverageValue', averageValue: '5' } } })
  await harness.must(200, 'PUT', `${scalers('v2')}/h`, second)
  const first = await harness.must(200, 'GET', `${scalers('v1')}/h`)
  t.equal(first.spec.targetCPUUtilizationPercentage, 70)
  t.match(first.metadata.annotations['autoscaling.alpha.kubernetes.io/metrics'], /"metricName":"q"/)
  await harness.must(200, 'PUT', `${scalers('v1')}/h`, first)
  t.same(
    (await harness.must(200, 'GET', `${scalers('v2')}/h`)).spec.metrics,
    second.spec.metrics.toReversed(),
    'the round trip through v1 loses nothing, and puts the CPU metric last',
  )
})

t.test('empty lists and maps cause no change and get no field manager', async (t) => {
  const harness = await createResourceHarness()
  const deployments = '/apis/apps/v1/namespaces/default/deployments'
  const containers = [{ name: 'c', image: 'i' }]
  const object = (empty: object, none: object) => ({
    metadata: { name: 'd', ...none },
    spec: { selector: { matchLabels: { a: 'b' } }, template: { metadata: { labels: { a: 'b' } }, spec: { containers, ...empty } } },
  })
  const made = await harness.must(201, 'POST', deployments, object({}, {}))
  const bare = object({ volumes: [], nodeSelector: {}, tolerations: [] }, { annotations: {}, finalizers: [] })
  const { metadata } = await harness.must(200, 'PUT', `${deployments}/d`, bare)
  t.strictSame(metadata, made.metadata, 'the resourceVersion is unchanged too')
  const changed = await harness.must(200, 'PUT', `${deployments}/d`, { ...bare, metadata: { ...bare.metadata, labels: { c: 'd' } } })
  t.equal(changed.metadata.generation, 1, 'a label change does not increment the generation')
  t.notMatch(JSON.stringify(changed.metadata.managedFields), /volumes|nodeSelector|finalizers/)
  const reset = await harness.must(200, 'PUT', `${deployments}/d`, { ...bare, metadata: { ...bare.metadata, managedFields: [] } })
  t.equal(reset.metadata.managedFields, undefined, 'an empty managedFields list clears the field')
})

t.test('an invalid status is reported if a controller or the scheduler wrote it', async (t) => {
  const harness = await createResourceHarness()
  t.teardown(() => harness.stop())
  const errors = t.capture(harness.context.log, 'error')
  for (const role of ['controller', 'scheduler', 'user']) {
    const options = { ...patchHeaders('merge'), sender: { role, name: role, incarnation: 1 } }
    await harness.must(422, 'PATCH', '/api/v1/namespaces/default/status', { status: { phase: 'Terminating' } }, options)
  }
  t.strictSame(
    errors.args().map(([, fields]) => fields.refusedStatusOf),
    ['controller', 'scheduler'],
  )
  const options = { ...patchHeaders('merge'), sender: { role: 'controller', name: 'late', incarnation: 1 } }
  await harness.must(422, 'PATCH', '/api/v1/namespaces/default/status', { metadata: { uid: 'replaced' } }, options)
  t.strictSame(errors.args(), [], 'a write for an object that has been replaced is no bug')
})
