/** The sections of cluster.diagnostics() that list refused requests and failed webhook calls. */
import { once } from 'node:events'
import { createServer, request } from 'node:https'
import { json } from 'node:stream/consumers'
import t from 'tap'
import { parse } from 'yaml'
import { startCluster, until } from '../../support/cluster.js'

const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'shop-operator' } }
const cluster = await startCluster(t, { nodes: 1, runtime: 'sim', replicas: 1, apiServers: 2, manifests: account })
const { client } = cluster
t.afterEach(() => cluster.reset())

const kubeconfig = parse(await cluster.kubeconfigFor({ serviceAccount: 'default/shop-operator' }))
const ca = Buffer.from(kubeconfig.clusters[0].cluster['certificate-authority-data'], 'base64')
async function get(path, { server = 0, token = kubeconfig.users[0].user.token } = {}) {
  const options = { ca, agent: false, headers: { authorization: `Bearer ${token}` } }
  const [response] = await once(request(cluster.servers[server] + path, options).end(), 'response')
  response.resume()
}

async function section(title) {
  const [, text = ''] = new RegExp(`^${title}:((\\n  .*)*)`, 'm').exec(await cluster.diagnostics()) ?? []
  return text.split('\n  ').slice(1)
}
const refused = () => section('Refused requests')
const failedCalls = () => section('Failed webhook calls')
const object = (kind, name, more = {}) => ({ apiVersion: 'v1', kind, metadata: { name }, ...more })

const clientConfig = { service: { namespace: 'default', name: 'hooks' } }
const webhook = (type, resource, failurePolicy = 'Fail') => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: `${type}WebhookConfiguration`,
  metadata: { name: resource },
  webhooks: [
    {
      name: `${type.toLowerCase()}.example.com`,
      clientConfig,
      failurePolicy,
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
      rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: [resource] }],
    },
  ],
})

t.test('the refusals of all servers are grouped, and a reset clears them even if nothing was written', async (t) => {
  for (const server of [0, 1, 1]) await get(`/api/v1/namespaces/default/secrets/key-${server}`, { server })
  await get('/apis/apps/v1/deployments?token=in-the-query', { token: 'in-the-header' })
  const [forbidden, ...rest] = await refused()
  t.match(forbidden, /^\(x3\) 403 system:serviceaccount:default:shop-operator get secrets key-1 in default: .*cannot get resource/)
  t.strictSame(rest, ['401 unauthenticated list deployments.apps: Unauthorized'])
  await cluster.reset()
  t.strictSame(await refused(), [])
})

t.test('routine errors are left out', async (t) => {
  await t.rejects(client.get('configmap/missing'), { code: 'NotFound' })
  await t.rejects(client.create(account), { code: 'AlreadyExists' })
  const spec = { serviceAccountName: 'missing', containers: [{ name: 'app', image: 'app' }] }
  await client.create(object('ReplicationController', 'web', { spec: { template: { metadata: { labels: { app: 'web' } }, spec } } }))
  await cluster.waitFor('rc/web', 'ReplicaFailure')
  t.strictSame(await refused(), [])
})

t.test('a repeated refusal does not push out another, and the list is bounded', async (t) => {
  await t.rejects(client.create(object('ConfigMap', 'Upper')))
  for (let i = 0; i < 110; i++) await client.create(object('ConfigMap', `a-${i}`, { data: { '!': '' } })).catch(() => {})
  t.match(await refused(), { length: 2, 0: /^422 .* Upper .*metadata.name/, 1: /^\(x110\) 422 .* a-109 / })
  for (let i = 0; i < 110; i++) await client.create(object('ConfigMap', 'a', { data: { [`!${i}`]: '' } })).catch(() => {})
  t.match(await refused(), { length: 21, 0: '(80 more)', 20: '!109' })
})

t.test('denials are listed, also of a controller, without the values of Secrets', async (t) => {
  await client.create(object('Secret', 'stored', { stringData: { password: 'stored-value' } }))
  const serving = await cluster.webhooks.install(['secrets', 'configmaps'].map((resource) => webhook('Validating', resource)))
  const server = createServer(serving, async (incoming, outgoing) => {
    const { request, ...review } = await json(incoming)
    const status = { code: 409, message: `bad\n${JSON.stringify(request.object.data)}` }
    if (request.name === 'crash') outgoing.writeHead(500).end(status.message)
    else outgoing.end(JSON.stringify({ ...review, response: { uid: request.uid, allowed: false, status } }))
  }).listen(serving.port, serving.host)
  t.teardown(() => server.close().closeAllConnections())
  await once(server, 'listening')
  const data = { password: btoa('never-stored') }
  for (const name of ['new', 'crash'])
    await t.rejects(client.create(object('Secret', name, { data })), { message: /bad.*"password\\?":\\?"<secret>/s })
  await t.rejects(client.create(object('ConfigMap', 'copy', { data: { a: 'stored-value' } })))
  t.match(await refused(), [/create secrets .*denied by webhook "validating.example.com"/, /configmaps .* bad \{"a":"<secret>"\}$/])
  t.match(await failedCalls(), [/^create secrets failed: webhook "validating.example.com" responded with 500/])
  t.notMatch(await cluster.diagnostics(), data.password)
  await client.create(object('Namespace', 'shop'))
  await until('the controller is listed', async () => (await refused()).some((line) => /kube-system:root-ca.* in shop/.test(line)))
})

t.test('failed calls are listed whatever the failure policy, and for conversions', async (t) => {
  const versions = ['v1', 'v2'].map((name) => ({
    name,
    served: true,
    storage: name === 'v1',
    schema: { openAPIV3Schema: { type: 'object' } },
  }))
  const conversion = { strategy: 'Webhook', webhook: { clientConfig, conversionReviewVersions: ['v1'] } }
  const spec = { group: 'example.com', scope: 'Namespaced', names: { kind: 'Site', plural: 'sites' }, versions, conversion }
  await cluster.apply([
    object('CustomResourceDefinition', 'sites.example.com', { apiVersion: 'apiextensions.k8s.io/v1', spec }),
    webhook('Mutating', 'configmaps', 'Ignore'),
    webhook('Validating', 'configmaps', 'Ignore'),
    webhook('Mutating', 'secrets'),
  ])
  await client.create(object('ConfigMap', 'a'))
  await t.rejects(client.create(object('Secret', 'a')))
  await t.rejects(client.create(object('Site', 'a', { apiVersion: 'example.com/v2' })))
  t.match(await failedCalls(), [
    /^create configmaps went on \(failurePolicy: Ignore\): failed calling webhook "mutating.example.com": .*"hooks" not found/,
    /^create configmaps went on .*"validating.example.com"/,
    /^create secrets failed: .*"hooks" not found/,
    /^conversion webhook for example.com\/v2, Kind=Site failed/,
  ])
  await cluster.reset()
  t.strictSame(await failedCalls(), [])
})
