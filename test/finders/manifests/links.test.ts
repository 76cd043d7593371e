/**
 * A link is a reference from one object to another, such as from an Ingress to a Service. A broken link is a finding if the input shows a
 * mistake, and a note if it may be a mistake. It is not reported if the target is probably created elsewhere. `found` and `noted` list each
 * finding and note as "RULE OBJECT-NAME".
 */
import t from 'tap'
import { dependenciesOf } from '../../../src/finders/manifests/gitops/dependencies.js'
import { affinity, autoscaler, budget, object, service, workload } from './objects.js'
import { rehearse } from './rehearse.js'
import { claim, mayCreate, secret, using } from './release-objects.js'

const check = (input, options = {}) => rehearse(input, { steps: ['install'], ...options })
const listening = { ports: [{ name: 'http', containerPort: 8080 }] }
const app = (name, spec = {}) => [
  workload(name, { container: listening }),
  service(name, { ports: [{ port: 80, targetPort: 'http' }], ...spec }),
]
const ingress = (name, backend, number = 80, spec = {}, metadata = {}) =>
  object(
    'networking.k8s.io/v1',
    'Ingress',
    name,
    { spec: { defaultBackend: { service: { name: backend, port: { number } } }, ...spec } },
    metadata,
  )
const rbac = (kind, name, rest = {}) => object('rbac.authorization.k8s.io/v1', kind, name, rest)
const binding = (name, kind, role, account = 'default') =>
  rbac('RoleBinding', name, {
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind, name: role },
    subjects: [{ kind: 'ServiceAccount', name: account }],
  })

t.test('a finding has the line of the field and the nearest name', async (t) => {
  const route = [
    ...['apiVersion: networking.k8s.io/v1', 'kind: Ingress', 'metadata: {name: front}', 'spec:', '  defaultBackend:', '    service:'],
    ...['      port: {number: 80}', '      name: shpo'],
  ]
  const input = [route.join('\n'), ...app('shop').map((one) => JSON.stringify(one))].join('\n---\n')
  const { findings, outcome } = await check(input)
  t.equal(outcome, 'failed')
  t.equal(findings.length, 1)
  const id = 'broken-link/default/ingress/front'
  t.match(findings[0], {
    id,
    field: 'spec.defaultBackend.service.name',
    location: { file: 'app.yaml', line: 8 },
    message: /shpo.*Service shop/,
  })
  t.equal((await check(input, { accepted: [{ id, reason: 'known' }] })).outcome, 'passed')
})

t.test('a wrong Ingress port, selector, targetPort or NetworkPolicy port is a finding', async (t) => {
  const policy = { podSelector: { matchLabels: { app: 'closed' } }, ingress: [{ ports: [{ port: 80 }] }] }
  const { found } = await check([
    ...[...app('fine'), ingress('fine', 'fine'), ingress('wrong-port', 'fine', 8080)],
    ...app('labels', { selector: { app: 'lables' } }),
    ...app('target', { ports: [{ port: 80, targetPort: 'htpp' }] }),
    ...[...app('closed'), ingress('closed', 'closed'), object('networking.k8s.io/v1', 'NetworkPolicy', 'only-80', { spec: policy })],
  ])
  t.same(found, ['broken-link only-80', 'broken-link wrong-port', 'selects-nothing labels', 'selects-nothing target'])
})

t.test('a link to an object that may be created elsewhere is at most a note [filter: made-elsewhere]', async (t) => {
  const { found, noted } = await check([
    ...app('shop'),
    ingress('front', 'shop', 80, { ingressClassName: 'nginx', tls: [{ secretName: 'front-tls' }] }),
    ingress('other', 'grafana'),
    // Neither missing Service counts as a typo: "shop" is used by another Ingress, and the operator of "orders" may create "orders-rw".
    ingress('admin', 'shop-admin'),
    ...[object('example.com/v1', 'Database', 'orders'), ...app('orders-rw-pool'), ingress('db', 'orders-rw')],
    service('operated'),
    // This Service is unused and its name resembles "grafana", but it lacks the port that the Ingress "other" needs.
    ...app('grafana-renderer', { ports: [{ port: 8081, targetPort: 'http' }] }),
    binding('viewer', 'ClusterRole', 'view'),
    workload('pinned', { pod: { nodeSelector: { 'kubernetes.io/arch': 'arm64' }, imagePullSecrets: [{ name: 'registry' }] } }),
    workload('beside', { pod: affinity('podAffinity', 'cache') }),
  ])
  t.same(found, [])
  t.same(noted, ['broken-link admin', 'broken-link db', 'broken-link other', 'selects-nothing operated'])
})

t.test('a link that stops no pod and no request is a note', async (t) => {
  const optional = { container: { envFrom: [{ secretRef: { name: 'setings', optional: true } }] } }
  const { found, noted } = await check([
    ...[workload('shop', optional), secret('settings'), autoscaler('scaler', 1, 2, 'shpo'), budget('budget', undefined, 'shpo')],
    ...[rbac('Role', 'reader'), binding('typo', 'Role', 'raeder')],
  ])
  t.same(found, [])
  t.same(noted, ['broken-link shop', 'broken-link typo', 'selects-nothing budget', 'selects-nothing scaler'])
})

t.test('a mistake that keeps pods from starting is reported exactly once, and no assumption hides it', async (t) => {
  const { found, findings } = await check([
    workload('system', { pod: { nodeSelector: { 'kubernetes.io/os': 'linx' } } }),
    workload('agent', { kind: 'DaemonSet', pod: { nodeSelector: { 'kubernetes.io/os': 'linxu' } } }),
    workload('windows', { kind: 'DaemonSet', pod: { nodeSelector: { 'kubernetes.io/os': 'windows' } } }),
    ...[workload('cache'), workload('beside', { pod: affinity('podAffinity', 'cahce') })],
    ...[workload('short', using('dbx')), secret('db'), workload('key', using('login')), secret('login', 'keys')],
    ...[
      workload('account', { pod: { serviceAccountName: 'ci-x' } }),
      object('v1', 'ServiceAccount', 'ci'),
      binding('ci', 'ClusterRole', 'view', 'ci'),
    ],
  ])
  t.same(found, ['broken-link agent', 'broken-link beside', ...['account', 'key', 'short', 'system'].map((name) => `never-ready ${name}`)])
  t.match(
    findings.find(({ object }) => object.name === 'key'),
    { field: /secretKeyRef\.key$/, message: 'although it has keys' },
  )
})

t.test('a missing object is a finding if an unused one could replace it, whatever its name', async (t) => {
  const mounting = (claimName) => ({ pod: { volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }] } })
  const reading = (name, key) => ({ container: { env: [{ name: 'A', valueFrom: { configMapKeyRef: { name, key } } }] } })
  const input = [
    ...[workload('disk', mounting('uploads')), claim('files')],
    ...[workload('keys', reading('tuning', 'size')), object('v1', 'ConfigMap', 'settings', { data: { size: '1' } })],
    ...[workload('account', { pod: { serviceAccountName: 'robot' } }), object('v1', 'ServiceAccount', 'builder')],
    workload('other-keys', reading('outside', 'colour')),
    workload('lost', { metadata: { namespace: 'defualt' } }),
  ]
  t.same((await check(input)).found, ['never-ready account', 'never-ready disk', 'never-ready keys', 'refused lost'])
  const users = [workload('a', mounting('files')), workload('b', reading('settings', 'size')), ...mayCreate('jobs', 'default', 'batch')]
  t.same((await check([...input.slice(0, -1), ...users])).found, [])
})

t.test('a missing Secret is a finding if its name misspells a name that more workloads use', async (t) => {
  const users = (...names: string[]) => names.map((name, i) => workload(`user-${i}`, using(name)))
  t.same((await check(users('database', 'database', 'databsae'))).found, ['never-ready user-2'])
  t.same((await check(users('database', 'databsae'))).found, [], 'either could be the right one')
})

t.test('the right to create a missing Secret excuses it only if a program that can start has that right', async (t) => {
  const asRobot = (options, pod = {}) => ({ ...options, pod: { ...options.pod, serviceAccountName: 'robot', ...pod } })
  const mounts = {
    pod: { volumes: [{ name: 'v', secret: { secretName: 'login' } }] },
    container: { volumeMounts: [{ name: 'v', mountPath: '/v' }] },
  }
  const setUp = { initContainers: [{ name: 'set-up', image: 'example.com/set-up:1' }] }
  const [role, bound] = mayCreate('secrets', 'robot')
  const named = { ...role, rules: [{ ...role.rules[0], resourceNames: ['other'] }] }
  const operator = workload('operator', asRobot({}))
  for (const [title, input, isExcused] of [
    ['its only holder mounts it', [role, bound, workload('web', asRobot(mounts, setUp))], false],
    ['its only holder reads it', [role, bound, workload('web', asRobot(using('login')))], false],
    ['the role is not bound', [role, operator, workload('web', mounts)], false],
    ['the role is for another name', [named, bound, operator, workload('web', mounts)], false],
    ['an init container runs first', [role, bound, workload('web', asRobot(using('login'), setUp))], true],
    ['another workload holds it', [role, bound, operator, workload('web', mounts)], true],
    ['a program outside the input may hold it', [role, bound, workload('web', mounts)], true],
  ])
    t.same((await check([secret('shop-login'), ...input])).found, isExcused ? [] : ['never-ready web'], title)
})

t.test('a missing Service is a finding if one of many similar Services is unused and has the port', async (t) => {
  const serving = (name, port) => service(`shop-${name}`, { selector: { app: 'web' }, ports: [{ port }] })
  const used = ['a', 'b', 'c'].flatMap((name) => [serving(name, 80), ingress(name, `shop-${name}`)])
  const input = [workload('web'), ...used, ingress('front', 'shop')]
  t.match((await check([...input, serving('status', 80)])).findings, [
    { object: { name: 'front' }, message: /\(nothing uses Service shop-status\)/ },
  ])
  t.same((await check([...input, serving('status', 81)])).found, [], 'the unused one lacks the port')
})

t.test('a claim that waits for the scheduler is explained by the nodeName of its pod', async (t) => {
  const late = object('storage.k8s.io/v1', 'StorageClass', 'late', { provisioner: 'a.io/b', volumeBindingMode: 'WaitForFirstConsumer' })
  const pod = { nodeName: 'node-1', volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] }
  const db = workload('db', { pod, container: { volumeMounts: [{ name: 'v', mountPath: '/v' }] } })
  const { findings } = await check([late, claim('data', '1Gi', { storageClassName: 'late' }), db])
  t.match(findings, [{ rule: 'never-ready', field: 'spec.template.spec.nodeName', remedy: /nodeSelector/ }])
})

t.test("the remedy of a drain's outage names the budget that should have prevented it", async (t) => {
  const slow = [workload('web', { replicas: 2, annotations: { 'troupe.dev/start-seconds': '60' } }), service('web')]
  const remedyWith = async (...budgets) =>
    (await rehearse([...slow, ...budgets], { steps: ['drain'] })).findings.find(({ rule }) => rule === 'drain-outage').remedy
  t.match(await remedyWith(), /^Add a PodDisruptionBudget/)
  t.match(await remedyWith(budget('keep', { maxUnavailable: 1 }, 'frontend')), /^PodDisruptionBudget default\/keep selects no pod/)
  t.match(await remedyWith(budget('web', { maxUnavailable: 2 })), /^Give PodDisruptionBudget default\/web maxUnavailable: 1/)
})

t.test('links are checked in the state after an upgrade', async (t) => {
  const [broken, working] = [80, 81].map((port) => [
    ...app('shop', { ports: [{ port, targetPort: 'http' }] }),
    ingress('front', 'shop', 81),
  ])
  t.same((await check(broken, { upgradeTo: working })).found, [])
  t.same((await check(working, { upgradeTo: broken })).found, ['broken-link front'])
  const withoutService = working.filter(({ kind }) => kind !== 'Service')
  t.same((await check(working, { upgradeTo: withoutService, prunes: true })).found, ['broken-link front'])
  t.same((await check(working, { upgradeTo: withoutService })).found, [], 'an apply deletes nothing')
})

t.test('an invalid object is refused, and does not end the check', async (t) => {
  const invalid = [
    budget('budget', { selector: { matchExpressions: 'all' } }),
    service('ports', { ports: 'http', selector: 7 }),
    workload('pod', { pod: { volumes: 'none', nodeSelector: 3, affinity: { podAffinity: [] } } }),
  ]
  t.same((await check([workload('web'), ...invalid])).found, ['refused budget', 'refused pod', 'refused ports'])
})

t.test('an application depends on the objects of other applications that it links to or that apply to it', async (t) => {
  const inNamespace = (namespace) => (one) => ({ ...one, metadata: { ...one.metadata, namespace } })
  const policy = (name) => object('networking.k8s.io/v1', 'NetworkPolicy', name, { spec: { podSelector: {} } })
  const own = [workload('web'), ingress('front', 'api')].map(inNamespace('shop'))
  const others = [
    ...[service('api'), service('unrelated'), policy('near')].map(inNamespace('shop')),
    ...[service('api'), policy('far')].map(inNamespace('other')),
  ]
  const chosen = dependenciesOf(
    own,
    others.map((one) => ({ object: one })),
  )
  t.same(
    chosen.map(({ object: { metadata } }) => `${metadata.namespace}/${metadata.name}`),
    ['shop/api', 'shop/near'],
  )
})
