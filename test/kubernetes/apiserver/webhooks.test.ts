/** Admission webhooks: the reviews that they receive and the handling of their responses. The network is faked. */
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { CodedError } from '../../../src/base/errors.js'
import type { RemoteEndpoint } from '../../../src/kubernetes/apiserver/authn/protocol.js'
import type { Outbound, OutboundRequest } from '../../../src/kubernetes/apiserver/ports/outbound.js'
import { createResourceHarness, type Loose, patchHeaders, type ResourceHarness } from '../../support/resource-harness.js'

const registration = '/apis/admissionregistration.k8s.io/v1'
const configMaps = '/api/v1/namespaces/default/configmaps'
const onConfigMaps = { operations: ['*'], apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'] }

interface WebhookRequest {
  readonly path: string
  readonly endpoint: RemoteEndpoint
  readonly sent: OutboundRequest
  readonly request: Loose
}

/** Creates a server whose webhooks are the given functions, keyed by URL path. Any other path allows every request. */
async function harnessWith(handlers: Readonly<Record<string, (request: Loose) => Loose>> = {}) {
  const calls: WebhookRequest[] = []
  const outbound: Outbound = {
    async request(endpoint, sent) {
      const { pathname: path } = new URL(endpoint.url)
      const { apiVersion, kind, request } = JSON.parse(sent.body ?? '') as Loose
      calls.push({ path, endpoint, sent, request })
      if (path === '/down') throw new CodedError('OutboundFailed', 'Cannot reach it', { details: { reason: 'EOF' } })
      const { patch, afterMs, ...rest } = handlers[path]?.(request) ?? { allowed: true }
      if (afterMs) await sleep(harness.context.clock, afterMs)
      const patched = patch ? { patchType: 'JSONPatch', patch: btoa(JSON.stringify(patch)) } : {}
      return { status: 200, body: JSON.stringify({ apiVersion, kind, response: { uid: request.uid, ...rest, ...patched } }) }
    },
  }
  const harness = await createResourceHarness({ outbound })
  const paths = (): string[] => calls.splice(0).map(({ path }) => path)
  return { harness, asked: calls, paths }
}

const hook = (path: string, more: object = {}): Loose => ({
  name: `${path.slice(1)}.example.com`,
  clientConfig: { url: `https://hooks.example.com${path}` },
  rules: [onConfigMaps],
  sideEffects: 'None',
  admissionReviewVersions: ['v1'],
  ...more,
})

function register(harness: ResourceHarness, kind: 'mutating' | 'validating', name: string, webhooks: Loose[]): Promise<Loose> {
  return harness.must(201, 'POST', `${registration}/${kind}webhookconfigurations`, { metadata: { name }, webhooks })
}

const configMap = (name: string, more: object = {}) => ({ metadata: { name, ...more }, data: { a: '1' } })

t.test('an AdmissionReview carries the operation, the user and the options', async (t) => {
  const { harness, asked: calls } = await harnessWith()
  await register(harness, 'validating', 'a', [hook('/all')])
  const user = { name: 'jane', uid: 'u1', groups: ['dev'], extra: { scopes: ['x'] } }
  await harness.ask('POST', `${configMaps}?fieldManager=me&dryRun=All`, { metadata: { generateName: 'gen-' } }, { user })
  await harness.must(201, 'POST', configMaps, configMap('c'))
  await harness.must(200, 'PATCH', `${configMaps}/c`, { data: { b: '2' } }, patchHeaders('merge'))
  await harness.must(200, 'DELETE', `${configMaps}/c`, { gracePeriodSeconds: 3 })
  const [create, , patch, remove] = calls.map(({ request }) => request)
  t.equal(calls.length, 4, 'one call per request')
  t.match(create, {
    kind: { group: '', version: 'v1', kind: 'ConfigMap' },
    resource: { group: '', version: 'v1', resource: 'configmaps' },
    requestKind: { group: '', version: 'v1', kind: 'ConfigMap' },
    name: /^gen-\w{5}$/,
    namespace: 'default',
    operation: 'CREATE',
    userInfo: { username: 'jane', uid: 'u1', groups: ['dev'], extra: { scopes: ['x'] } },
    object: { kind: 'ConfigMap', apiVersion: 'v1', metadata: { generateName: 'gen-', namespace: 'default' } },
    oldObject: null,
    dryRun: true,
    options: { kind: 'CreateOptions', apiVersion: 'meta.k8s.io/v1', dryRun: ['All'], fieldManager: 'me' },
  })
  t.match(patch, {
    operation: 'UPDATE',
    object: { data: { a: '1', b: '2' } },
    oldObject: { data: { a: '1' } },
    options: { kind: 'UpdateOptions' },
  })
  t.match(remove, {
    operation: 'DELETE',
    object: null,
    oldObject: { data: { b: '2' } },
    options: { kind: 'DeleteOptions', gracePeriodSeconds: 3 },
  })
  t.match(calls[0]?.endpoint.url, 'https://hooks.example.com/all?timeout=10s')
  t.equal(calls[0]?.sent.userAgent, 'kube-apiserver-admission')
})

t.test('an AdmissionReview preserves integers beyond 2^53', async (t) => {
  const { harness, asked: calls } = await harnessWith()
  await register(harness, 'validating', 'a', [hook('/templates', { rules: [{ ...onConfigMaps, resources: ['podtemplates'] }] })])
  const spec = { containers: [{ name: 'c', image: 'i' }], terminationGracePeriodSeconds: 2 ** 62 }
  await harness.must(201, 'POST', '/api/v1/namespaces/default/podtemplates', { metadata: { name: 'p' }, template: { spec } })
  t.match(calls[0]?.sent.body, `"terminationGracePeriodSeconds":${2 ** 62},`)
})

t.test('rules, scope, versions and selectors decide which webhooks are called', async (t) => {
  const { harness, paths, asked: calls } = await harnessWith()
  await harness.must(201, 'POST', '/api/v1/namespaces', { metadata: { name: 'special', labels: { is: 'special' } } })
  const everything = { operations: ['CREATE'], apiGroups: ['*'], apiVersions: ['*'], resources: ['*'] }
  const isSpecial = { matchLabels: { is: 'special' } }
  await register(harness, 'validating', 'a', [
    hook('/namespaced', { rules: [{ ...everything, scope: 'Namespaced' }] }),
    hook('/cluster', { rules: [{ ...everything, scope: 'Cluster' }] }),
    hook('/in-special', { rules: [everything], namespaceSelector: isSpecial }),
    hook('/special', { rules: [everything], objectSelector: isSpecial }),
    hook('/scale', { rules: [{ ...everything, operations: ['UPDATE'], resources: ['*/scale'] }] }),
    hook('/v1-scalers', {
      rules: [{ ...everything, apiGroups: ['autoscaling'], apiVersions: ['v1'], resources: ['horizontalpodautoscalers'] }],
    }),
    hook('/v1-exactly', {
      rules: [{ ...everything, apiGroups: ['autoscaling'], apiVersions: ['v1'], resources: ['horizontalpodautoscalers'] }],
      matchPolicy: 'Exact',
    }),
  ])
  await harness.must(201, 'POST', configMaps, configMap('c'))
  t.same(paths(), ['/namespaced'])
  await harness.must(201, 'POST', '/api/v1/namespaces/special/configmaps', configMap('c', { labels: { is: 'special' } }))
  t.same(paths(), ['/namespaced', '/in-special', '/special'])
  await harness.must(201, 'POST', '/api/v1/namespaces', { metadata: { name: 'new', labels: { is: 'special' } } })
  t.same(paths(), ['/cluster', '/in-special', '/special'], 'namespaceSelector matches a Namespace by its own new labels')
  await harness.must(201, 'POST', '/apis/scheduling.k8s.io/v1/priorityclasses', { metadata: { name: 'p' }, value: 1 })
  t.same(paths(), ['/cluster', '/in-special'], 'namespaceSelector does not exclude a cluster-scoped object')
  await harness.must(201, 'POST', '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers', {
    metadata: { name: 'h' },
    spec: {
      maxReplicas: 2,
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'd' },
      metrics: [{ type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 55 } } }],
    },
  })
  t.match(calls.find(({ path }) => path === '/v1-scalers')?.request, {
    kind: { group: 'autoscaling', version: 'v1' },
    requestKind: { group: 'autoscaling', version: 'v2' },
    object: { apiVersion: 'autoscaling/v1', spec: { targetCPUUtilizationPercentage: 55 } },
  })
  t.same(paths(), ['/namespaced', '/v1-scalers'])
})

t.test('mutating webhooks run in order, across versions and subresources, and are reinvoked if they opt in', async (t) => {
  const count = (key: string) => (request: Loose) => {
    const seen = Number(request.object.data[key] ?? 0)
    return { allowed: true, patch: [{ op: 'add', path: `/data/${key}`, value: String(seen + 1) }] }
  }
  const { harness, paths } = await harnessWith({
    '/first': count('first'),
    '/second': ({ object }) => ({
      allowed: true,
      patch: object.data.second ? [] : [{ op: 'add', path: '/data/second', value: object.data.first }],
    }),
    '/scale': () => ({ allowed: true, patch: [{ op: 'replace', path: '/spec/replicas', value: 7 }] }),
    '/v1': () => ({ allowed: true, patch: [{ op: 'replace', path: '/spec/targetCPUUtilizationPercentage', value: 33 }] }),
  })
  const scalers = { ...onConfigMaps, apiGroups: ['autoscaling'], resources: ['horizontalpodautoscalers'] }
  // Configurations run in order of name, not of creation.
  await register(harness, 'mutating', 'b', [hook('/second')])
  await register(harness, 'mutating', 'a', [
    hook('/first', { reinvocationPolicy: 'IfNeeded' }),
    hook('/scale', { rules: [{ ...onConfigMaps, apiGroups: ['apps'], resources: ['deployments/scale'] }] }),
    hook('/v1', { rules: [scalers] }),
  ])
  const { data } = await harness.must(201, 'POST', configMaps, configMap('c'))
  t.same(data, { a: '1', first: '2', second: '1' })
  t.same(paths(), ['/first', '/second', '/first'])

  const template = { metadata: { labels: { a: 'b' } }, spec: { containers: [{ name: 'c', image: 'i' }] } }
  const deployments = '/apis/apps/v1/namespaces/default/deployments'
  await harness.must(201, 'POST', deployments, { metadata: { name: 'd' }, spec: { selector: { matchLabels: { a: 'b' } }, template } })
  await harness.must(200, 'PATCH', `${deployments}/d/scale`, { spec: { replicas: 3 } }, patchHeaders('merge'))
  t.equal((await harness.must(200, 'GET', `${deployments}/d`)).spec.replicas, 7)

  const scaler = await harness.must(201, 'POST', '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers', {
    metadata: { name: 'h' },
    spec: {
      maxReplicas: 2,
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'd' },
      metrics: [{ type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 55 } } }],
    },
  })
  t.match(scaler, { apiVersion: 'autoscaling/v2', spec: { metrics: [{ resource: { target: { averageUtilization: 33 } } }] } })
})

t.test('denials, warnings and invalid webhook responses are reported as upstream reports them', async (t) => {
  const { harness } = await harnessWith({
    '/teapot': () => ({ allowed: false, status: { code: 418, reason: 'Teapot', message: 'short and stout' } }),
    '/silent': () => ({ allowed: false }),
    '/warn': () => ({ allowed: true, warnings: ['mind the gap'] }),
    '/missing': () => ({ allowed: true, patch: [{ op: 'remove', path: '/data/none' }] }),
    '/number': () => ({ allowed: true, patch: [{ op: 'add', path: '/data/a', value: 5 }] }),
    '/other': () => ({ allowed: true, uid: 'other' }),
  })
  const outcome = async (kind: 'mutating' | 'validating', path: string, more: object = {}, query = '') => {
    await register(harness, kind, 'one', [hook(path, more)])
    const { code, body, warnings } = await harness.ask('POST', `${configMaps}${query}`, {
      metadata: { generateName: 'c-' },
      data: { b: '1' },
    })
    await harness.must(200, 'DELETE', `${registration}/${kind}webhookconfigurations/one`)
    return [code, body.message ?? '', ...warnings]
  }
  const failed = (path: string, why: string) => [500, `Internal error occurred: failed calling webhook "${path}.example.com": ${why}`]
  t.same(await outcome('validating', '/teapot'), [418, 'admission webhook "teapot.example.com" denied the request: short and stout'])
  t.same(await outcome('mutating', '/silent'), [400, 'admission webhook "silent.example.com" denied the request without explanation'])
  t.same(await outcome('validating', '/warn'), [201, '', 'mind the gap'])
  t.same(await outcome('mutating', '/missing'), [
    500,
    "Internal error occurred: error in remove for path: '/data/none': Unable to remove nonexistent key: none: missing value",
  ])
  t.match(await outcome('mutating', '/number'), [
    500,
    /^Internal error occurred: json: cannot unmarshal number into Go struct field ConfigMap.data/,
  ])
  t.same(
    await outcome('validating', '/missing'),
    failed('missing', 'received invalid webhook response: validating webhook may not return response.patch'),
  )
  t.match(await outcome('validating', '/other'), [500, /expected response.uid="[-0-9a-f]{36}", got "other"$/])
  t.same(
    await outcome('mutating', '/down'),
    failed('down', 'failed to call webhook: Post "https://hooks.example.com/down?timeout=10s": EOF'),
  )
  t.same(await outcome('mutating', '/down', { failurePolicy: 'Ignore' }), [201, ''])
  t.same(await outcome('validating', '/down', { failurePolicy: 'Ignore' }), [201, ''])
  const service = { clientConfig: { service: { namespace: 'default', name: 'none' } } }
  t.match(await outcome('validating', '/unused', service), [
    500,
    /Post "https:\/\/none.default.svc:443\/\?timeout=10s": service "none" not found$/,
  ])
})

t.test('an update that a webhook denies is not retried', async (t) => {
  const { harness, asked: calls } = await harnessWith({ '/deny': () => ({ allowed: false }) })
  await harness.must(201, 'POST', configMaps, configMap('c'))
  await register(harness, 'validating', 'a', [hook('/deny')])
  const { code } = await harness.ask('PUT', `${configMaps}/c`, configMap('c', { labels: { a: 'b' } }))
  t.equal(code, 400)
  t.equal(calls.length, 1, 'the webhook is called once')
})

t.test('matchConditions select the requests that a webhook receives', async (t) => {
  const { harness, paths } = await harnessWith()
  const condition = (expression: string): Loose => ({ matchConditions: [{ name: 'c', expression }] })
  await register(harness, 'validating', 'a', [
    hook('/mine', condition('request.userInfo.username == "jane" && object.data.a == "1"')),
    hook('/others', condition('request.userInfo.username != "jane"')),
    hook('/broken', { ...condition('object.nope == 1'), failurePolicy: 'Ignore' }),
  ])
  const user = { name: 'jane', groups: ['dev'] }
  await harness.ask('POST', configMaps, configMap('c'), { user })
  t.strictSame(paths(), ['/mine'])
  await register(harness, 'validating', 'b', [hook('/strict', condition('object.nope == 1'))])
  const { body } = await harness.ask('POST', configMaps, configMap('d'), { user })
  t.match(body.message, /forbidden: expression 'object.nope == 1' resulted in error: no such key: nope$/)
  const wrong = await harness.ask('POST', `${registration}/validatingwebhookconfigurations`, {
    metadata: { name: 'c' },
    webhooks: [hook('/x', condition('object.x =='))],
  })
  t.match(wrong.body.message, /webhooks\[0\]\.matchConditions\[0\]\.expression: Invalid value: "object\.x ==": compilation failed: ERROR/)
})

t.test('metrics record the count and duration of webhook calls', async (t) => {
  const slowly = (afterMs: number, more: object = {}) => ({ allowed: true, afterMs, ...more })
  const { harness } = await harnessWith({
    '/a': () => slowly(100, { patch: [{ op: 'add', path: '/data/b', value: '2' }] }),
    '/b': () => slowly(200),
    '/c': () => slowly(700),
    '/d': () => slowly(20),
    '/no': () => ({ allowed: false, status: { code: 999, message: 'never' } }),
  })
  await register(harness, 'mutating', 'm', [hook('/a'), hook('/b'), hook('/down', { failurePolicy: 'Ignore' })])
  await register(harness, 'validating', 'v', [hook('/c'), hook('/d')])
  const call = harness.call('POST', configMaps, configMap('c'))
  await harness.until(harness.resources.handler(call))
  t.same(call.waits, { queue: 0, mutating: 300, validating: 700 }, 'validating webhooks run in parallel')
  await register(harness, 'validating', 'w', [hook('/no'), hook('/down')])
  await harness.must(999, 'POST', configMaps, configMap('d'))

  const counted = harness.context.metrics.text().split('\n')
  const lines = (name: string): string[] =>
    counted.filter((line) => line.startsWith(`apiserver_admission_webhook_${name}{`)).map((line) => line.slice(line.indexOf('{')))
  const [no, down] = ['name="no.example.com",operation="CREATE"', 'name="down.example.com",operation="CREATE"']
  t.same(lines('rejection_count').sort(), [
    `{error_type="calling_webhook_error",${down},rejection_code="503",type="validating"} 1`,
    `{error_type="no_error",${no},rejection_code="600",type="validating"} 1`,
  ])
  t.same(lines('fail_open_count'), ['{name="down.example.com",type="admit"} 2'])
  t.has(lines('request_total'), [
    '{code="200",name="a.example.com",operation="CREATE",rejected="false",type="admit"} 2',
    '{code="200",name="b.example.com",operation="CREATE",rejected="false",type="admit"} 2',
    `{code="503",${down},rejected="false",type="admit"} 2`,
  ])
  t.ok(lines('request_total').includes(`{code="600",${no},rejected="true",type="validating"} 1`))
  const ofSlowest = lines('admission_duration_seconds_bucket').filter((line) => line.includes('"c.example.com"'))
  t.same(
    ofSlowest.map((line) => / \d+$/.exec(line)?.[0]),
    [0, 0, 0, 0, 2, 2, 2, 2, 2].map((count) => ` ${count}`),
    'between 0.5 and 1 second',
  )
})
