/** The API server's Prometheus metrics. */
import t from 'tap'
import { createMetrics } from '../../../src/base/metrics.js'
import { createRequestMetrics } from '../../../src/kubernetes/apiserver/metrics/requests.js'
import { requestInfo } from '../../../src/kubernetes/apiserver/pipeline/router.js'
import { until } from '../../support/cluster.js'
import { definitionOf, definitionsPath } from '../../support/definitions.js'
import { createServerHarness } from '../../support/server-harness.js'

const info = requestInfo('POST', '/api/v1/namespaces/default/pods', new URLSearchParams())

t.test('the SLI latency excludes queue and webhook waits', async (t) => {
  const metrics = createMetrics()
  const requests = createRequestMetrics(metrics, { removal: () => undefined, isServed: () => true })
  requests.observe(info, { status: 201, elapsedMs: 3_000, waitedMs: 2_875, dryRun: false, bytes: 10 })
  requests.observe(info, { status: 201, elapsedMs: 500, waitedMs: 0, dryRun: true, bytes: 10 })
  const text = metrics.text()
  const labels = 'group="",resource="pods",scope="namespace",subresource="",verb="POST",version="v1"'
  const has = (line: string): void => void t.ok(text.includes(`\n${line}\n`), line)
  has(`apiserver_request_duration_seconds_sum{component="apiserver",dry_run="",${labels}} 3`)
  has(`apiserver_request_duration_seconds_sum{component="apiserver",dry_run="All",${labels}} 0.5`)
  has(`apiserver_request_sli_duration_seconds_sum{component="apiserver",${labels}} 0.125`)
  has(`apiserver_request_sli_duration_seconds_bucket{component="apiserver",${labels},le="0.1"} 0`)
  has(`apiserver_request_sli_duration_seconds_bucket{component="apiserver",${labels},le="0.2"} 1`)
  const series = text.split('\n').flatMap((line) => (line === '' || line.startsWith('#') ? [] : [line.slice(0, line.lastIndexOf(' '))]))
  t.equal(new Set(series).size, series.length, 'no series is duplicated')
})

t.test('requests for resources that never existed do not add up, and a watch keeps its series until it ends', async (t) => {
  const metrics = createMetrics()
  const requests = createRequestMetrics(metrics, { removal: () => undefined, isServed: ({ resource }) => resource === 'pods' })
  const infoOf = (resource: string) => requestInfo('GET', `/apis/example.com/v1/${resource}`, new URLSearchParams())
  const resources = () => [...new Set(metrics.text().match(/(?<=\bresource=")[^"]*/g))]
  let forgotten = 0
  const { forget } = metrics
  metrics.forget = (sets) => {
    forgotten += sets.length
    forget(sets)
  }
  const watch = requests.follow(infoOf('watched'))
  for (const one of [info, ...Array.from({ length: 3_000 }, (_, i) => infoOf(`r"${i}`))])
    requests.observe(one, { status: 200, elapsedMs: 1, waitedMs: 0, dryRun: false, bytes: 1 })
  t.ok(forgotten >= 2_000, 'without a scrape')
  t.same(resources().sort(), ['pods', 'watched'])
  watch.ended()
  t.same(resources(), ['pods'])
})

t.test("a CRD's series go with it, and start from zero when it returns", async (t) => {
  const harness = await createServerHarness()
  t.teardown(() => harness.close())
  const body = JSON.stringify(definitionOf())
  const lines = async () => (await harness.request('GET', '/metrics')).text.split('\n').filter((line) => line.includes('widgets'))
  for (const round of [1, 2]) {
    await harness.request('POST', definitionsPath, { headers: { 'content-type': 'application/json' }, body })
    await until('it is served', async () => (await harness.request('GET', '/apis/example.com/v1/widgets')).status === 200)
    t.match((await lines()).join('\n'), /^apiserver_request_total{code="200".*} 1$/m, `round ${round}`)
    await harness.request('DELETE', `${definitionsPath}/widgets.example.com`)
    await until('it is gone', async () => (await harness.request('GET', '/apis/example.com/v1/widgets')).status === 404)
    t.same(await lines(), [])
  }
})

t.test('the metrics that common dashboards and alerts use are exported', async (t) => {
  const harness = await createServerHarness()
  t.teardown(() => harness.close())
  const headers = { 'content-type': 'application/json' }
  const send = (method: string, path: string, body?: object) =>
    harness.request(method, path, { headers, ...(body ? { body: JSON.stringify(body) } : {}) })
  const configMaps = '/api/v1/namespaces/default/configmaps'
  t.equal((await send('POST', configMaps, { metadata: { name: 'a' } })).status, 201)
  t.equal((await send('POST', configMaps, { metadata: { name: 'b', namespace: 'other' } })).status, 400)
  t.equal((await send('POST', '/api/v1/namespaces/nowhere/configmaps', { metadata: { name: 'a' } })).status, 404)
  t.equal((await send('GET', '/api/v1/endpoints')).status, 200)
  const apiServices = '/apis/apiregistration.k8s.io/v1/apiservices'
  const spec = {
    group: 'acme.com',
    version: 'v1',
    groupPriorityMinimum: 1,
    versionPriority: 1,
    service: { name: 'none', namespace: 'default' },
  }
  t.equal((await send('POST', apiServices, { metadata: { name: 'v1.acme.com' }, spec })).status, 201)

  const metrics = async () => (await send('GET', '/metrics')).text
  const text = await until('the service is known to be missing', async () => {
    const found = await metrics()
    return found.includes('aggregator_unavailable_apiservice{name="v1.acme.com"} 1') && found
  })
  const labels = 'operation="CREATE",rejected="false",type="validate"'
  for (const line of [
    /^aggregator_unavailable_apiservice\{name="v1.apps"\} 0$/m,
    new RegExp(`^apiserver_admission_controller_admission_duration_seconds_count\\{name="ResourceQuota",${labels}\\} [1-9]`, 'm'),
    /^apiserver_admission_controller_admission_duration_seconds_count\{name="NamespaceLifecycle",operation="CREATE",rejected="true",type="admit"\} 1$/m,
    new RegExp(`^apiserver_admission_step_admission_duration_seconds_count\\{${labels}\\} [1-9]`, 'm'),
    /^apiserver_client_certificate_expiration_seconds_bucket\{le="1800"\} 0$/m,
    /^apiserver_client_certificate_expiration_seconds_count [1-9]/m,
    /^apiserver_requested_deprecated_apis\{group="",removed_release="",resource="endpoints",subresource="",version="v1"\} 1$/m,
    /^apiserver_storage_objects\{resource="configmaps"\} [1-9]/m,
    /^apiserver_storage_objects\{resource="apiservices.apiregistration.k8s.io"\} [1-9]/m,
  ])
    t.match(text, line)
  t.equal(
    text.split('\n').filter((line) => line.startsWith('apiserver_requested_deprecated_apis{')).length,
    1,
    'no other deprecated API was requested',
  )

  t.equal((await send('DELETE', `${apiServices}/v1.acme.com`)).status, 200)
  await until('it is forgotten', async () => !(await metrics()).includes('v1.acme.com'))
})
