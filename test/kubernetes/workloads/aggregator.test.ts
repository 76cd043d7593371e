/** The sig-api-machinery conformance tests for API aggregation (test/e2e/apimachinery/aggregator.go, aggregated_discovery.go). */
import t, { type Test } from 'tap'
import { definitionOf, definitionsPath } from '../../support/definitions.js'
import { createExtensionFixture, endpointSlices, mergePatch, until } from '../../support/extension-fixture.js'
import { createExtensionServer } from '../../support/extension-server.js'
import type { Loose } from '../../support/resource-harness.js'

const apiServices = '/apis/apiregistration.k8s.io/v1/apiservices'
const name = 'v1alpha1.wardle.example.com'
const flunders = '/apis/wardle.example.com/v1alpha1/namespaces/default/flunders'
const aggregated = { accept: 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList' }

const fixture = await createExtensionFixture()
const { must, ask, harness } = fixture
t.teardown(() => fixture.close())
const discovered = async (path: string): Promise<string[]> => {
  const { json } = await harness.request('GET', path, { headers: aggregated })
  return (json.items as Loose[]).flatMap(({ metadata, versions }) =>
    versions.flatMap(({ version, resources = [] }: Loose) =>
      resources.map(({ resource }: Loose) => `${metadata.name ?? ''}/${version}/${resource}`),
    ),
  )
}

t.test('aggregator-supports-the-sample-apiserver', async (t) => {
  const { data } = await must(200, 'GET', '/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication')
  const server = await createExtensionServer(data, 'sample.default.svc')
  t.teardown(() => server.close())
  const spec = {
    group: 'wardle.example.com',
    version: 'v1alpha1',
    groupPriorityMinimum: 2000,
    versionPriority: 200,
    caBundle: server.caBundle,
    service: { namespace: 'default', name: 'sample', port: 7443 },
  }
  await must(201, 'POST', apiServices, { metadata: { name, labels: { sample: 'yes' } }, spec })
  const condition = async (): Promise<Loose> => (await must(200, 'GET', `${apiServices}/${name}/status`)).status?.conditions?.[0]
  t.match(await until(condition, (one) => one?.reason === 'ServiceNotFound'), {
    status: 'False',
    message: 'service/sample in "default" is not present',
  })
  t.match(await ask('GET', flunders), { status: 503, text: 'service unavailable\n' })
  await fixture.serve('sample', 7443, server.port)
  t.match(await until(condition, (one) => one?.status === 'True'), { reason: 'Passed', message: 'all checks passed' })

  const made = await must(201, 'POST', flunders, { metadata: { name: 'one' } })
  t.equal(made.metadata.annotations.user, 'kubernetes-admin', 'the extension server receives the user name')
  t.same(
    (await must(200, 'GET', flunders)).items.map(({ metadata }: Loose) => metadata.name),
    ['one'],
  )
  const { stdout } = await harness.kubectl('get', 'flunders', '-o', 'name')
  t.equal(stdout, 'flunder.wardle.example.com/one\n')
  t.ok((await discovered('/apis')).includes('wardle.example.com/v1alpha1/flunders'))
  const swagger = await must(200, 'GET', '/openapi/v2')
  t.ok(swagger.definitions['com.example.wardle.v1alpha1.Flunder'], 'its OpenAPI definitions are merged in')
  t.ok(swagger.paths['/version/'].get, 'the built-in paths remain')
  const explained = await harness.kubectl('explain', 'flunders')
  t.match(explained.stdout, /A flunder, whatever that is/)
  await must(200, 'DELETE', `${flunders}/one`)
  t.same((await must(200, 'GET', flunders)).items, [])

  const patched = await must(200, 'PATCH', `${apiServices}/${name}`, { spec: { versionPriority: 400 } }, mergePatch)
  t.equal(patched.spec.versionPriority, 400)
  const told = { type: 'StatusUpdated', status: 'True', reason: 'E2E', message: 'Set by a test' }
  const { status } = await must(200, 'GET', `${apiServices}/${name}`)
  await must(200, 'PATCH', `${apiServices}/${name}/status`, { status: { conditions: [...status.conditions, told] } }, mergePatch)
  t.match((await must(200, 'GET', `${apiServices}/${name}`)).status.conditions, [{ type: 'Available' }, told])

  await must(
    200,
    'PATCH',
    `${endpointSlices}/sample`,
    { endpoints: [{ addresses: ['127.200.0.1'], conditions: { ready: false } }] },
    mergePatch,
  )
  t.match(await until(condition, (one) => one?.status === 'False'), { reason: 'MissingEndpoints' })

  await must(200, 'DELETE', `${apiServices}?labelSelector=sample%3Dyes`)
  t.equal((await ask('GET', `${apiServices}/${name}`)).status, 404)
  t.equal((await ask('GET', flunders)).status, 404)
  t.notOk((await must(200, 'GET', '/apis')).groups.some((group: Loose) => group.name === 'wardle.example.com'))
})

const builtIn = [
  'admissionregistration.k8s.io/v1/validatingwebhookconfigurations',
  'apiextensions.k8s.io/v1/customresourcedefinitions',
  'apiregistration.k8s.io/v1/apiservices',
  'apps/v1/deployments',
  'authentication.k8s.io/v1/tokenreviews',
  'authorization.k8s.io/v1/selfsubjectaccessreviews',
  'autoscaling/v1/horizontalpodautoscalers',
  'autoscaling/v2/horizontalpodautoscalers',
  'batch/v1/jobs',
  'certificates.k8s.io/v1/certificatesigningrequests',
  'coordination.k8s.io/v1/leases',
  'discovery.k8s.io/v1/endpointslices',
  'networking.k8s.io/v1/ingresses',
  'node.k8s.io/v1/runtimeclasses',
  'policy/v1/poddisruptionbudgets',
  'scheduling.k8s.io/v1/priorityclasses',
  'storage.k8s.io/v1/storageclasses',
]

t.test('Aggregated Discovery Endpoint Accept Headers', async (t) => {
  const found = await discovered('/apis')
  t.same(
    builtIn.filter((one) => !found.includes(one)),
    [],
  )
  const core = await discovered('/api')
  for (const resource of ['namespaces', 'nodes', 'pods', 'services']) t.ok(core.includes(`/v1/${resource}`), resource)
})

t.test('Aggregated Discovery Interface', async (t) => {
  // Tests discovery through a client: kubectl reads the aggregated format.
  const { stdout } = await harness.kubectl('api-resources', '-o', 'name')
  for (const one of ['pods', 'deployments.apps', 'jobs.batch', 'leases.coordination.k8s.io']) t.ok(stdout.split('\n').includes(one), one)
})

/** Builds a test that creates a CRD and polls `seen` until discovery lists it. Its APIService must exist until the CRD is deleted. */
const toldOf = (group: string, seen: () => Promise<boolean>) => async (t: Test) => {
  const definition = definitionOf({ group, scope: 'Namespaced', names: { shortNames: ['wi'] }, version: { subresources: { status: {} } } })
  await must(201, 'POST', definitionsPath, definition)
  await until(seen, Boolean)
  const service = await until(
    () => ask('GET', `${apiServices}/v1.${group}`),
    ({ status }) => status === 200,
  )
  t.match(service.body, {
    metadata: { labels: { 'kube-aggregator.kubernetes.io/automanaged': 'true' } },
    spec: { groupPriorityMinimum: 1000 },
  })
  await must(200, 'DELETE', `${definitionsPath}/${definition.metadata.name}`)
  await until(
    () => ask('GET', `${apiServices}/v1.${group}`),
    ({ status }) => status === 404,
  )
}

const widgets = { resource: 'widgets', scope: 'Namespaced', shortNames: ['wi'], subresources: [{ subresource: 'status' }] }
t.test('Aggregated Discovery Endpoint Accept Headers CRDs', async (t) => {
  const group = 'raw.example.com'
  const { accept } = aggregated
  // A client that also accepts plain JSON still gets the aggregated format.
  for (const header of [accept, `${accept},application/json`]) {
    const groups = async (): Promise<Loose[]> => (await harness.request('GET', '/apis', { headers: { accept: header } })).json.items
    let told: Loose
    const seen = async () => Boolean((told = (await groups()).find(({ metadata }) => metadata.name === group)))
    await toldOf(group, seen)(t)
    t.match(told, { versions: [{ version: 'v1', freshness: 'Current', resources: [widgets] }] })
  }
})

t.test(
  'Aggregated Discovery Interface CRDs',
  toldOf('client.example.com', async () => {
    const { stdout } = await harness.kubectl('api-resources', '-o', 'name', '--cached=false')
    return stdout.split('\n').includes('widgets.client.example.com')
  }),
)
