/** Webhooks and aggregated APIs whose pods are simulated. */
import t from 'tap'
import { apiOf, startCluster, until } from '../../support/cluster.js'
import { configMap, widget, widgetCrd } from '../../support/manifests.js'

const cluster = await startCluster(t, { nodes: 1, replicas: 1, runtime: 'sim', addons: ['metrics'] })
const api = apiOf(cluster.kubeconfig)
t.teardown(() => api.close())
const get = (path) => api.request('GET', path)
const service = { namespace: 'default', name: 'server' }
const server = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'server', labels: { app: 'server' } },
  spec: { containers: [{ name: 'c', image: 'example.com/adapter', args: ['--upstream=http://events.example./'] }] },
}
const apiService = (group, version) => ({
  apiVersion: 'apiregistration.k8s.io/v1',
  kind: 'APIService',
  metadata: { name: `${version}.${group}` },
  spec: { group, version, groupPriorityMinimum: 100, versionPriority: 100, insecureSkipTLSVerify: true, service },
})
const webhook = (port) => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingWebhookConfiguration',
  metadata: { name: 'policy' },
  webhooks: [
    {
      name: 'policy.example.com',
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      clientConfig: { service: { ...service, port } },
      rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }],
    },
  ],
})
const tryCreate = () => api.request('POST', '/api/v1/namespaces/default/configmaps?dryRun=All', configMap('a', {}))
const ports = [{ port: 443, targetPort: 9443 }]
await cluster.apply([server, { apiVersion: 'v1', kind: 'Service', metadata: service, spec: { selector: { app: 'server' }, ports } }])

await t.test('an aggregated API is available and empty, and namespaces can be deleted', async (t) => {
  await cluster.apply(apiService('external.metrics.k8s.io', 'v1beta1'))
  await cluster.waitFor('apiservice/v1beta1.external.metrics.k8s.io', 'Available')
  const path = '/apis/external.metrics.k8s.io/v1beta1'
  await until('the API is served', async () => (await get(path)).status === 200)
  t.same((await get(`${path}?timeout=5s`)).body.resources, [])
  t.match(await get(`${path}/namespaces/default/queue`), { status: 503, text: /simulated/ })
  await cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'other' } })
  await api.request('DELETE', '/api/v1/namespaces/other')
  await until('the namespace is gone', async () => (await get('/api/v1/namespaces/other')).status === 404)
})

await t.test('the metrics add-on keeps serving beside a simulated metrics-server', async (t) => {
  await cluster.apply(apiService('metrics.k8s.io', 'v1beta1'))
  await cluster.waitFor('apiservice/v1beta1.metrics.k8s.io', 'Available')
  await until('the add-on responds', async () => (await get('/apis/metrics.k8s.io/v1beta1/nodes')).status === 200)
  t.match((await get('/apis')).body.groups.find(({ name }) => name === 'metrics.k8s.io').versions, { length: 1 })
})

await t.test('a conversion webhook changes only the apiVersion', async (t) => {
  const crd = widgetCrd()
  crd.spec.conversion = { strategy: 'Webhook', webhook: { conversionReviewVersions: ['v1'], clientConfig: { service } } }
  await cluster.apply([crd, widget('one')])
  for (const version of ['v1', 'v1beta1'])
    t.match((await get(`/apis/example.com/${version}/namespaces/default/widgets/one`)).body, { apiVersion: `example.com/${version}` })
})

await t.test('an admission webhook allows with a warning, but not on a wrong port', async (t) => {
  await cluster.apply(webhook(8443))
  await until('the webhook fails', async () => /no service port 8443/.test((await tryCreate()).text))
  await cluster.apply(webhook(443))
  await until('the webhook allows', async () => (await tryCreate()).status === 201)
  t.match((await tryCreate()).headers.warning, 'server.default.svc was skipped')
})

await t.test('without a ready pod, both fail as upstream', async (t) => {
  await cluster.delete(server)
  await until('the webhook fails', async () => /no endpoints available/.test((await tryCreate()).text))
  const condition = async () => (await cluster.client.get('apiservice/v1beta1.external.metrics.k8s.io')).status.conditions[0]
  await until('the API is unavailable', async () => (await condition()).status === 'False')
  t.equal((await condition()).reason, 'MissingEndpoints')
})
