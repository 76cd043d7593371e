/**
 * The sig-api-machinery conformance tests for admission webhooks (test/e2e/apimachinery/webhook.go), one test here per upstream test. The
 * API server listens on real sockets, and the webhook runs behind a Service.
 */
import t, { type Test } from 'tap'
import { createExtensionFixture, type ExtensionFixture, jsonPatch, mergePatch, until } from '../../support/extension-fixture.js'
import type { Loose } from '../../support/resource-harness.js'
import { createWebhookServer, type WebhookAnswer, type WebhookServer } from '../../support/webhook-server.js'

const registration = '/apis/admissionregistration.k8s.io/v1'
const configMaps = '/api/v1/namespaces/default/configmaps'
const markers = '/api/v1/namespaces/markers/configmaps'
const pods = '/api/v1/namespaces/default/pods'
const secondMs = 1000

const denies = (object: Loose, operation: string): WebhookAnswer =>
  object?.data?.wish === 'deny' || (operation === 'DELETE' && object?.data?.wish === 'keep')
    ? { allowed: false, status: { reason: 'the object says so itself' } }
    : { allowed: true }
/** A mutating webhook: adds `second` to data that has `first`, and otherwise adds `first` to data that has `start`. */
const steps = ({ object }: Loose): WebhookAnswer => {
  const { start, first } = object.data ?? {}
  if (first) return { allowed: true, patch: [{ op: 'add', path: '/data/second', value: 'yes' }] }
  return start ? { allowed: true, patch: [{ op: 'add', path: '/data/first', value: 'yes' }] } : { allowed: true }
}
const slowMs = 1_300

interface Stage extends ExtensionFixture {
  readonly server: WebhookServer
}

async function stageOf(t: Test): Promise<Stage> {
  const server = await createWebhookServer(
    {
      admission: {
        '/deny': () => ({ allowed: false, status: { message: 'this webhook denies everything' } }),
        '/allow': () => ({ allowed: true }),
        '/judge': ({ object, oldObject, operation }) => denies(object ?? oldObject, operation),
        '/steps': steps,
        '/pods': ({ object }) => {
          if (object.metadata.labels?.wish === 'wait') return new Promise(() => {})
          return { allowed: object.metadata.labels?.wish !== 'deny', status: { message: 'the pod contains an unwanted label' } }
        },
        '/init': ({ object }) =>
          object.spec.initContainers
            ? { allowed: true }
            : { allowed: true, patch: [{ op: 'add', path: '/spec/initContainers', value: [{ name: 'added', image: 'added' }] }] },
        '/definitions': ({ object }) => ({ allowed: object.metadata.labels?.wish !== 'deny', status: { message: 'an unwanted label' } }),
        '/label': () => ({ allowed: true, patch: [{ op: 'add', path: '/metadata/labels', value: { added: 'yes' } }] }),
        '/slow': () => new Promise((resolve) => setTimeout(() => resolve({ allowed: true }), slowMs)),
      },
    },
    ['webhook.default.svc'],
  )
  const fixture = await createExtensionFixture()
  t.teardown(async () => {
    await fixture.close()
    await server.close()
  })
  await fixture.must(201, 'POST', '/api/v1/namespaces', { metadata: { name: 'markers', labels: { markers: 'yes' } } })
  await fixture.serve('webhook', 8443, server.port)
  return { ...fixture, server }
}

type Kind = 'Mutating' | 'Validating'

const plural = (kind: Kind): string => `${registration}/${kind.toLowerCase()}webhookconfigurations`

/** Builds a webhook that calls `path` on the Service. It matches only the `default` namespace unless `more` overrides the selector. */
function hook({ caBundle }: WebhookServer, path: string, more: object = {}): Loose {
  return {
    name: `hook${path.replace('/', '-')}.example.com`,
    clientConfig: { service: { namespace: 'default', name: 'webhook', path, port: 8443 }, caBundle },
    rules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'] }],
    sideEffects: 'None',
    admissionReviewVersions: ['v1', 'v1beta1'],
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'default' } },
    ...more,
  }
}

/**
 * Registers the webhooks plus a readiness webhook that denies marker objects in the `markers` namespace. Returns once a marker is denied.
 */
async function register(
  t: Test,
  { must, ask, server }: Stage,
  kind: Kind,
  webhooks: Loose[],
  metadata: object = { name: 'test' },
): Promise<void> {
  const ready = hook(server, '/deny', {
    name: 'ready.example.com',
    namespaceSelector: { matchLabels: { markers: 'yes' } },
    objectSelector: { matchLabels: { marker: 'yes' } },
  })
  const { metadata: made } = await must(201, 'POST', plural(kind), { metadata, webhooks: [...webhooks, ready] })
  t.teardown(() => ask('DELETE', `${plural(kind)}/${made.name}`))
  const marked = { metadata: { generateName: 'marker-', labels: { marker: 'yes' } } }
  for (;;) if ((await ask('POST', markers, marked)).body.message?.includes('denied')) return
}

const configMap = (data: object, metadata: object = { generateName: 'c-' }) => ({ metadata, data })
const anything = { operations: ['CREATE', 'UPDATE', 'DELETE'], apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'] }

t.test('Admission webhook', async (t) => {
  const fixture = await stageOf(t)
  const { ask, must, server } = fixture
  const denied = async (method: string, path: string, body?: unknown, type?: string): Promise<string> => {
    const { status, body: answer } = await ask(method, path, body, type)
    if (status < 400) throw new Error(`${method} ${path} was allowed`)
    return answer.message
  }

  await t.test('Admission webhook, discovery document', async (t) => {
    const { groups } = await must(200, 'GET', '/apis')
    const found = groups.find(({ name }: Loose) => name === 'admissionregistration.k8s.io')
    t.ok(found.versions.some(({ groupVersion }: Loose) => groupVersion === 'admissionregistration.k8s.io/v1'))
    const names = (await must(200, 'GET', registration)).resources.map(({ name }: Loose) => name)
    t.ok(names.includes('mutatingwebhookconfigurations') && names.includes('validatingwebhookconfigurations'))
  })

  await t.test('Admission webhook, deny create', async (t) => {
    const rules = [{ ...anything, operations: ['CREATE'], resources: ['pods'] }]
    const wishToWait = (operator: string) => ({ matchExpressions: [{ key: 'wish', operator, values: ['wait'] }] })
    await register(t, fixture, 'Validating', [
      hook(server, '/pods', { rules, objectSelector: wishToWait('NotIn') }),
      hook(server, '/pods', { name: 'hangs.example.com', rules, objectSelector: wishToWait('In'), timeoutSeconds: 1 }),
      hook(server, '/judge', { rules: [{ ...anything, operations: ['CREATE', 'UPDATE', 'DELETE'] }] }),
    ])
    const pod = (wish: string) => ({
      metadata: { generateName: 'p-', labels: { wish } },
      spec: { containers: [{ name: 'c', image: 'i' }] },
    })
    t.match(await denied('POST', pods, pod('deny')), /denied the request: the pod contains an unwanted label$/)
    await must(201, 'POST', pods, pod('none'))
    t.match(await denied('POST', pods, pod('wait')), /context deadline exceeded$/, 'a webhook that hangs times out')
    t.match(await denied('POST', configMaps, configMap({ wish: 'deny' })), /the object says so itself/)
    const { metadata } = await must(201, 'POST', configMaps, configMap({ wish: 'none' }))
    t.match(await denied('PUT', `${configMaps}/${metadata.name}`, configMap({ wish: 'deny' }, metadata)), /denied/)
    t.match(await denied('PATCH', `${configMaps}/${metadata.name}`, { data: { wish: 'deny' } }, mergePatch), /denied/)
    await must(201, 'POST', markers, configMap({ wish: 'deny' }))
  })

  await t.test('Admission webhook, deny attach', async (t) => {
    const { metadata } = await must(201, 'POST', pods, {
      metadata: { name: 'attached' },
      spec: { containers: [{ name: 'c', image: 'i' }] },
    })
    await register(t, fixture, 'Validating', [
      hook(server, '/deny', { rules: [{ operations: ['CONNECT'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods/attach'] }] }),
    ])
    t.match(await denied('POST', `${pods}/${metadata.name}/attach?stdout=true`), /denied the request/)
  })

  await t.test('Admission webhook, fail closed', async (t) => {
    const { caBundle: _none, ...client } = hook(server, '/allow').clientConfig
    await register(t, fixture, 'Validating', [hook(server, '/allow', { clientConfig: client, failurePolicy: 'Fail' })])
    const { status, body } = await ask('POST', configMaps, configMap({}))
    t.match(
      { status, ...body },
      { status: 'Failure', code: 500, reason: 'InternalError', message: /^Internal error occurred: failed calling webhook/ },
    )
  })

  await t.test('Admission webhook, ordered mutation', async (t) => {
    await register(t, fixture, 'Mutating', [hook(server, '/steps'), hook(server, '/steps', { name: 'again.example.com' })])
    const { data } = await must(201, 'POST', configMaps, configMap({ start: 'yes' }))
    t.same(data, { start: 'yes', first: 'yes', second: 'yes' })
  })

  await t.test('Admission webhook, mutation with defaulting', async (t) => {
    await register(t, fixture, 'Mutating', [
      hook(server, '/init', { rules: [{ ...anything, operations: ['CREATE'], resources: ['pods'] }] }),
    ])
    const { spec } = await must(201, 'POST', pods, { metadata: { name: 'to-change' }, spec: { containers: [{ name: 'c', image: 'i' }] } })
    t.match(spec.initContainers, [{ name: 'added', terminationMessagePolicy: 'File' }])
  })

  await t.test('Admission webhook, admission control not allowed on webhook configuration objects', async (t) => {
    const rules = [
      {
        operations: ['*'],
        apiGroups: ['admissionregistration.k8s.io'],
        apiVersions: ['*'],
        resources: ['validatingwebhookconfigurations', 'mutatingwebhookconfigurations'],
      },
    ]
    await register(t, fixture, 'Validating', [hook(server, '/deny', { rules, namespaceSelector: {} })], { name: 'denies' })
    await register(t, fixture, 'Mutating', [hook(server, '/label', { rules, namespaceSelector: {} })], { name: 'labels' })
    for (const kind of ['Validating', 'Mutating'] as const) {
      const { metadata } = await must(201, 'POST', plural(kind), {
        metadata: { name: 'victim' },
        webhooks: [hook(server, '/allow', { rules: [] })],
      })
      t.notOk(metadata.labels, 'the configuration is not mutated')
      await must(200, 'DELETE', `${plural(kind)}/victim`)
    }
  })

  await t.test('Admission webhook, deny custom resource definition', async (t) => {
    const rules = [
      { operations: ['CREATE'], apiGroups: ['apiextensions.k8s.io'], apiVersions: ['*'], resources: ['customresourcedefinitions'] },
    ]
    await register(t, fixture, 'Validating', [hook(server, '/definitions', { rules, namespaceSelector: {} })])
    const unwanted = definition('denied', ['v1'])
    t.match(
      await denied('POST', definitions, { ...unwanted, metadata: { ...unwanted.metadata, labels: { wish: 'deny' } } }),
      /an unwanted label/,
    )
  })

  const ofCustomResources = (operations: string[]) => ({
    rules: [{ operations, apiGroups: ['example.com'], apiVersions: ['*'], resources: ['*'] }],
  })
  const define = async (made: Loose): Promise<string> => {
    await must(201, 'POST', definitions, made)
    const path = `/apis/example.com/v1/namespaces/default/${made.spec.names.plural}`
    await until(
      () => ask('GET', path),
      ({ status }) => status === 200,
    )
    return path
  }
  const custom = (made: Loose, name: string, data: object) => ({
    apiVersion: 'example.com/v1',
    kind: made.spec.names.kind,
    metadata: { name },
    data,
  })

  await t.test('Admission webhook, deny custom resource create and delete', async (t) => {
    const made = definition('judged', ['v1'])
    const path = await define(made)
    await register(t, fixture, 'Validating', [hook(server, '/judge', ofCustomResources(['CREATE', 'UPDATE', 'DELETE']))])
    t.match(await denied('POST', path, custom(made, 'a', { wish: 'deny' })), /the object says so itself/)
    await must(201, 'POST', path, custom(made, 'b', { wish: 'keep' }))
    t.match(await denied('PATCH', `${path}/b`, { data: { wish: 'deny' } }, mergePatch), /the object says so itself/)
    t.match(await denied('DELETE', `${path}/b`), /the object says so itself/)
    await must(200, 'PATCH', `${path}/b`, { data: { wish: 'none' } }, mergePatch)
    await must(200, 'DELETE', `${path}/b`)
  })

  await t.test('Admission webhook, mutate custom resource', async (t) => {
    const made = definition('changed', ['v1'])
    const path = await define(made)
    await register(t, fixture, 'Mutating', [
      hook(server, '/steps', ofCustomResources(['CREATE'])),
      hook(server, '/steps', { name: 'again.example.com', ...ofCustomResources(['CREATE']) }),
    ])
    const { data } = await must(201, 'POST', path, custom(made, 'a', { start: 'yes' }))
    t.same(data, { start: 'yes', first: 'yes', second: 'yes' })
  })

  await t.test('Admission webhook, mutate custom resource with different stored version', async (t) => {
    const made = definition('moved', ['v1', 'v2'])
    const path = await define(made)
    await register(t, fixture, 'Mutating', [hook(server, '/steps', ofCustomResources(['CREATE', 'UPDATE']))])
    await must(201, 'POST', path, custom(made, 'a', { start: 'yes' }))
    const change = [
      { op: 'replace', path: '/spec/versions/0/storage', value: false },
      { op: 'replace', path: '/spec/versions/1/storage', value: true },
    ]
    await must(200, 'PATCH', `${definitions}/${made.metadata.name}`, change, jsonPatch)
    const { data } = await must(200, 'PATCH', `${path}/a`, { data: { other: 'new' } }, mergePatch)
    t.match(data, { start: 'yes', first: 'yes', second: 'yes', other: 'new' })
  })

  await t.test('Admission webhook, mutate custom resource with pruning', async (t) => {
    const text = { type: 'string' }
    const made = definition('pruned', ['v1'], { properties: { start: text, first: text } })
    const path = await define(made)
    await register(t, fixture, 'Mutating', [
      hook(server, '/steps', ofCustomResources(['CREATE'])),
      hook(server, '/steps', { name: 'again.example.com', ...ofCustomResources(['CREATE']) }),
    ])
    const { data } = await must(201, 'POST', path, custom(made, 'a', { start: 'yes' }))
    t.same(data, { start: 'yes', first: 'yes' }, 'fields that are not in the schema are pruned')
  })

  await t.test('Admission webhook, honor timeout', async (t) => {
    const outcomes: [object, boolean][] = [
      [{ timeoutSeconds: 1, failurePolicy: 'Fail' }, false],
      [{ timeoutSeconds: 1, failurePolicy: 'Ignore' }, true],
      [{ timeoutSeconds: 10, failurePolicy: 'Fail' }, true],
      [{ failurePolicy: 'Fail' }, true],
    ]
    const webhooks = outcomes.map(([policy], i) =>
      hook(server, '/slow', { name: `slow-${i}.example.com`, objectSelector: { matchLabels: { slow: String(i) } }, ...policy }),
    )
    await register(t, fixture, 'Validating', webhooks)
    await Promise.all(
      outcomes.map(async ([policy, allowed], i) => {
        const { status, body } = await ask('POST', configMaps, configMap({}, { generateName: 'slow-', labels: { slow: String(i) } }))
        t.equal(status, allowed ? 201 : 500, JSON.stringify(policy))
        if (!allowed) t.match(body.message, /\?timeout=1s": context deadline exceeded$/)
      }),
    )
    t.ok(slowMs > secondMs)
  })

  const withConditions = (...expressions: string[]) => ({
    matchConditions: expressions.map((expression, i) => ({ name: `expression-${i + 1}`, expression })),
  })
  const keepsConditions = (kind: Kind) => async (t: Test) => {
    const [production, staging] = ["object.metadata.namespace == 'production'", "object.metadata.namespace == 'staging'"]
    const webhooks = (...expressions: string[]) => [hook(server, '/allow', withConditions(...expressions))]
    await must(201, 'POST', plural(kind), { metadata: { name: 'conditions' }, webhooks: webhooks(production) })
    const path = `${plural(kind)}/conditions`
    const found = await must(200, 'GET', path)
    t.same(found.webhooks[0].matchConditions, withConditions(production).matchConditions)
    await must(200, 'PUT', path, { ...found, webhooks: webhooks(production, staging) })
    t.same((await must(200, 'GET', path)).webhooks[0].matchConditions, withConditions(production, staging).matchConditions)
    await must(200, 'DELETE', path)
  }
  await t.test(
    'Validating Admission webhook, create and update validating webhook configuration with matchConditions',
    keepsConditions('Validating'),
  )
  await t.test(
    'Mutating Admission webhook, create and update mutating webhook configuration with matchConditions',
    keepsConditions('Mutating'),
  )

  const refusesConditions = (kind: Kind) => async (t: Test) => {
    const webhooks = [hook(server, '/allow', withConditions('... [] bad expression'))]
    t.match(await denied('POST', plural(kind), { metadata: { name: 'bad' }, webhooks }), /compilation failed/)
  }
  await t.test(
    'Validing Admission webhook, reject validating webhook configurations with invalid matchConditions',
    refusesConditions('Validating'),
  )
  await t.test(
    'Mutating Admission webhook, reject mutating webhook configurations with invalid matchConditions',
    refusesConditions('Mutating'),
  )

  await t.test('Mutating Admission webhook, mutating webhook excluding object with specific name', async (t) => {
    await register(t, fixture, 'Mutating', [hook(server, '/steps', withConditions("object.metadata.name != 'skip-me'"))])
    const made = async (name: string) => (await must(201, 'POST', configMaps, configMap({ start: 'yes' }, { name }))).data
    t.same(await made('skip-me'), { start: 'yes' })
    t.same(await made('change-me'), { start: 'yes', first: 'yes' })
  })

  await t.test('Admission webhook, update validating webhook', async (t) => {
    await register(t, fixture, 'Validating', [hook(server, '/judge')])
    await changesOperations(
      fixture,
      'Validating',
      async (applies) => (await ask('POST', configMaps, configMap({ wish: 'deny' }))).status === (applies ? 400 : 201),
    )
  })

  await t.test('Admission webhook, update mutating webhook', async (t) => {
    await register(t, fixture, 'Mutating', [hook(server, '/steps')])
    await changesOperations(fixture, 'Mutating', async (applies) => {
      const { data } = await must(201, 'POST', configMaps, configMap({ start: 'yes' }))
      return Boolean(data.first) === applies
    })
  })

  const listed = (kind: Kind, path: string) => async (t: Test) => {
    const metadata = (i: number) => ({ name: `list-${i}`, labels: { list: 'yes' } })
    for (let i = 0; i < 9; i++) await must(201, 'POST', plural(kind), { metadata: metadata(i), webhooks: [hook(server, path)] })
    await register(t, fixture, kind, [hook(server, path)], metadata(9))
    const selected = `${plural(kind)}?labelSelector=list%3Dyes`
    t.equal((await must(200, 'GET', selected)).items.length, 10)
    const touched = async (): Promise<boolean> => {
      const { status, body } = await ask('POST', configMaps, configMap(kind === 'Mutating' ? { start: 'yes' } : { wish: 'deny' }))
      return kind === 'Mutating' ? body.data.first === 'yes' : status === 400
    }
    t.ok(await touched())
    await must(200, 'DELETE', selected)
    t.equal((await must(200, 'GET', selected)).items.length, 0)
    while (await touched());
  }
  await t.test('Admission webhook, list validating webhooks', listed('Validating', '/judge'))
  await t.test('Admission webhook, list mutating webhooks', listed('Mutating', '/steps'))
})

/**
 * Removes CREATE from the first webhook's operations with an update, then restores it with a patch. After each change, polls `seen` until
 * the change has taken effect.
 */
async function changesOperations({ must }: Stage, kind: Kind, seen: (applies: boolean) => Promise<boolean>): Promise<void> {
  const path = `${plural(kind)}/test`
  const found = await must(200, 'GET', path)
  found.webhooks[0].rules[0].operations = ['UPDATE']
  await must(200, 'PUT', path, found)
  while (!(await seen(false)));
  await must(200, 'PATCH', path, [{ op: 'replace', path: '/webhooks/0/rules/0/operations', value: ['CREATE'] }], jsonPatch)
  while (!(await seen(true)));
}

const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'

/** Builds a namespaced CRD. By default `data` accepts any field. The first version is the storage version. */
function definition(name: string, versions: string[], data: object = { 'x-kubernetes-preserve-unknown-fields': true }): Loose {
  return {
    metadata: { name: `${name}s.example.com` },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: `${name}s`, singular: name, kind: name[0]?.toUpperCase() + name.slice(1) },
      versions: versions.map((version, i) => ({
        name: version,
        served: true,
        storage: i === 0,
        schema: { openAPIV3Schema: { type: 'object', properties: { data: { type: 'object', ...data } } } },
      })),
    },
  }
}
