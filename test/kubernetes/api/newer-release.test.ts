/** What the API server does in Kubernetes 1.37 and not in 1.36. test/library/languages/round-trip.test.ts checks the schemas. */

import t from 'tap'
import { servedApis } from '../../../src/cluster/config/runtime-config.js'
import { storageVersionHash } from '../../../src/kubernetes/api/discovery/storage-version-hash.js'
import { compileOpenApi } from '../../../src/kubernetes/api/openapi/compile.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import { isExempt } from '../../../src/kubernetes/apiserver/admission/webhook/match.js'
import { podCertificates } from '../../support/certificates.js'
import { deployment, podSpec, widgetCrd } from '../../support/manifests.js'
import { newerSamples } from '../../support/newer-samples.js'
import { createResourceHarness, patchHeaders } from '../../support/resource-harness.js'

const versions = ['1.36', '1.37'] as const
const harnesses = await Promise.all(
  versions.map((kubernetesVersion) =>
    createResourceHarness({
      registry: builtinRegistry({ kubernetesVersion, apisOn: ['certificates.k8s.io/v1beta1'] }),
      authorize: ({ verb, resource }) => verb !== 'request-podcertificate-signer' || resource === 'example.com/allowed',
    }),
  ),
)
t.teardown(() => {
  for (const harness of harnesses) harness.stop()
})
const [, newer] = harnesses
const samples = await newerSamples()
const core = '/api/v1/namespaces/default'
const named = (name, rest = {}) => ({ metadata: { name }, ...rest })
/** Sends the request to 1.36 and to 1.37, and returns what `read` finds in each response. */
const both = (method, path, body, read = ({ code }) => code, more = {}) =>
  Promise.all(
    harnesses.map(async (harness) =>
      read(await harness.ask(method, path, body, { ...(method === 'PATCH' && patchHeaders('merge')), ...more })),
    ),
  )
await both('POST', `${core}/serviceaccounts`, named('default'))

t.test('four kinds get a default v1, and are stored as before', async (t) => {
  const [before, after] = versions.map((kubernetesVersion) => builtinRegistry({ kubernetesVersion }))
  const added = after.kinds().filter((kind) => !before.findKind(kind))
  t.strictSame(
    added.map(({ kind, version, storedAs }) => `${kind} ${version} ${storedAs.version}`),
    [
      'ClusterTrustBundle v1 v1beta1',
      'PodCertificateRequest v1 v1beta1',
      'DeviceTaintRule v1 v1alpha3',
      'StorageVersionMigration v1 v1beta1',
    ],
  )
  for (const { group, kind, plural, namespaced, storedAs, storageVersionHash: hash } of added) {
    t.equal(hash, storageVersionHash({ ...storedAs, kind }))
    const sample = samples.find((one) => one.kind === kind)
    const path = `/apis/${group}/v1${namespaced ? '/namespaces/default' : ''}/${plural}`
    await newer.must(201, 'POST', path, sample)
    t.match(await newer.must(200, 'GET', `${path}/sample`), { apiVersion: `${group}/v1`, kind })
  }
})

t.test('the OpenAPI documents have the new kinds and fields', async (t) => {
  const { v2, v3 } = compileOpenApi(builtinRegistry({ kubernetesVersion: '1.37' }), '{}')
  const { definitions, paths } = JSON.parse(new TextDecoder().decode(v2.json))
  t.ok(paths['/apis/resource.k8s.io/v1/devicetaintrules/{name}/status'])
  t.ok(definitions['io.k8s.api.scheduling.v1alpha3.WorkloadPodGroupSchedulingPolicy'])
  t.strictSame(
    Object.keys(definitions).filter((name) => /v1beta/.test(name)),
    [],
  )
  t.ok(v3.some(([path]) => path === 'apis/storagemigration.k8s.io/v1'))
})

t.test('optional versions come and go', async (t) => {
  const { apisOn } = servedApis({ 'api/all': 'true' }, '1.37')
  const registry = builtinRegistry({ kubernetesVersion: '1.37', apisOn })
  const versionsOf = (name) => registry.groups().find(({ group }) => group === `${name}.k8s.io`).versions
  t.strictSame(['certificates', 'scheduling', 'storagemigration'].map(versionsOf), [['v1', 'v1beta1'], ['v1'], ['v1', 'v1beta1']])
  t.throws(() => servedApis({ 'scheduling.k8s.io/v1alpha2': 'true' }, '1.37'), /which Kubernetes 1.37 does not have/)
  t.throws(() => servedApis({ 'scheduling.k8s.io/v1beta1': 'true' }, '1.37'), /which Troupe does not implement$/)
  t.strictSame(servedApis({ 'storagemigration.k8s.io/v1': 'false' }, '1.37').apisOff, ['storagemigration.k8s.io/v1'])
  t.throws(() => servedApis({ 'storagemigration.k8s.io/v1': 'true' }, '1.36'), /not an API version of this server/)
})

t.test('a PodCertificateRequest keeps the fields that v1 lacks', async (t) => {
  const { key, proof } = await podCertificates('pod-uid', Date.now())
  const { stubPKCS10Request: _, ...spec } = samples[1].spec
  const path = (version) => `/apis/certificates.k8s.io/${version}/namespaces/default/podcertificaterequests`
  await newer.must(201, 'POST', path('v1beta1'), named('old', { spec: { ...spec, pkixPublicKey: key, proofOfPossession: proof } }))
  const patched = await newer.must(200, 'PATCH', `${path('v1')}/old`, { metadata: { labels: { a: 'b' } } }, patchHeaders('merge'))
  t.equal(patched.spec.pkixPublicKey, undefined)
  t.equal((await newer.must(200, 'GET', `${path('v1beta1')}/old`)).spec.pkixPublicKey, key)
})

t.test('a kubelet requests certificates only from the signers that its pod mounts', async (t) => {
  const volumes = [
    {
      name: 'v',
      projected: {
        sources: [{ podCertificate: { signerName: 'example.com/mounted', keyType: 'ED25519', keyPath: 'k', certificateChainPath: 'c' } }],
      },
    },
  ]
  const outcomes = harnesses.map(async (harness) => {
    const uidOf = async (...request) => (await harness.ask(...request)).body.metadata.uid
    const uids = {
      nodeUID: await uidOf('POST', '/api/v1/nodes', named('n')),
      podUID: await uidOf('POST', `${core}/pods`, named('p', { spec: podSpec({ nodeName: 'n', volumes }) })),
      serviceAccountUID: await uidOf('GET', `${core}/serviceaccounts/default`),
    }
    const { spec } = samples[1]
    const user = { name: 'system:node:n', groups: ['system:nodes'] }
    const path = '/apis/certificates.k8s.io/v1beta1/namespaces/default/podcertificaterequests'
    const request = (name) =>
      harness.ask('POST', path, named(name, { spec: { ...spec, ...uids, signerName: `example.com/${name}` } }), { user })
    return [(await request('mounted')).code, (await request('allowed')).code, (await request('other')).code]
  })
  t.strictSame(await Promise.all(outcomes), [
    [201, 201, 201],
    [201, 201, 403],
  ])
})

t.test('an autoscaler has a generation, and may scale to zero on an external metric', async (t) => {
  const path = (version) => `/apis/autoscaling/${version}/namespaces/default/horizontalpodautoscalers`
  const spec = { maxReplicas: 2, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'a' } }
  const metrics = [{ type: 'External', external: { metric: { name: 'm' }, target: { type: 'Value', value: '1' } } }]
  t.strictSame(await both('POST', path('v2'), named('zero', { spec: { ...spec, minReplicas: 0, metrics } })), [422, 201])
  t.strictSame(await both('POST', path('v2'), named('cpu', { spec: { ...spec, minReplicas: 0 } })), [422, 422])
  const generation = ({ body }) => body.metadata.generation
  t.strictSame(await both('POST', path('v2'), named('a', { spec }), generation), [undefined, 1])
  t.strictSame(await both('PATCH', `${path('v2')}/a`, { spec: { maxReplicas: 3 } }, generation), [undefined, 2])
  t.strictSame(await both('PATCH', `${path('v1')}/a`, { metadata: { labels: { a: 'b' } } }, generation), [undefined, 2])
  t.strictSame(await both('PATCH', `${path('v1')}/a`, { spec: { maxReplicas: 4 } }, generation), [undefined, 3])
})

t.test('new defaults', async (t) => {
  const { selector, template } = deployment('a', 1).spec
  const rollingUpdate = ({ body }) => body.spec.updateStrategy.rollingUpdate
  t.strictSame(
    await both('POST', '/apis/apps/v1/namespaces/default/statefulsets', named('a', { spec: { selector, template } }), rollingUpdate),
    [{ partition: 0 }, { partition: 0, maxUnavailable: 1 }],
  )
  const prevents = ({ body }) => body.spec.preventPodSchedulingIfMissing
  t.strictSame(await both('POST', '/apis/storage.k8s.io/v1/csidrivers', named('a', { spec: {} }), prevents), [undefined, false])
})

t.test('pod-level resources', async (t) => {
  const container = (resources) => ({ containers: [{ name: 'c', image: 'i', resources }] })
  const limits = { cpu: '1', memory: '1Gi' }
  const spec = { ...container({ limits }), resources: { requests: { cpu: '2' } } }
  t.strictSame(await both('POST', `${core}/pods`, named('limited', { spec }), ({ body }) => [body.spec.resources, body.status.qosClass]), [
    [{ requests: { cpu: '2' } }, 'Burstable'],
    [{ limits: { cpu: '2', memory: '1Gi' }, requests: { cpu: '2', memory: '1Gi' } }, 'Guaranteed'],
  ])
  t.strictSame(await both('PATCH', `${core}/pods/limited`, { spec: { resources: null } }), [422, 200])
  const empty = named('empty', { spec: { ...container({ limits }), resources: {} } })
  t.strictSame(await both('POST', `${core}/pods`, empty, ({ body }) => body.status.qosClass), ['BestEffort', 'Guaranteed'])
})

t.test("a pod's status keeps its claims, and takes a user ID of 32 bits", async (t) => {
  await both(
    'POST',
    `${core}/pods`,
    named('claims', { spec: podSpec({ resourceClaims: [{ name: 'a', resourceClaimTemplateName: 'a' }] }) }),
  )
  const patch = (status, read?) => both('PATCH', `${core}/pods/claims/status`, { status }, read)
  await patch({ resourceClaimStatuses: [{ name: 'a', resourceClaimName: 'b' }] })
  t.strictSame(await patch({ resourceClaimStatuses: null }, ({ body }) => body.status.resourceClaimStatuses?.length), [undefined, 1])
  t.strictSame(await patch({ containerStatuses: [{ name: 'main', user: { linux: { uid: 2 ** 32 - 1, gid: 0 } } }] }), [422, 200])
})

t.test('the fields of new alpha features are known, and dropped', async (t) => {
  const items = [{ key: 'a', path: 'a', user: 1 }]
  const spec = {
    evictionResponders: [{ name: 'a.test', priority: 1 }],
    volumes: [
      { name: 'a', emptyDir: { mode: 1 } },
      { name: 'b', secret: { secretName: 'a', defaultUser: 1, items } },
      {
        name: 'c',
        projected: { defaultUser: 1, sources: [{ configMap: { name: 'a', items } }, { serviceAccountToken: { path: 't', user: 1 } }] },
      },
    ],
    containers: [
      {
        name: 'c',
        image: 'i',
        volumeMounts: [{ name: 'a', mountPath: '/a', bindMountOptions: ['noexec'] }],
        livenessProbe: { grpc: { port: 1, mode: 'TLS' } },
        lifecycle: { preStop: { httpGet: { port: 1, protocol: 'HTTP2' } } },
      },
    ],
    restartPolicy: 'Never',
  }
  const job = named('a', { spec: { scheduling: { schedulingPolicy: { basic: {} } }, template: { spec } } })
  const left = ({ code, body }) => [
    code,
    JSON.stringify(body.spec ?? {}).match(/"(\w*[uU]ser|mode|bindMountOptions|protocol|evictionR\w+|scheduling)"/g),
  ]
  t.strictSame(await both('POST', '/apis/batch/v1/namespaces/default/jobs?fieldValidation=Strict', job, left), [
    [400, null],
    [201, null],
  ])
  const nodes = '/apis/storage.k8s.io/v1/csinodes'
  await newer.must(201, 'POST', nodes, named('n', { spec: { drivers: [] } }))
  const patch = { status: { storageHealth: [{ name: 'a' }] } }
  t.strictSame((await newer.must(200, 'PATCH', `${nodes}/n/status`, patch, patchHeaders('merge'))).status, {})
})

t.test('validation, selectors and admission', async (t) => {
  const template = { spec: podSpec({ volumes: [{ name: 'v', image: {} }] }) }
  t.strictSame(await both('POST', `${core}/podtemplates`, named('a', { template })), [201, 422])
  t.strictSame(await both('GET', '/apis/resource.k8s.io/v1/resourceslices?fieldSelector=spec.pool.name=a', undefined), [400, 200])
  await both('POST', '/api/v1/namespaces', { metadata: { name: 'base', labels: { 'pod-security.kubernetes.io/enforce': 'baseline' } } })
  await both('POST', '/api/v1/namespaces/base/serviceaccounts', named('default'))
  const spec = podSpec({ securityContext: { sysctls: [{ name: 'net.ipv4.tcp_notsent_lowat', value: '1' }] } })
  t.strictSame(await both('POST', '/api/v1/namespaces/base/pods', named('a', { spec })), [403, 201])
  const review = { kind: { group: 'authorization.k8s.io' } } as never
  t.strictSame(
    versions.map((kubernetesVersion) => isExempt(review, { kubernetesVersion })),
    [false, true],
  )
})

t.test('a CRD has more columns, a warning about sets, and a cheaper name', async (t) => {
  const path = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
  const withSchema = (more) => {
    const crd = widgetCrd()
    crd.spec.versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object', ...more } } }]
    return crd
  }
  const rule = 'self.metadata.name.contains(self.metadata.name)'
  t.strictSame(await both('POST', `${path}?dryRun=All`, withSchema({ 'x-kubernetes-validations': [{ rule }] })), [422, 201])
  const set = { type: 'array', 'x-kubernetes-list-type': 'set', items: { type: 'object', 'x-kubernetes-map-type': 'atomic' } }
  const [before, after] = await both('POST', path, withSchema({ properties: { set } }), (answer) => answer)
  t.strictSame(before.warnings, [])
  t.match(after.warnings, [/set for items of type "object" is not supported/])
  const { strategy } = newer.registry.findKind({ group: 'apiextensions.k8s.io', version: 'v1', kind: 'CustomResourceDefinition' })
  const cells = Object.fromEntries(strategy.columns.map(({ name }, i) => [name, strategy.row(after.body, 0)[i]]))
  t.match(cells, { Scope: 'Namespaced', Versions: 'v1(storage)', 'Created At': after.body.metadata.creationTimestamp, Kind: 'Widget' })
})
