/** The admission plugins that are off by default, and other flags that envtest suites pass. */
import t from 'tap'
import { optInPlugins } from '../../../src/cluster/config/admission-plugins.js'
import { kubeApiServer } from '../../../src/kubernetes/flags/kube-apiserver.js'
import { createCluster } from '../../../src/library/index.js'
import { apiOf, startCluster, until } from '../../support/cluster.js'

t.setTimeout(120_000)

async function start(flags) {
  const cluster = await startCluster(t, {
    runtime: 'sim',
    nodes: 0,
    replicas: 1,
    spares: 0,
    disable: ['controllers', 'scheduler', 'dns'],
    kubeApiServer: flags,
  })
  const api = apiOf(cluster.kubeconfig)
  t.teardown(() => api.close())
  return api
}

const dualStack = { 'service-cluster-ip-range': '10.0.0.0/24,fd00:96::/112' }
const api = await start({
  'enable-admission-plugins': optInPlugins,
  'disable-admission-plugins': 'ServiceAccount,NamespaceLifecycle',
  'enable-garbage-collector': false,
  ...dualStack,
})

const core = (resource, namespace = 'default') => `/api/v1/namespaces/${namespace}/${resource}`
const merge = { 'content-type': 'application/merge-patch+json' }
const outcome = ({ status, body }) => (status < 300 ? status : `${status} ${body.message}`)
const pod = (name, spec = {}) => ({ metadata: { name }, spec: { containers: [{ name: 'web', image: 'nginx:1' }], ...spec } })

/** Returns the header that impersonates a new user with these rules in the default namespace. */
async function userWith(name, ...rules) {
  const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/default'
  const maker = { apiGroups: [''], resources: ['configmaps'], verbs: ['list', 'create', 'patch'] }
  await api.request('POST', `${rbac}/roles`, { metadata: { name }, rules: [maker, ...rules] })
  await api.request('POST', `${rbac}/rolebindings`, {
    metadata: { name },
    roleRef: { kind: 'Role', name },
    subjects: [{ kind: 'User', name }],
  })
  const header = { 'impersonate-user': name }
  await until(`${name} has the role`, async () => (await api.request('GET', core('configmaps'), undefined, header)).status === 200)
  return header
}

t.test('OwnerReferencesPermissionEnforcement', async (t) => {
  const maker = await userWith('maker')
  const deleter = await userWith('deleter', { apiGroups: [''], resources: ['configmaps'], verbs: ['delete'] })
  const resources = ['secrets/finalizers', 'nodes/finalizers']
  const finalizer = await userWith('finalizer', { apiGroups: [''], resources, verbs: ['update'], resourceNames: ['owner'] })
  const owner = { apiVersion: 'v1', kind: 'Secret', name: 'owner', uid: '1' }
  const blocking = { ...owner, blockOwnerDeletion: true }
  const create = async (user, name, reference) =>
    outcome(await api.request('POST', core('configmaps'), { metadata: { name, ownerReferences: [reference] } }, user))
  const patch = async (user, name, metadata) =>
    outcome(await api.request('PATCH', core(`configmaps/${name}`), { metadata }, { ...merge, ...user }))
  const cannotBlock = `403 configmaps "a" is forbidden: cannot set blockOwnerDeletion if an ownerReference refers to a resource you can't set finalizers on: , <nil>`

  t.equal(await create(maker, 'a', blocking), cannotBlock)
  t.equal(await create(finalizer, 'a', { ...blocking, name: 'other' }), cannotBlock)
  t.equal(await create(finalizer, 'a', { ...blocking, kind: 'Node' }), cannotBlock, 'a Role does not cover a cluster-scoped owner')
  t.equal(
    await create(finalizer, 'a', { ...blocking, kind: 'Widget' }),
    '403 configmaps "a" is forbidden: cannot set blockOwnerDeletion in this case because cannot find RESTMapping for APIVersion v1 Kind Widget: no matches for kind "Widget" in version "v1"',
  )
  t.equal(await create({}, 'by-admin', { ...blocking, kind: 'Widget' }), 201)
  t.equal(await create(maker, 'a', owner), 201)
  t.equal(await create(finalizer, 'b', blocking), 201)

  t.equal(await patch(maker, 'b', { labels: { a: 'b' } }), 200, 'other changes need no permission')
  t.equal(
    await patch(maker, 'a', { ownerReferences: null }),
    `403 configmaps "a" is forbidden: cannot set an ownerRef on a resource you can't delete: , <nil>`,
  )
  t.equal(await patch(deleter, 'a', { ownerReferences: [blocking] }), cannotBlock)
  t.equal(await patch(deleter, 'b', { ownerReferences: [blocking, { ...owner, uid: '2' }] }), 200, 'an existing block may stay')
})

t.test('AlwaysPullImages and ExtendedResourceToleration change a pod', async (t) => {
  const resources = { limits: { 'example.com/gpu': '1', cpu: '1' } }
  const initContainers = [{ name: 'init', image: 'busybox:1', imagePullPolicy: 'Never', resources }]
  await api.request('POST', core('pods'), pod('changed', { initContainers }))
  const { spec } = (await api.request('PATCH', core('pods/changed'), { metadata: { labels: { a: 'b' } } }, merge)).body
  t.same([spec.initContainers[0].imagePullPolicy, spec.containers[0].imagePullPolicy], ['Always', 'Always'])
  t.same(spec.tolerations.slice(2), [{ key: 'example.com/gpu', operator: 'Exists', effect: 'NoSchedule' }])
})

t.test('PodNodeSelector', async (t) => {
  const annotations = { 'scheduler.alpha.kubernetes.io/node-selector': 'zone=a, disk=ssd' }
  await api.request('POST', '/api/v1/namespaces', { metadata: { name: 'pinned', annotations } })
  const create = (nodeSelector) => api.request('POST', core('pods', 'pinned'), pod('p', { nodeSelector }))
  t.equal(
    outcome(await create({ zone: 'b' })),
    '403 pods "p" is forbidden: pod node label selector conflicts with its namespace node label selector',
  )
  t.same((await create({ zone: 'a', os: 'linux' })).body.spec.nodeSelector, { zone: 'a', disk: 'ssd', os: 'linux' })
})

t.test('LimitPodHardAntiAffinityTopology, DenyServiceExternalIPs and NamespaceExists reject', async (t) => {
  const apart = async (topologyKey) => {
    const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey }] } }
    return outcome(await api.request('POST', core('pods'), pod('apart', { affinity })))
  }
  t.match(await apart('zone'), /^403 .* has TopologyKey zone but only key kubernetes.io\/hostname is allowed$/)
  t.equal(await apart('kubernetes.io/hostname'), 201)
  const service = { metadata: { name: 'external' }, spec: { ports: [{ port: 80 }], externalIPs: ['192.0.2.1'] } }
  t.match(outcome(await api.request('POST', core('services'), service)), /^403 .* Use of external IPs is denied by admission control$/)
  t.equal(outcome(await api.request('POST', core('configmaps', 'none'), { metadata: { name: 'a' } })), '404 namespaces "none" not found')
})

t.test('without garbage collection, a foreground deletion finishes at once', async (t) => {
  t.equal((await api.request('POST', core('configmaps'), { metadata: { name: 'brief' } })).status, 201)
  await api.request('DELETE', core('configmaps/brief?propagationPolicy=Foreground'))
  t.equal((await api.request('GET', core('configmaps/brief'))).status, 404)
})

t.test('a Service gets an address of each range', async (t) => {
  const service = { metadata: { name: 'dual' }, spec: { ports: [{ port: 80 }], ipFamilyPolicy: 'RequireDualStack' } }
  const { spec } = (await api.request('POST', core('services'), service)).body
  t.match(spec, { ipFamilies: ['IPv4', 'IPv6'], clusterIPs: [/^10\.0\.0\./, /^fd00:96::/] })
})

t.test('ranges that cannot work are refused, and the flag lists the plugins', async (t) => {
  const message = /must be sim when .* has an IPv6 range/
  await t.rejects(createCluster({ runtime: 'process', kubeApiServer: { 'service-cluster-ip-range': '127.9.0.0/24,fd00::/112' } }), {
    message,
  })
  for (const range of ['10.0.0.0/24,10.1.0.0/24', 'fd00::/112,10.0.0.0/24', '10.0.0.0/24,fd00::/112,fd01::/112'])
    await t.rejects(start({ 'service-cluster-ip-range': range }), { code: 'InvalidOption' }, range)
  t.match(kubeApiServer.acts['enable-admission-plugins'].means, optInPlugins.join(', '))
})
