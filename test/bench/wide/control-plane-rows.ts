/**
 * The rows that need no running program. A row has the name of its work, the small size, and the interface that it goes through.
 * `prepare(side, size, namespace)` is not timed, and resolves with the function that is. A row with `isOwn` has no counterpart upstream.
 */
import { once } from 'node:events'
import { createServer } from 'node:https'
import { json } from 'node:stream/consumers'
import { selfSignedKeyPair } from '../../../src/base/pki/drivers/self-signed.js'
import { configMap, deployment, podSpec, service, validatingWebhook } from '../../support/manifests.js'
import { troupe } from '../../support/troupe.js'
import { range } from './side.js'

const core = (namespace: string, plural: string) => `/api/v1/namespaces/${namespace}/${plural}`
const apps = (namespace: string, plural: string) => `/apis/apps/v1/namespaces/${namespace}/${plural}`
const namespaces = '/api/v1/namespaces'
const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
const has = (type: string) => (object) => object.status?.conditions?.some((one) => one.type === type && one.status === 'True')
const isDeleted = (_, type: string) => type === 'DELETED'

function runJob({ request, until }, completions: number, namespace: string) {
  const path = `/apis/batch/v1/namespaces/${namespace}/jobs`
  const template = { metadata: { annotations: { 'troupe.dev/run-seconds': '0' } }, spec: podSpec({ restartPolicy: 'Never' }) }
  const job = { metadata: { name: 'job' }, spec: { completions, parallelism: 20, template } }
  return until(path, 1, has('Complete'), () => request('POST', path, job))
}

function deploy({ request, until }, replicas: number, namespace: string) {
  const path = apps(namespace, 'deployments')
  const isAvailable = ({ status }) => status.availableReplicas === replicas
  return until(path, 1, isAvailable, () => request('POST', path, deployment('web', replicas)))
}

function definition(group: string, kind: string, spec: object) {
  const plural = `${kind.toLowerCase()}s`
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object', properties: { spec } } } }]
  return { metadata: { name: `${plural}.${group}` }, spec: { group, scope: 'Namespaced', names: { kind, plural }, versions } }
}

const portsSchema = {
  type: 'object',
  properties: {
    min: { type: 'integer', default: 1 },
    max: { type: 'integer' },
    ports: { type: 'array', maxItems: 50, items: { type: 'object', properties: { name: { type: 'string', maxLength: 30 } } } },
  },
  'x-kubernetes-validations': [
    { rule: 'self.min <= self.max' },
    { rule: "self.ports.all(p, p.name.matches('^[a-z][a-z0-9-]*$') && self.ports.exists_one(q, q.name == p.name))" },
  ],
}

/** Five objects for each application. No pod runs, so that the row times the apply alone. */
const chart = (applications: number) =>
  range(applications).flatMap((i) => {
    const metadata = { name: `app-${i}` }
    const env = range(20).map((n) => ({ name: `SETTING_${n}`, value: 'x'.repeat(30) }))
    return [
      deployment(metadata.name, 0, { containers: [{ name: 'main', image: 'nginx', env, ports: [{ containerPort: 80 }] }] }),
      service(metadata.name),
      configMap(metadata.name, { 'app.conf': 'setting = 1\n'.repeat(200) }),
      { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
      { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { password: 'x'.repeat(40) } },
    ]
  })

function applyChart({ kubectl }, objects: number, namespace: string, ...flags: string[]) {
  const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: chart(objects / 5) })
  return kubectl(['apply', '-n', namespace, '-f', '-', ...flags], input)
}

async function startWebhook() {
  const { certificate, key } = selfSignedKeyPair('webhook', ['127.0.0.1'])
  let calls = 0
  const server = createServer({ cert: certificate, key }, async (request, response) => {
    const { apiVersion, kind, request: review } = await json(request)
    calls++
    response
      .setHeader('content-type', 'application/json')
      .end(JSON.stringify({ apiVersion, kind, response: { uid: review.uid, allowed: true } }))
  })
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return { clientConfig: { url: `https://127.0.0.1:${server.address().port}`, caBundle: btoa(certificate) }, calls: () => calls }
}

async function command({ cluster }, ...args: string[]): Promise<void> {
  const { code, stderr } = await troupe([...args, '--name', cluster.name], {})
  if (code !== 0) throw new Error(`troupe ${args.join(' ')}: ${stderr}`)
}

export const controlPlaneRows = [
  {
    name: 'job',
    what: 'completions of a Job',
    size: 60,
    through: 'API',
    prepare: (side, size, namespace) => () => runJob(side, size, namespace),
  },
  {
    name: 'deployment',
    what: 'pods of a Deployment',
    size: 50,
    through: 'API',
    prepare: (side, size, namespace) => () => deploy(side, size, namespace),
  },
  {
    ...{ name: 'rollout', what: 'pods in a rollout', size: 20, through: 'kubectl' },
    async prepare(side, size, namespace) {
      await deploy(side, size, namespace)
      return async () => {
        await side.kubectl(['set', 'image', '-n', namespace, 'deployment/web', 'main=nginx:2'])
        await side.kubectl(['rollout', 'status', '-n', namespace, 'deployment/web'])
      }
    },
  },
  {
    ...{ name: 'collection', what: 'pods deleted with their Deployment', size: 40, through: 'API' },
    async prepare(side, size, namespace) {
      await deploy(side, size, namespace)
      return () => side.until(core(namespace, 'pods'), size, isDeleted, () => side.request('DELETE', apps(namespace, 'deployments/web')))
    },
  },
  {
    ...{ name: 'statefulset', what: 'pods of a StatefulSet with claims', size: 12, through: 'API' },
    async prepare({ request, until, createAll }, replicas, namespace) {
      const [storage, shared] = [{ storage: '1Gi' }, { storageClassName: namespace, accessModes: ['ReadWriteOnce'] }]
      await createAll('/api/v1/persistentvolumes', replicas, (i) => ({
        metadata: { name: `${namespace}-${i}` },
        spec: { ...shared, capacity: storage, hostPath: { path: `/tmp/${namespace}-${i}` } },
      }))
      const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: { ...shared, resources: { requests: storage } } }]
      const set = { metadata: { name: 'db' }, spec: { ...deployment('db', replicas).spec, volumeClaimTemplates } }
      const path = apps(namespace, 'statefulsets')
      return () =>
        until(
          path,
          1,
          ({ status }) => status.readyReplicas === replicas,
          () => request('POST', path, set),
        )
    },
  },
  {
    ...{ name: 'services', what: 'Services, until each has its 5 endpoints', size: 50, through: 'API' },
    async prepare(side, size, namespace) {
      await deploy(side, 5, namespace)
      const slices = `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`
      const create = () => side.createAll(core(namespace, 'services'), size, (i) => service(`web-${i}`, { selector: { app: 'web' } }))
      return () => side.until(slices, size, ({ endpoints }) => endpoints?.length === 5, create)
    },
  },
  {
    ...{ name: 'namespaces', what: 'namespaces, until each has its ServiceAccount', size: 50, through: 'API' },
    prepare({ until, createAll }, size, prefix) {
      const isNew = ({ metadata }) => metadata.namespace.startsWith(`${prefix}-`)
      const create = () => createAll(namespaces, size, (i) => ({ metadata: { name: `${prefix}-${i}` } }))
      return () => until('/api/v1/serviceaccounts', size, isNew, create)
    },
  },
  {
    ...{ name: 'namespace-deletion', what: 'namespaces deleted', size: 10, through: 'API' },
    async prepare({ request, until, createAll, inParallel }, size, prefix) {
      await createAll(namespaces, size, (i) => ({ metadata: { name: `${prefix}-${i}` } }))
      return () => until(namespaces, size, isDeleted, () => inParallel(size, (i) => request('DELETE', `${namespaces}/${prefix}-${i}`)))
    },
  },
  {
    ...{ name: 'definitions', what: 'CRDs with CEL, until established', size: 15, through: 'API' },
    prepare({ until, createAll }, size, prefix) {
      const group = `${prefix}.example.com`
      const isDone = (object) => object.spec.group === group && has('Established')(object)
      return () => until(definitions, size, isDone, () => createAll(definitions, size, (i) => definition(group, `Kind${i}`, portsSchema)))
    },
  },
  {
    ...{ name: 'cel', what: 'custom resources checked by CEL', size: 200, through: 'API' },
    async prepare({ request, until, createAll }, size, namespace) {
      const group = `${namespace}.example.com`
      const isDone = (object) => object.spec.group === group && has('Established')(object)
      await until(definitions, 1, isDone, () => request('POST', definitions, definition(group, 'Widget', portsSchema)))
      const path = `/apis/${group}/v1/namespaces/${namespace}/widgets`
      const spec = { max: 5, ports: range(10).map((i) => ({ name: `port-${i}` })) }
      const widget = (i) => ({ apiVersion: `${group}/v1`, kind: 'Widget', metadata: { name: `w-${i}` }, spec })
      // Upstream delays each create by 2 s during a CRD's first 5 s.
      for (const i of [-1, -2, -3]) await request('POST', path, widget(`first${i}`))
      return () => createAll(path, size, widget)
    },
  },
  {
    ...{ name: 'webhook', what: 'creates checked by a webhook', size: 200, through: 'API' },
    async prepare({ request, createAll }, size, namespace) {
      const { clientConfig, calls } = await startWebhook()
      const [webhook] = validatingWebhook(['secrets'], ['CREATE']).webhooks
      const namespaceSelector = { matchLabels: { 'kubernetes.io/metadata.name': namespace } }
      const configuration = { metadata: { name: namespace }, webhooks: [{ ...webhook, clientConfig, namespaceSelector }] }
      await request('POST', '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', configuration)
      while (calls() === 0) await request('POST', core(namespace, 'secrets'), { metadata: { generateName: 'first-' } })
      return () => createAll(core(namespace, 'secrets'), size, (i) => ({ metadata: { name: `s-${i}` } }))
    },
  },
  {
    ...{ name: 'server-side-apply', what: 'objects of a chart, with server-side apply', size: 100, through: 'kubectl' },
    prepare: (side, size, namespace) => () => applyChart(side, size, namespace, '--server-side'),
  },
  {
    ...{ name: 'apply-again', what: 'objects of a chart, applied again unchanged', size: 100, through: 'kubectl' },
    async prepare(side, size, namespace) {
      await applyChart(side, size, namespace, '--server-side')
      return () => applyChart(side, size, namespace, '--server-side')
    },
  },
  {
    ...{ name: 'client-side-apply', what: 'objects of a chart, with client-side apply', size: 100, through: 'kubectl' },
    prepare: (side, size, namespace) => () => applyChart(side, size, namespace),
  },
  {
    ...{ name: 'get', what: 'pods in a table', size: 50, through: 'kubectl' },
    async prepare(side, size, namespace) {
      await deploy(side, size, namespace)
      return () => side.kubectl(['get', 'pods', '-n', namespace, '-o', 'wide'])
    },
  },
  {
    ...{ name: 'library-apply', what: 'objects of a chart, with apply()', size: 100, through: 'library', isOwn: true },
    prepare:
      ({ cluster }, size, namespace) =>
      () =>
        cluster.apply(chart(size / 5), { namespace }),
  },
  {
    ...{ name: 'reset', what: 'completions of a Job, removed by reset()', size: 60, through: 'library', isOwn: true },
    async prepare(side, size, namespace) {
      await runJob(side, size, namespace)
      return () => side.cluster.reset()
    },
  },
  {
    ...{ name: 'why', what: 'stuck pods, explained by troupe why', size: 50, through: 'command', isOwn: true },
    async prepare(side, size, namespace) {
      const stuck = deployment('web', size, podSpec({ nodeSelector: { disk: 'none' } }))
      const create = () => side.request('POST', apps(namespace, 'deployments'), stuck)
      await side.until(core(namespace, 'pods'), size, ({ status }) => status.conditions, create)
      return () => command(side, 'why', 'deployment/web', '-n', namespace)
    },
  },
  {
    ...{ name: 'status', what: 'pods under troupe status', size: 50, through: 'command', isOwn: true },
    async prepare(side, size, namespace) {
      await deploy(side, size, namespace)
      return () => command(side, 'status')
    },
  },
]
