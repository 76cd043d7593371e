/** Tests the functions that follow references between objects (links) and report the broken ones, on plain objects without a cluster. */
import t from 'tap'
import { findBlockers } from '../../../../src/kubernetes/why/blockers/find.js'
import { blockerLines } from '../../../../src/kubernetes/why/format.js'
import { mentionsOf } from '../../../../src/kubernetes/why/links/requests/mentions.js'
import { Network } from '../../../../src/kubernetes/why/links/requests/network.js'
import { nameOf } from '../../../../src/kubernetes/why/links/sites.js'
import { links as table } from '../../../../src/kubernetes/why/links/table/catalog.js'
import { describeLink, isReportable, linksFrom, linksTo, typeOf, viewOf } from '../../../../src/kubernetes/why/links/walk.js'
import { many, readAtMost } from '../../../support/many.js'
import type { Loose } from '../../../support/resource-harness.js'

const object = (apiVersion: string, kind: string, name: string, rest: Loose = {}, metadata: Loose = {}): Loose => ({
  apiVersion,
  kind,
  metadata: { name, namespace: 'a', ...metadata },
  ...rest,
})
const configMap = (name: string, data: Loose = {}, metadata: Loose = {}) => object('v1', 'ConfigMap', name, { data }, metadata)
const node = (name: string, labels: Loose, spec: Loose = {}) => object('v1', 'Node', name, { spec }, { labels, namespace: undefined })
const podSpec = (container: Loose, spec: Loose = {}) => ({ containers: [{ name: 'c', ...container }], ...spec })
const pod = (container: Loose, spec: Loose = {}, metadata: Loose = {}) =>
  object('v1', 'Pod', 'p', { spec: podSpec(container, spec) }, metadata)
const deployment = (name: string, labels: Loose, container: Loose = {}) =>
  object('apps/v1', 'Deployment', name, { spec: { template: { metadata: { labels }, spec: podSpec(container) } } })
const reading = (name: string, more: Loose = {}) => ({ envFrom: [{ configMapRef: { name, ...more } }] })
const budget = (matchLabels: Loose) => object('policy/v1', 'PodDisruptionBudget', 'b', { spec: { selector: { matchLabels } } })

/** Describes each reportable link from `source` as "EFFECT: TEXT", where EFFECT is `blocks`, `optional` or `note`. */
async function problems(source: Loose, ...others: Loose[]): Promise<string[]> {
  const links = await linksFrom(viewOf([source, ...others]), typeOf(source), source)
  return links.filter(isReportable).map((link) => `${link.effect}: ${describeLink(link)}`)
}

t.test('a reference to a missing object suggests an object with a similar name, another kind or another namespace', async (t) => {
  const missing =
    'blocks: spec.containers[0].envFrom[0].configMapRef.name names ConfigMap settings, which does not exist, so a new pod cannot start'
  for (const [other, hint] of [
    [configMap('setitngs'), ' (ConfigMap setitngs has a similar name)'],
    [configMap('shop-settings'), ' (ConfigMap shop-settings has a similar name)'],
    [object('v1', 'Secret', 'settings'), ' (there is a Secret of that name)'],
    [configMap('settings', {}, { namespace: 'b' }), ' (there is one in the namespace b)'],
    [configMap('setitngs', {}, { namespace: 'b' }), ''],
    [configMap('certificates'), ''],
  ])
    t.strictSame(await problems(pod(reading('settings')), other), [missing + hint])
  t.strictSame(await problems(pod(reading('settings')), configMap('settings'), configMap('setitngs')), [])
})

t.test('a loosely similar object is suggested only if it has the port or key, however many lack it', async (t) => {
  const suggested = async (...all) => (await problems(...all)).join().match(/[\w-]+(?= has a similar name)/g)
  const serving = (name, port) => object('v1', 'Service', name, { spec: { ports: [{ port }] } })
  const services = [...['a', 'b', 'c'].map((name) => serving(`queue-${name}`, 1)), serving('queue-status', 80)]
  const ingress = object('networking.k8s.io/v1', 'Ingress', 'i', {
    spec: { defaultBackend: { service: { name: 'queue', port: { number: 80 } } } },
  })
  t.strictSame(await suggested(ingress, ...services), ['queue-status'])
  t.strictSame(await suggested(pod({ env: [{ name: 'QUEUE_URL', value: 'http://queue.a.svc:80' }] }), ...services), ['queue-status'])
  t.strictSame(await suggested(ingress, serving('queeu', 1)), ['queeu'], 'a typing error needs no port')
  const reader = pod({ env: [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'shop', key: 'size' } } }] })
  t.strictSame(await suggested(reader, configMap('shop-a', { colour: '' }), configMap('shop-b', { size: '' })), ['shop-b'])
})

t.test('a missing ConfigMap that is optional or unmounted is reported only if its name looks misspelled', async (t) => {
  const unmounted = pod({}, { volumes: [{ name: 'v', configMap: { name: 'settings-1' } }] })
  for (const source of [pod(reading('settings-1', { optional: true })), unmounted]) {
    t.strictSame(await problems(source, configMap('settings-2')), [])
    t.match(await problems(source, configMap('setings-1')), [/^optional: .* does not exist \(ConfigMap setings-1 has/])
  }
})

t.test('a missing key is reported only if its ConfigMap exists', async (t) => {
  const source = pod({ env: [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'x', key: 'level' } } }] })
  t.match(await problems(source, configMap('x', { LEVEL: '' })), [/\.key names the key level, .* \(the nearest is LEVEL\)$/])
  t.strictSame(await problems(source, configMap('x', { level: '' })), [])
  t.equal((await problems(source)).length, 1)
})

t.test('references are checked in the pod templates of built-in kinds, but not of custom kinds', async (t) => {
  const template = { spec: podSpec({}, { serviceAccountName: 'bot' }) }
  for (const [source, prefix] of [
    [object('batch/v1', 'CronJob', 'x', { spec: { jobTemplate: { spec: { template } } } }), 'spec.jobTemplate.spec.template'],
    [object('apps/v1', 'DaemonSet', 'x', { spec: { template } }), 'spec.template'],
    [object('v1', 'PodTemplate', 'x', { template }), 'template'],
  ])
    t.match(await problems(source), [`${prefix}.spec.serviceAccountName names ServiceAccount bot`])
  t.strictSame(await problems(object('example.com/v1', 'DaemonSet', 'x', { spec: { template } })), [])
})

t.test('a selector that matches nothing is reported with the label that nearly matches', async (t) => {
  const web = deployment('web', { app: 'web', tier: 'front' })
  const other = deployment('db', { app: 'db', tier: 'back' })
  t.match(await problems(budget({ app: 'web', tier: 'frnot' }), other, web), [/\(Deployment web has tier=front instead of tier=frnot\)$/])
  t.match(await problems(budget({ name: 'web' }), other, web), [/\(Deployment web has app=web instead of name=web\)$/])
  t.match(await problems(budget({ app: 'x', tier: 'y' }), web), [/so it protects nothing$/])
  t.match(await problems(budget({ app: 'web' }), pod({}, {}, { namespace: 'b', labels: { app: 'web' } })), [
    'Pod b/p, in another namespace',
  ])
  t.strictSame(await problems(budget({ app: 'web' }), web), [], 'a workload without pods matches')
  const nodes = [node('n1', { disk: 'hdd', os: 'linux' }), node('n2', { disk: 'nvme', os: 'linux' })]
  t.match(await problems(pod({}, { nodeSelector: { disk: 'nvem', os: 'linux' } }), ...nodes), [
    /\(Node n2 has disk=nvme instead of disk=nvem\)$/,
  ])
})

t.test('a toleration is reported only if it nearly matches a taint', async (t) => {
  const tainted = node('n', {}, { taints: [{ key: 'dedicated' }] })
  t.match(await problems(pod({}, { tolerations: [{ key: 'dedicatd' }] }), tainted), ['the nearest is dedicated'])
  t.strictSame(await problems(pod({}, { tolerations: [{ key: 'gpu' }, { key: 'dedicated' }] }), tainted), [])
})

t.test("a probe's undeclared port blocks if another probe requests the same path on a declared port", async (t) => {
  const probed = (path: string, more: Loose = {}) =>
    pod({
      ports: [{ name: 'http', containerPort: 80 }],
      readinessProbe: { httpGet: { port: 79, path: '/health' } },
      livenessProbe: { httpGet: { port: 'http', path } },
      ...more,
    })
  t.match(await problems(probed('/health')), [/^blocks: .*readinessProbe.httpGet.port names the port 79/])
  t.match(await problems(probed('/')), [/^note: /])
  t.match(await problems(probed('/health', { args: ['--admin=:79'] })), [/^note: /], 'the program is told to use that port')
  t.match(await problems(probed('/health', { startupProbe: { tcpSocket: { port: 79 } } })), [/^note: /, /^note: /], 'two probes agree')
})

t.test("without a contradicting probe, a probe's port blocks only if it is an unknown name", async (t) => {
  const probing = (port: unknown, ports: Loose[], probe = 'readinessProbe') => ({ ports, [probe]: { httpGet: { port } } })
  const http = [{ name: 'http', containerPort: 8080 }]
  const beside = (container: Loose) => pod({}, { containers: [container, { ports: [{ name: 'admin', containerPort: 9000 }] }] })
  t.match(await problems(pod(probing('htpp', http))), [/^blocks: .*never succeeds \(the nearest is http\)$/])
  t.match(await problems(pod(probing('htpp', http, 'livenessProbe'))), [/^note: /])
  t.match(await problems(pod(probing(80, http))), [/^note: .*does not declare \(it has 8080\)$/])
  t.match(await problems(beside(probing('admin', http))), [/^blocks: /], "a name cannot be another container's")
  for (const fine of [pod(probing('http', http)), pod(probing(80, [])), beside(probing(9000, http))]) t.strictSame(await problems(fine), [])
})

t.test('a $(VARIABLE) that is used before its definition gets a note', async (t) => {
  const env = [
    { name: 'URL', value: '$(HOST):$(P_KEY) $$(ESCAPED) $(DB_SERVICE_HOST)' },
    { name: 'HOST', value: 'x' },
    { name: 'DB_PASSWORD', value: 'Xy$(PART)z' },
  ]
  const source = pod({ env, envFrom: [{ prefix: 'P_', configMapRef: { name: 'x' } }], args: ['$(HOST) $(date)'] })
  const [first, ...rest] = await problems(source, configMap('x', { KEY: '' }))
  t.match(first, /^note: spec.containers\[0].env\[0].value names the variable HOST,/)
  t.strictSame(rest, [])
})

t.test("a subPath must be one of its volume's files", async (t) => {
  const mounting = (subPath: string, volume: Loose) =>
    pod({ volumeMounts: [{ name: 'v', subPath }] }, { volumes: [{ name: 'v', ...volume }] })
  const files = configMap('x', { 'app.yaml': '' })
  const renamed = { configMap: { name: 'x', items: [{ key: 'app.yaml', path: 'etc/main.yaml' }] } }
  t.match(await problems(mounting('app.yml', { configMap: { name: 'x' } }), files), ['the nearest is app.yaml'])
  t.match(await problems(mounting('app.yaml', renamed), files), ['names the file app.yaml'])
  for (const fine of [mounting('etc', renamed), mounting('./etc/main.yaml', renamed), mounting('any', { emptyDir: {} })])
    t.strictSame(await problems(fine, files), [])
})

t.test('an owner reference is broken unless the owner has its uid and is in the same namespace', async (t) => {
  const owned = configMap('child', {}, { ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'org', uid: '1' }] })
  const [namesake, elsewhere] = [configMap('org', {}, { uid: '2' }), configMap('org', {}, { uid: '1', namespace: 'b' })]
  t.match(await problems(owned, namesake), ['has another uid'])
  t.match(await problems(owned, namesake, elsewhere), ['is in the namespace b'])
  t.strictSame(await problems(owned, configMap('org', {}, { uid: '1' })), [])
})

t.test('a link to a kind that the view cannot list is unknown, and objects of that kind are not suggested', async (t) => {
  const source = pod({ envFrom: [{ secretRef: { name: 'x' } }, { configMapRef: { name: 'y' } }] })
  const view = viewOf([object('v1', 'Secret', 'y')], ({ kind }) => kind !== 'Secret')
  const links = await linksFrom(view, typeOf(source), source)
  t.strictSame(links.map(({ wanted, state, nearest = [] }) => `${wanted.kind} ${state} ${nearest.length}`).sort(), [
    'ConfigMap broken 0',
    'Secret unknown 0',
  ])
})

t.test('a reverse lookup finds the links to an object, and not those to a namesake', async (t) => {
  const web = deployment('web', { app: 'web' }, reading('x'))
  const subjects = [{ kind: 'ServiceAccount', namespace: 'a', name: 'x' }]
  const binding = object('rbac.authorization.k8s.io/v1', 'RoleBinding', 'r', { subjects }, { namespace: 'b' })
  const view = viewOf([web, configMap('x'), pod(reading('x'), {}, { namespace: 'b' }), budget({ app: 'web' }), binding])
  const sources = async (group: string, kind: string, name: string) =>
    (await linksTo(view, { group, kind, namespace: 'a', name })).map(({ source }) => `${source.kind} ${source.name}`)
  t.strictSame(await sources('', 'ConfigMap', 'x'), ['Deployment web'])
  t.strictSame(await sources('', 'Secret', 'x'), [])
  t.strictSame(await sources('', 'ServiceAccount', 'x'), ['RoleBinding r'])
  t.strictSame(await sources('apps', 'Deployment', 'web'), ['PodDisruptionBudget b'])
})

t.test('a field of the wrong type does not stop the walk', async (t) => {
  const selector = {
    labelSelector: { matchExpressions: [{ key: 'a', operator: 'In', values: ['b'] }] },
    topologyKey: 'zone',
    namespaces: ['a'],
  }
  const valid = pod(
    {
      ...reading('x'),
      env: [{ name: 'A', value: '$(B)' }],
      volumeMounts: [{ name: 'v', subPath: 'f' }],
      readinessProbe: { tcpSocket: { port: 1 } },
    },
    {
      volumes: [{ name: 'v', configMap: { name: 'x', items: [{ key: 'k', path: 'f' }] } }],
      nodeSelector: { a: 'b' },
      affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [selector] } },
    },
    { labels: { a: 'c' } },
  )
  const variants = (value: Loose): Loose[] =>
    Object.keys(typeof value === 'object' ? value : {}).flatMap((key) =>
      [null, 7, 'text', [null], { a: 1 }, ...variants(value[key])].map((one) => Object.assign(structuredClone(value), { [key]: one })),
    )
  const sources = [
    ...variants(valid.spec).map((spec) => ({ ...valid, spec })),
    ...variants({ labels: valid.metadata.labels }).map((more) => pod({}, valid.spec, more)),
  ]
  const rows = table.filter(({ by }) => by !== 'custom')
  const errors: string[] = []
  for (const source of sources)
    await linksFrom(viewOf([source, configMap('x'), node('n', { a: 'c' })]), typeOf(source), source, rows).catch((error) =>
      errors.push(error.stack),
    )
  t.strictSame([...new Set(errors)], [])
})

t.test('a hostname selector that matches no node suggests only a node with a similar name', async (t) => {
  const named = (name: string) => node(name, { 'kubernetes.io/hostname': name })
  const pinned = pod({}, { nodeSelector: { 'kubernetes.io/hostname': 'storage-a' } })
  t.notMatch((await problems(pinned, named('canary')))[0], /canary/)
  t.match((await problems(pinned, named('canary'), named('storage-b')))[0], /Node storage-b has/)
})

t.test('a note beside a cause is printed under its own heading', async (t) => {
  const name = { group: '', kind: 'Service', namespace: 'a', name: 'web' }
  const blocker = (message: string, more: Loose) => ({ object: name, reason: 'BrokenLink', message, blockers: [], ...more })
  const blockers = [blocker('may be wrong', { stuck: false, note: true }), blocker('is wrong', { stuck: true })]
  t.strictSame(
    blockerLines({ object: name, stuck: true, blockers }).map(({ text }) => text),
    ['Stuck:', 'Service web is wrong', 'Note:', 'Service web may be wrong'],
  )
})

t.test('the mounts are not searched for each volume', async (t) => {
  const volumes = many(200, (i) => ({ name: `v${i}`, configMap: { name: i === 199 ? 'absent' : 'files' } }))
  const volumeMounts = readAtMost(
    20,
    volumes.map(({ name }) => ({ name, mountPath: `/${name}` })),
  )
  const found = await problems(pod({ volumeMounts }, { volumes }), configMap('files'))
  t.strictSame(found, ['blocks: spec.volumes[199].configMap.name names ConfigMap absent, which does not exist, so a new pod cannot start'])
})

t.test('variables that double at each step do not hide the addresses of another container', async (t) => {
  const env = many(60, (i) => ({ name: `V${i}`, value: i === 0 ? 'x' : `$(V${i - 1})$(V${i - 1})` }))
  const containers = [
    { name: 'a', env },
    { name: 'b', env: [{ name: 'DB_URL', value: 'http://db.a.svc:80' }] },
  ]
  const workload = pod({}, { containers })
  const mentions = await mentionsOf(Network.of(viewOf([workload])), { object: nameOf(typeOf(workload), workload), workload })
  t.strictSame(
    mentions.map(({ host }) => host),
    ['db.a.svc'],
  )
})

t.test('why follows a part of the references of a large object, and says so', async (t) => {
  const env = many(20_000, (i) => ({ name: `V${i}`, valueFrom: { configMapKeyRef: { name: `absent-${i}`, key: 'k' } } }))
  const large = deployment('web', {}, { env })
  const skipped = new Set<string>()
  const view = {
    ...viewOf([large]),
    nowMs: 0,
    types: () => [],
    writes: async () => undefined,
    skip: (why: string) => void skipped.add(why),
  }
  const blockers = await findBlockers(view, { object: nameOf(typeOf(large), large) }, large)
  t.match(blockers.at(-1), { reason: 'MissingSource', blockers: [{ object: { name: 'absent-0' } }] })
  t.match([...skipped], [/^Deployment web is large, so only \d\d references of each field were followed$/])
})
