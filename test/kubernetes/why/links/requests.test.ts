/**
 * The check of the path from an Ingress or a route, through a Service and the NetworkPolicies, to the pods of manifests. An expected result
 * such as "blocks UnknownPort Service/web FIELD" has the effect, the reason, the object and the field to correct. The effect is `blocks` if
 * requests must fail, and `note` if they only may.
 */
import t from 'tap'
import {
  brokenLinks,
  deployment,
  envOf,
  expectLinks,
  gatewayObject,
  ingress,
  namespace,
  objectOf,
  policy,
  service,
} from './request-objects.js'

const web = [deployment('web'), service('web')]

t.test('an Ingress must name an existing Service and port', async (t) => {
  const backend = 'Ingress/front spec.defaultBackend.service'
  await expectLinks(t, 'by number', [...web, ingress('web')], [])
  await expectLinks(t, 'by name', [...web, ingress('web', { name: 'web' })], [])
  await expectLinks(t, 'a wrong name', [...web, ingress('wev')], [`blocks BackendUnavailable ${backend}.name`], 'Service web has a similar')
  await expectLinks(
    t,
    'another namespace',
    [deployment('a/web'), service('a/web'), ingress('web')],
    [`blocks BackendUnavailable ${backend}.name`],
    'namespace a',
  )
  await expectLinks(
    t,
    "the pod's port",
    [...web, ingress('web', { number: 8080 })],
    [`blocks UnknownPort ${backend}.port.number`],
    '8080 is the targetPort of its port 80',
  )
  await expectLinks(
    t,
    "the name of the pod's port",
    [...web, ingress('web', { name: 'http' })],
    [`blocks UnknownPort ${backend}.port.name`],
    'has 80 (web)',
  )
  await expectLinks(t, 'an action in an annotation', [ingress('redirect', { name: 'use-annotation' })], [])
  await expectLinks(
    t,
    'an alias has any port',
    [service('web', { type: 'ExternalName', externalName: 'example.com' }), ingress('web', { number: 1 })],
    [],
  )
  const hosts = (host: string, secured: string) => [...web, ingress('web', undefined, { rules: [{ host }], tls: [{ hosts: [secured] }] })]
  await expectLinks(t, 'a wildcard', hosts('a.example.com', '*.example.com'), [])
  await expectLinks(t, 'a host without TLS', hosts('shpo.example.com', 'shop.example.com'), [
    'note NoCertificate Ingress/front spec.rules[0].host',
  ])
})

t.test('a selector that matches no pod blocks only if something shows a mistake', async (t) => {
  const nothing = (effect: string, name = 'web') => [`${effect} NoMatchingPods Service/${name} spec.selector`]
  const blue = deployment('web', {}, {}, { color: 'blue' })
  await expectLinks(
    t,
    'a wrong value',
    [deployment('web'), service('web', { selector: { app: 'site' } })],
    nothing('blocks'),
    'Deployment web has app=web',
  )
  await expectLinks(t, 'a wrong key', [blue, service('web', { selector: { app: 'web', colour: 'blue' } })], nothing('blocks'), 'color=blue')
  await expectLinks(t, 'a wrong namespace', [deployment('a/web'), service('web')], nothing('blocks'), 'Deployment a/web')
  await expectLinks(
    t,
    'a label that is set later',
    [deployment('web'), service('web', { selector: { app: 'web', role: 'primary' } })],
    nothing('note'),
  )
  await expectLinks(
    t,
    'a version to come',
    [blue, service('web'), service('next', { selector: { app: 'web', color: 'green' } })],
    nothing('note', 'next'),
  )
  const operated = service('web', { selector: { app: 'queue' }, ports: [{ port: 5672 }] })
  await expectLinks(t, "the pods of an operator that has the Service's name", [deployment('web'), operated], nothing('note'))
  const suffixed = service('web-svc', { selector: { app: 'site' } })
  await expectLinks(t, 'a name with the kind as a suffix', [deployment('web'), suffixed], nothing('blocks', 'web-svc'))
  await expectLinks(t, 'pods from elsewhere', [...web, service('other')], nothing('note', 'other'))
  await expectLinks(t, 'in a whole cluster, no other pods exist', [...web, service('other')], nothing('blocks', 'other'), '', false)
  const set = { ...deployment('web'), kind: 'StatefulSet' }
  await expectLinks(t, 'a pod by its name', [set, service('web', { selector: { 'statefulset.kubernetes.io/pod-name': 'web-0' } })], [])
  const idle = deployment('web')
  idle.spec.replicas = 0
  await expectLinks(t, 'no replicas', [idle, service('web')], ['note ScaledToZero Deployment/web spec.replicas'])
})

t.test("a selector that also matches another workload's pods is reported, unless they get no requests or serve them", async (t) => {
  const part = { part: 'shop' }
  const wide = (port = {}) => service('web', { selector: part, ports: [{ port: 80, targetPort: 8080, ...port }] })
  const own = deployment('web', {}, {}, part)
  const db = [deployment('db', { ports: [{ containerPort: 5432 }] }, {}, part), service('db', { ports: [{ port: 5432 }] })]
  await expectLinks(
    t,
    'another server',
    [own, ...db, wide()],
    ['blocks ForeignPods Service/web spec.selector'],
    /also selects Deployment db.*app=web/,
  )
  await expectLinks(t, 'a named port leaves it out', [own, ...db, wide({ targetPort: 'http' })], [])
  await expectLinks(
    t,
    'the other workload may listen too',
    [own, deployment('v2', { ports: [] }, {}, part), wide()],
    ['note ForeignPods Service/web spec.selector'],
  )
  await expectLinks(t, 'a flag sets the same port', [own, deployment('v2', { ports: [], args: ['--port=8080'] }, {}, part), wide()], [])
})

t.test('a targetPort must lead to a port of the pods', async (t) => {
  const to = (...ports) => service('web', { ports })
  const target = (i = 0) => `Service/web spec.ports[${i}].targetPort`
  await expectLinks(
    t,
    'a wrong name',
    [deployment('web'), to({ port: 80, targetPort: 'htpt' })],
    [`blocks UnknownPort ${target()}`],
    'nearest is http',
  )
  await expectLinks(
    t,
    'a wrong protocol',
    [deployment('web'), to({ port: 80, targetPort: 'http', protocol: 'UDP' })],
    [`blocks UnknownPort ${target()}`],
  )
  const unused = to({ port: 80, targetPort: 'http' }, { port: 9090, targetPort: 'metrics' })
  await expectLinks(t, 'a feature that is off', [deployment('web'), unused], [`note UnknownPort ${target(1)}`])
  const injected = deployment('web', {}, {}, { 'sidecar.example.com/inject': 'true' })
  await expectLinks(t, 'an injected port', [injected, to({ port: 80, targetPort: 'proxy' })], [`note UnknownPort ${target()}`])
  await expectLinks(t, 'no targetPort', [deployment('web'), to({ port: 80 })], [`note UndeclaredPort ${target()}`], 'declare only 8080/TCP')
  await expectLinks(t, 'a probe shows the port', [deployment('web', { readinessProbe: { tcpSocket: { port: 80 } } }), to({ port: 80 })], [])
  const probed = (path: string, more = {}) => deployment('web', { readinessProbe: { httpGet: { port: 'http', path } }, ...more })
  for (const [title, pods, port, effect] of [
    ['the probed port has the same name', probed('/healthz'), { name: 'http', port: 80 }, 'blocks'],
    ['the probed port has the same number', probed('/healthz'), { port: 8080, targetPort: 8081 }, 'blocks'],
    ['the probed port serves pages', probed('/'), { port: 80 }, 'blocks'],
    ['the probed port may be for health only', probed('/healthz'), { port: 443, targetPort: 9443 }, 'note'],
    [
      'a variable sets the port',
      deployment('web', { env: [{ name: 'HTTP_PORT', value: '8080' }] }),
      { port: 8080, targetPort: 808 },
      'blocks',
    ],
    ['a flag sets the port', deployment('web', { args: ['--listen=:8080'] }), { name: 'http', port: 80 }, 'blocks'],
    ['an address has that number', deployment('web', { args: ['--api-addr=example.com:8080'] }), { port: 8080, targetPort: 808 }, 'note'],
    ['an argument has the targetPort', probed('/', { args: ['--tls=:9443'] }), { port: 443, targetPort: 9443 }, 'note'],
  ])
    await expectLinks(t, title, [pods, to(port)], [`${effect} UndeclaredPort ${target()}`])
  const proxied = probed('/healthz')
  proxied.spec.template.spec.containers.push({ name: 'proxy', image: 'nginx' })
  await expectLinks(t, 'a sidecar may listen on it', [proxied, to({ name: 'http', port: 80 })], [`note UndeclaredPort ${target()}`])
  const headless = service('web', { clusterIP: 'None', ports: [{ port: 80, targetPort: 'htpt' }] })
  await expectLinks(t, 'a headless Service works without its port', [deployment('web'), headless], [`note UnknownPort ${target()}`])
  await expectLinks(t, 'no declared port', [deployment('web', { ports: [] }), to({ port: 80 })], [])
})

t.test('a Service needs matching endpoints or a valid externalName, and a Local traffic policy is a note', async (t) => {
  const manual = service('web', { selector: undefined })
  const endpoints = (name?: string) => objectOf('v1', 'Endpoints', 'web', { subsets: [{ ports: [{ name, port: 1 }] }] })
  await expectLinks(t, 'given endpoints', [manual, endpoints('web')], [])
  await expectLinks(t, 'an unnamed port', [manual, endpoints()], ['blocks UnknownPort Service/web spec.ports[0].name'])
  await expectLinks(t, 'no endpoints', [manual, deployment('web')], ['note NoSelector Service/web spec'], 'could select Deployment web')
  const alias = (externalName: string) => [...web, service('alias', { type: 'ExternalName', externalName })]
  await expectLinks(t, 'an alias', alias('web.shop.svc.cluster.local'), [])
  await expectLinks(t, 'an alias of something elsewhere', alias('db.data.svc.cluster.local'), [])
  await expectLinks(t, 'a misspelled alias', alias('web.shpo.svc.cluster.local'), ['blocks UnknownHost Service/alias spec.externalName'])
  await expectLinks(t, 'a short alias', alias('web.shop'), ['note UnknownHost Service/alias spec.externalName'])
  const local = service('web', { internalTrafficPolicy: 'Local' })
  await expectLinks(t, 'Local', [deployment('web'), local], ['note NoLocalEndpoint Service/web spec.internalTrafficPolicy'])
  await expectLinks(t, 'Local on every node', [{ ...deployment('web'), kind: 'DaemonSet' }, local], [])
})

t.test("a NetworkPolicy must allow the pod's port", async (t) => {
  const allow = (...ports) => policy('allow', 'web', { ingress: [{ ports }] })
  const at = (field: string) => [`blocks Isolated NetworkPolicy/allow spec.ingress[0].ports[0].${field}`]
  for (const port of [{ port: 8080 }, { port: 'http' }, { port: 8000, endPort: 8080 }, { protocol: 'TCP' }])
    await expectLinks(t, JSON.stringify(port), [...web, ingress('web'), allow(port), policy('deny', undefined)], [])
  await expectLinks(t, "the Service's port", [...web, allow({ port: 80 })], at('port'), "a policy applies to the pod's port")
  await expectLinks(t, "the name of the Service's port", [...web, allow({ port: 'web' })], at('port'), "Service's port web")
  await expectLinks(t, 'a short range', [...web, allow({ port: 8000, endPort: 8079 })], at('port'))
  await expectLinks(t, 'another protocol', [...web, allow({ port: 8080, protocol: 'UDP' })], at('protocol'))
  await expectLinks(t, 'policies add up', [...web, allow({ port: 80 }), policy('more', 'web', { ingress: [{}] })], [])
  await expectLinks(t, 'another namespace', [...web, policy('a/deny', undefined)], [])
  await expectLinks(t, "the node's network", [deployment('web', {}, { hostNetwork: true }), service('web'), allow({ port: 80 })], [])
  const two = [deployment('web', { ports: [{ containerPort: 8080 }, { containerPort: 9090 }] }), service('web'), allow({ port: 9090 })]
  await expectLinks(t, 'a port that is closed on purpose', two, ['note Isolated NetworkPolicy/allow spec.ingress[0].ports'])
  await expectLinks(
    t,
    'a closed port that an Ingress uses',
    [ingress('web'), ...two],
    ['blocks', 'note'].map((effect) => `${effect} Isolated NetworkPolicy/allow spec.ingress[0].ports`),
  )
  await expectLinks(
    t,
    'a default deny policy, whose exceptions may be in other manifests',
    [...web, ingress('web'), policy('deny', undefined)],
    ['note Isolated NetworkPolicy/deny spec.ingress'],
  )
})

t.test('a NetworkPolicy must allow the client', async (t) => {
  const client = (name = 'api', url = 'http://web.shop') => deployment(name, { env: envOf({ WEB_URL: url }) })
  const from = (...peers) => policy('allow', 'web', { ingress: [{ from: peers }] })
  const app = (name: string) => ({ podSelector: { matchLabels: { app: name } } })
  const team = (name: string) => ({ namespaceSelector: { matchLabels: { team: name } } })
  const blocked = async (objects) =>
    (await brokenLinks([...web, ...objects])).filter(({ effect }) => effect === 'blocks').map(({ fault }) => fault?.path.join('.'))
  t.strictSame(await blocked([client(), from(app('api'))]), [])
  t.strictSame(await blocked([client(), from(app('x'), app('apx'))]), ['spec.ingress.0.from.1.podSelector'])
  t.strictSame(await blocked([from(app('apx'))]), [], 'no client is known')
  t.strictSame(await blocked([client('a/api'), from(app('api'))]), ['spec.ingress.0.from.0'], 'the same labels in another namespace')
  t.strictSame(await blocked([client('a/api'), from(team('x'))]), [], "the namespace's labels are unknown")
  t.strictSame(await blocked([client('a/api'), namespace('a', { team: 'x' }), from({ ...team('x'), ...app('api') })]), [])
  t.strictSame(await blocked([client('a/api'), namespace('a', { team: 'y' }), from(team('x'))]), [
    'spec.ingress.0.from.0.namespaceSelector',
  ])
  t.strictSame(await blocked([client(), from({ ipBlock: { cidr: '10.0.0.0/8' } })]), [], 'the pods may be in the block')
  t.strictSame(await blocked([client(), from({ ipBlock: { cidr: '203.0.113.0/24' } })]), ['spec.ingress.0.from.0.ipBlock'])
  t.strictSame(await blocked([client(), policy('deny', undefined), policy('allow', 'wev', { ingress: [{}] })]), [
    'spec.podSelector',
    'spec.podSelector',
  ])
  t.strictSame(await blocked([client(), policy('allow', 'wev', { ingress: [{}] })]), [], 'nothing isolates the pods')
  await expectLinks(
    t,
    'the ingress controller is not allowed',
    [...web, client(), ingress('web'), from(app('api'))],
    ['note Isolated NetworkPolicy/allow spec.ingress[0].from[0].podSelector'],
  )

  const routed = (cidr: string) => [...web, ingress('web'), from({ ipBlock: { cidr } })]
  const outside = ['note Isolated NetworkPolicy/allow spec.ingress[0].from[0].ipBlock']
  await expectLinks(t, 'a controller may be in a private range', routed('10.0.0.0/8'), [])
  await expectLinks(t, 'a controller is unlikely to be in a public range', routed('203.0.113.0/24'), outside)
  await expectLinks(t, "the address of a cluster's own controller", routed('172.30.0.1/32'), [], '', false)
  await expectLinks(t, "a range that excludes a cluster's own controller", routed('10.0.0.0/8'), outside, '', false)

  const dns = { ports: [{ port: 53, protocol: 'UDP' }] }
  const out = (...egress) => policy('out', 'api', { policyTypes: ['Egress'], egress })
  t.strictSame(await blocked([client(), out(dns, { to: [app('web')], ports: [{ port: 8080 }] })]), [])
  t.strictSame(await blocked([client(), out(dns, { to: [app('web')], ports: [{ port: 80 }] })]), ['spec.egress.1.ports.0.port'])
  t.strictSame(await blocked([client(), out({ to: [app('web')] }, { ports: [{ port: 53 }] })]), ['spec.egress.1.ports.0.protocol'])
  t.strictSame(
    await blocked([client(), out({ to: [app('web')] }, { ...dns, to: [{ namespaceSelector: {}, ...app('own-dns') }] })]),
    [],
    'another DNS',
  )
  await expectLinks(
    t,
    'no DNS',
    [...web, client(), out({ to: [app('web')] })],
    ['blocks NoClusterDns NetworkPolicy/out spec.egress'],
    'port 53/UDP',
  )
})

t.test('a route must attach to a Gateway, and reach its backends', async (t) => {
  const gateway = (listener = {}, name = 'public') =>
    gatewayObject('Gateway', name, { listeners: [{ name: 'http', port: 80, protocol: 'HTTP', ...listener }] })
  const route = (backend = {}, parent = {}, spec = {}, kind = 'HTTPRoute') =>
    gatewayObject(kind, 'r', {
      parentRefs: [{ name: 'public', ...parent }],
      rules: [{ backendRefs: [{ name: 'web', port: 80, ...backend }] }],
      ...spec,
    })
  const check = (title: string, objects, expected?: string, text = '') =>
    expectLinks(t, title, [...web, ...objects], expected ? [`blocks ${expected}`] : [], text)
  const backend = 'spec.rules[0].backendRefs[0]'
  await check('attached', [gateway(), route()])
  await check('a wrong backend', [gateway(), route({ name: 'wev' })], `BackendUnavailable HTTPRoute/r ${backend}.name`)
  await check('without weight', [gateway(), route({ name: 'wev', weight: 0 })])
  await check('another kind', [gateway(), route({ name: 'x', kind: 'Bucket', group: 'example.com' })])
  await check('a wrong port', [gateway(), route({ port: 8080 }, {}, {}, 'GRPCRoute')], `UnknownPort GRPCRoute/r ${backend}.port`)
  await check('no port', [gateway(), route({ port: undefined })], `UnknownPort HTTPRoute/r ${backend}`)
  await check(
    'a wrong section',
    [gateway(), route({}, { sectionName: 'https' })],
    'NotAttached HTTPRoute/r spec.parentRefs[0].sectionName',
    '"http" on port 80',
  )
  await check('a wrong protocol', [gateway({ protocol: 'TCP' }), route()], 'NotAttached Gateway/public spec.listeners[0].protocol')
  await check('a wildcard', [gateway({ hostname: '*.example.com' }), route({}, {}, { hostnames: ['a.b.example.com'] })])
  await check(
    'another host',
    [gateway({ hostname: '*.example.com' }), route({}, {}, { hostnames: ['example.com'] })],
    'NotAttached HTTPRoute/r spec.hostnames',
  )
  const shared = (namespaces?) => [
    gateway({ allowedRoutes: { namespaces } }, 'infra/public'),
    route({}, { namespace: 'infra' }),
    namespace('shop', { open: 'yes' }),
  ]
  const refused = 'NotAttached Gateway/public spec.listeners[0].allowedRoutes.namespaces'
  await check('its own namespace only', shared(), refused)
  await check('all namespaces', shared({ from: 'All' }))
  await check('a selected namespace', shared({ from: 'Selector', selector: { matchLabels: { open: 'yes' } } }))
  await check('another namespace', shared({ from: 'Selector', selector: { matchLabels: { open: 'no' } } }), refused)
  const across = [gateway(), route({ namespace: 'a' }), deployment('a/web'), service('a/web')]
  const grant = (name: string, from = 'shop') =>
    gatewayObject('ReferenceGrant', name, {
      from: [{ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', namespace: from }],
      to: [{ group: '', kind: 'Service' }],
    })
  await check('granted', [...across, grant('a/g')])
  await check("a grant in the route's namespace", [...across, grant('g')], `NotPermitted HTTPRoute/r ${backend}.namespace`)
  await check(
    'granted to another',
    [...across, grant('a/g', 'b')],
    `NotPermitted HTTPRoute/r ${backend}.namespace`,
    'spec.from lacks HTTPRoute in shop',
  )
  for (const junk of [null, 1, 'x', [null], { a: 1 }, [{ backendRefs: [null, 1, { name: {}, port: [] }] }]]) {
    const objects = [
      gatewayObject('Gateway', 'public', { listeners: junk }),
      route({}, {}, { rules: junk, hostnames: junk }),
      gatewayObject('ReferenceGrant', 'a/g', junk),
    ]
    await t.resolves(
      brokenLinks([
        ...web,
        ...objects,
        gateway({ allowedRoutes: junk, hostname: junk }, 'other'),
        route({ namespace: 'a' }, { name: 'other' }),
      ]),
      'invalid objects',
    )
  }
})

t.test('a path that an Ingress lists twice for one host is a note', async (t) => {
  const backend = { service: { name: 'web', port: { number: 80 } } }
  const rule = (host: string, ...paths: [string, string][]) => ({
    host,
    http: { paths: paths.map(([path, pathType]) => ({ path, pathType, backend })) },
  })
  const routing = (...rules) => [...web, objectOf('networking.k8s.io/v1', 'Ingress', 'in', { spec: { rules } })]
  const [prefix, exact]: [string, string][] = [
    ['/a', 'Prefix'],
    ['/a', 'Exact'],
  ]
  const repeated = ['note BrokenLink Ingress/in spec.rules[1].http.paths[0].path']
  await expectLinks(t, 'in two rules', routing(rule('a.test', prefix), rule('a.test', prefix)), repeated, 'spec.rules[0].http.paths[0]')
  await expectLinks(t, 'another host or type', routing(rule('a.test', prefix, exact), rule('b.test', prefix)), [])
})

t.test("a denial is only a note if a network plugin's own policy may allow the request", async (t) => {
  const denied = [...web, policy('only', 'web', { ingress: [{ ports: [{ port: 80 }] }] })]
  const isolated = (effect: string) => [`${effect} Isolated NetworkPolicy/only spec.ingress[0].ports[0].port`]
  await expectLinks(t, 'without a plugin policy', denied, isolated('blocks'))
  await expectLinks(
    t,
    'a plugin policy in another namespace',
    [...denied, objectOf('cilium.io/v2', 'CiliumNetworkPolicy', 'a/more', {})],
    isolated('blocks'),
  )
  for (const [apiVersion, kind] of [
    ['cilium.io/v2', 'CiliumNetworkPolicy'],
    ['projectcalico.org/v3', 'NetworkPolicy'],
    ['crd.projectcalico.org/v1', 'NetworkPolicy'],
    ['crd.projectcalico.org/v1', 'GlobalNetworkPolicy'],
  ])
    await expectLinks(t, `${apiVersion} ${kind}`, [...denied, objectOf(apiVersion, kind, 'more', {})], isolated('note'))
})

t.test('a subPath mounts one file of a ConfigMap, and not those whose names begin with it', async (t) => {
  const settings = objectOf('v1', 'ConfigMap', 'files', { data: { app: '', 'app.yaml': 'url: http://web:81' } })
  const mounting = (subPath: string) =>
    deployment(
      'api',
      { volumeMounts: [{ name: 'v', mountPath: '/x', subPath }] },
      { volumes: [{ name: 'v', configMap: { name: 'files' } }] },
    )
  await expectLinks(t, 'another file', [...web, settings, mounting('app')], [])
  await expectLinks(t, 'the file app.yaml', [...web, settings, mounting('app.yaml')], ['note UnknownPort ConfigMap/files data["app.yaml"]'])
})
