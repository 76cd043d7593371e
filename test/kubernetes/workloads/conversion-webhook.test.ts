/** The sig-api-machinery conformance tests for conversion webhooks (test/e2e/apimachinery/crd_conversion_webhook.go). */
import t from 'tap'
import { createExtensionFixture, until } from '../../support/extension-fixture.js'
import type { Loose } from '../../support/resource-harness.js'
import { createWebhookServer } from '../../support/webhook-server.js'

const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
const text = { type: 'string' }

/** Converts between v1, which has `hostPort`, and v2, which has `host` and `port`. */
function convert({ desiredAPIVersion, objects }: Loose): Loose {
  const convertedObjects = objects.map(({ hostPort, host, port, ...rest }: Loose) => {
    const [first, second] = hostPort?.split(':') ?? [host, port]
    const fields = desiredAPIVersion.endsWith('/v2') ? { host: first, port: second } : { hostPort: `${first}:${second}` }
    return { ...rest, ...fields, apiVersion: desiredAPIVersion }
  })
  return { result: { status: 'Success' }, convertedObjects }
}

t.test('Custom Resource Definition Conversion Webhook', async (t) => {
  const failOnce = new Set<string>()
  const flaky = (request: Loose) => (failOnce.delete(request.objects[0].hostPort) ? { result: { status: 'Failure' } } : convert(request))
  const server = await createWebhookServer({ conversion: { '/convert': flaky } }, ['converter.default.svc'])
  const fixture = await createExtensionFixture()
  t.teardown(async () => {
    await fixture.close()
    await server.close()
  })
  const { must, ask } = fixture
  await fixture.serve('converter', 9443, server.port)
  /** Creates a CRD with versions v1 (storage) and v2. Returns a function that maps a version to its collection path. */
  const define = async (name: string): Promise<(version: string) => string> => {
    const group = `${name}.example.com`
    const service = { namespace: 'default', name: 'converter', port: 9443, path: '/convert' }
    const version = (one: string, properties: object) => ({
      name: one,
      served: true,
      storage: one === 'v1',
      schema: { openAPIV3Schema: { type: 'object', properties } },
    })
    await must(201, 'POST', definitions, {
      metadata: { name: `${name}s.${group}` },
      spec: {
        group,
        scope: 'Namespaced',
        names: { plural: `${name}s`, singular: name, kind: 'Link' },
        versions: [version('v1', { hostPort: text }), version('v2', { host: text, port: text })],
        conversion: {
          strategy: 'Webhook',
          webhook: { clientConfig: { service, caBundle: server.caBundle }, conversionReviewVersions: ['v1'] },
        },
      },
    })
    const at = (one: string): string => `/apis/${group}/${one}/namespaces/default/${name}s`
    await until(
      () => ask('GET', at('v2')),
      ({ status }) => status === 200,
    )
    return at
  }

  await t.test('Custom Resource Definition Conversion Webhook, conversion custom resource', async (t) => {
    const at = await define('link')
    await must(201, 'POST', at('v1'), {
      apiVersion: 'link.example.com/v1',
      kind: 'Link',
      metadata: { name: 'a' },
      hostPort: 'localhost:8080',
    })
    t.match(await must(200, 'GET', `${at('v2')}/a`), { apiVersion: 'link.example.com/v2', host: 'localhost', port: '8080' })
    t.notOk((await must(200, 'GET', `${at('v2')}/a`)).hostPort)
    const link = { apiVersion: 'link.example.com/v2', kind: 'Link', metadata: { name: 'b' }, host: 'there', port: '1' }
    t.match(await must(201, 'POST', at('v2'), link), link)
    t.match(await must(200, 'GET', `${at('v1')}/b`), { apiVersion: 'link.example.com/v1', hostPort: 'there:1' })
  })

  await t.test('a stored update does not conflict with itself when its response cannot be converted', async (t) => {
    const at = await define('flake')
    await must(201, 'POST', at('v2'), { apiVersion: 'flake.example.com/v2', kind: 'Link', metadata: { name: 'a' }, host: 'old', port: '1' })
    const seen = await must(200, 'GET', `${at('v2')}/a`)
    failOnce.add('new:1')
    t.equal((await ask('PUT', `${at('v2')}/a`, { ...seen, host: 'new' })).status, 500)
    t.equal((await must(200, 'GET', `${at('v1')}/a`)).hostPort, 'new:1')
  })

  await t.test('Custom Resource Definition Conversion Webhook, convert mixed version list', async (t) => {
    const at = await define('mixed')
    const { resourceVersion } = (await must(200, 'GET', at('v2'))).metadata
    await must(201, 'POST', at('v1'), { apiVersion: 'mixed.example.com/v1', kind: 'Link', metadata: { name: 'old' }, hostPort: 'old:1' })
    const definition = await must(200, 'GET', `${definitions}/mixeds.mixed.example.com`)
    for (const version of definition.spec.versions) version.storage = version.name === 'v2'
    await must(200, 'PUT', `${definitions}/mixeds.mixed.example.com`, definition)
    await until(
      () => must(200, 'GET', `${definitions}/mixeds.mixed.example.com`),
      ({ status }) => status.storedVersions.includes('v2'),
    )
    await must(201, 'POST', at('v2'), {
      apiVersion: 'mixed.example.com/v2',
      kind: 'Link',
      metadata: { name: 'young' },
      host: 'young',
      port: '2',
    })
    const shown = async (version: string): Promise<string[]> =>
      (await must(200, 'GET', at(version))).items.map(
        ({ apiVersion, hostPort, host, port }: Loose) => `${apiVersion} ${hostPort ?? `${host} ${port}`}`,
      )
    t.same(await shown('v2'), ['mixed.example.com/v2 old 1', 'mixed.example.com/v2 young 2'])
    t.same(await shown('v1'), ['mixed.example.com/v1 old:1', 'mixed.example.com/v1 young:2'])
    await must(200, 'DELETE', `${at('v1')}/old`)
    // Open the watch only now, because changing a CRD closes its watches.
    const told = (await fixture.events(at('v2'), 3, resourceVersion)).map(({ type, object: { host, port } }) => `${type} ${host} ${port}`)
    t.same(told, ['ADDED old 1', 'ADDED young 2', 'DELETED old 1'], 'a watch returns objects in the requested version')
  })
})
