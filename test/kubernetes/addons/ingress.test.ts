/** Routing, TLS and bad input. The backends are servers in this process, behind ExternalName Services. */
import { once } from 'node:events'
import http from 'node:http'
import https from 'node:https'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { WebSocket, WebSocketServer } from 'ws'
import { selfSignedKeyPair } from '../../../src/base/pki/drivers/self-signed.js'
import { startCluster, until } from '../../support/cluster.js'
import { eventOf } from '../../support/events.js'
import { addressOf, ingress, object, rule, send } from '../../support/ingress.js'
import { keyPairsOfEachType } from '../../support/key-types.js'

t.setTimeout(300_000)
const servers = {}
let drops = 0
async function serve(name, server = http.createServer()) {
  server.on('request', async (request, response) => {
    if (request.url === '/drop' && drops++ % 2 === 0) return request.socket.destroy()
    if (request.url === '/events') return response.flushHeaders()
    response.setHeader('seen', JSON.stringify(request.headers)).end(`${name} ${request.url}${await text(request)}`)
  })
  new WebSocketServer({ server }).on('connection', (socket) => socket.on('message', (data) => socket.send(`${name} ${data}`)))
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  servers[name] = server
  return object('v1', 'Service', name, {
    spec: { type: 'ExternalName', externalName: '127.0.0.1', ports: [{ name: 'web', port: server.address().port }] },
  })
}
const backend = (name) => ({ service: { name, port: { name: 'web' } } })
const path = (path, name, pathType = 'Prefix') => ({ path, pathType, backend: backend(name) })
const nginx = (values) => Object.fromEntries(Object.entries(values).map(([name, value]) => [`nginx.ingress.kubernetes.io/${name}`, value]))
const secret = (name, { certificate, key }) => object('v1', 'Secret', name, { stringData: { 'tls.crt': certificate, 'tls.key': key } })

const own = selfSignedKeyPair('backend')
const manifests = await Promise.all([
  ...['a', 'b', 'c', 'squatter'].map((name) => serve(name)),
  serve('secure', https.createServer({ ...own, cert: own.certificate })),
])
const httpsPort = servers.squatter.address().port
const cluster = await startCluster(t, {
  runtime: 'process',
  nodes: 1,
  replicas: 1,
  manifests,
  addons: 'ingress',
  addonOptions: { ingress: { httpPort: 0, httpsPort } },
})
async function create(...ingresses) {
  await cluster.apply(ingresses)
  return (await Promise.all(ingresses.map((one) => addressOf(cluster, one))))[0]
}
const { ports } = await create(
  ingress('base', {
    rules: [
      rule('app.test', path('/', 'a'), path('/api/', 'b'), path('/api', 'c', 'Exact'), path('/gce/*', 'c', 'ImplementationSpecific')),
      rule('*.wild.test', path('/', 'b')),
      rule('one.wild.test', path('/', 'c')),
      rule(undefined, path('/any', 'c')),
    ],
  }),
)
const get = (url, options?) => send(url.startsWith('https') ? httpsPort : ports[0].port, url, options)
async function expect(t, cases) {
  for (const [url, wanted] of Object.entries(cases))
    t.equal((await get(`http://${url}`))[typeof wanted === 'number' ? 'status' : 'body'], wanted, url)
}

t.test('a port in use is reported, leaves the other working, and is taken once free', async (t) => {
  t.match(await eventOf(cluster, 'base', 'PortUnavailable'), `127.0.0.1:${httpsPort}: the port is in use`)
  t.ok(ports[1].error)
  await expect(t, { 'app.test/': 'a /' })
  servers.squatter.close()
  await cluster.waitFor('ingress/base', ({ status }) => !status.loadBalancer.ingress[0].ports[1].error)
})

t.test('hosts, path types and default backends', async (t) => {
  await create(ingress('fallback', { defaultBackend: backend('b'), rules: [rule('fallback.test', path('/a', 'a'))] }))
  await expect(t, {
    'APP.test.:99/x?q=1': 'a /x?q=1',
    'app.test/api': 'c /api',
    'app.test/api/': 'b /api/',
    'app.test/api/v1%2Fx': 'b /api/v1%2Fx',
    'app.test/apix': 'a /apix',
    'app.test/API': 'a /API',
    'app.test/api/%2e%2e/x': 'a /x',
    'app.test/gce/x': 'c /gce/x',
    'x.wild.test/': 'b /',
    'one.wild.test/': 'c /',
    'x.y.wild.test/': 404,
    'wild.test/': 404,
    'other.test/any': 'c /any',
    'fallback.test/a': 'a /a',
    'fallback.test/z': 'b /z',
    'bad host/': 400,
  })
})

t.test('headers, bodies, streams and retries', async (t) => {
  const headers = { 'x-forwarded-for': '192.0.2.1', connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': '' }
  const body = 'x'.repeat(2 ** 20)
  const response = await get('https://app.test/', { method: 'POST', headers, body })
  t.equal(response.body.length, body.length + 3)
  const seen = JSON.parse(response.headers.seen)
  t.has(seen, { host: 'app.test', 'x-forwarded-for': '127.0.0.1', 'x-forwarded-proto': 'https' })
  t.notMatch(Object.keys(seen).join(), /upgrade|http2/)
  await expect(t, { 'app.test/drop': 'a /drop' })
  t.same([(await get('http://app.test/drop', { method: 'POST' })).status, drops], [502, 3], 'a POST is not sent twice')
  const arrived = once(servers.a, 'request')
  const [stream] = await once(http.get(`http://127.0.0.1:${ports[0].port}/events`, { headers: { host: 'app.test' } }), 'response')
  stream.destroy()
  await once((await arrived)[1], 'close')
  const next = once(servers.a, 'request')
  const [cut] = await once(http.get(`http://127.0.0.1:${ports[0].port}/events`, { headers: { host: 'app.test' } }), 'response')
  const [{ socket }] = await next
  socket.destroy()
  await t.rejects(text(cut), { code: 'ECONNRESET' }, 'a response that the backend cut off does not look complete')
})

t.test('TLS by SNI, with missing, broken and renewed Secrets', async (t) => {
  await cluster.apply([
    secret('one', selfSignedKeyPair('one')),
    secret('wild', selfSignedKeyPair('wild')),
    secret('broken', { ...own, key: selfSignedKeyPair('x').key }),
  ])
  const hosts = { one: 'one.wild.test', wild: '*.wild.test', late: 'app.test', broken: 'broken.test' }
  const tls = Object.entries(hosts).map(([secretName, host]) => ({ secretName, hosts: [host] }))
  await create(ingress('tls', { tls, rules: [rule('broken.test', path('/', 'a'))] }))
  t.match(await eventOf(cluster, 'tls', 'InvalidTLSSecret', /late/), 'does not exist')
  t.match(await eventOf(cluster, 'tls', 'InvalidTLSSecret', /match/), '"broken"')
  const subjectOf = async (host) => (await get(`https://${host}/`)).subject
  t.same(await Promise.all(['one.wild.test', 'x.wild.test', 'app.test'].map(subjectOf)), ['one', 'wild', 'ingress.troupe.invalid'])
  for (const name of ['issued', 'renewed']) {
    await cluster.apply(secret('late', selfSignedKeyPair(name)))
    await until(name, async () => (await subjectOf('app.test')) === name)
  }
})

t.test('a certificate is served whatever the type of its key', async (t) => {
  for (const { name, ...keyPair } of keyPairsOfEachType('key')) {
    await cluster.apply(secret(name, keyPair))
    await create(ingress(name, { tls: [{ secretName: name }], rules: [rule(`${name}.test`, path('/', 'a'))] }))
    for (const maxVersion of ['TLSv1.2', 'TLSv1.3'])
      await until(`${name} on ${maxVersion}`, async () => (await get(`https://${name}.test/`, { maxVersion })).subject === name)
  }
  t.equal((await get('https://127.0.0.1/')).subject, 'ingress.troupe.invalid', 'without SNI')
})

t.test('ingress-nginx annotations', async (t) => {
  const annotated = (name, values, route = path('/', 'a')) => ingress(name, { rules: [rule(name, route)] }, nginx(values))
  await create(
    annotated('rewrite', { 'rewrite-target': '/$2', 'enable-cors': 'true' }, path('/app(/|$)(.*)', 'a', 'ImplementationSpecific')),
    annotated('root', { 'rewrite-target': '/', 'ssl-redirect': 'true', 'allowlist-source-range': '10.0.0.0/8, 127.0.0.1' }),
    annotated('secure', { 'force-ssl-redirect': 'true', 'backend-protocol': 'HTTPS' }, path('/', 'secure')),
    annotated('private', { 'whitelist-source-range': '10.0.0.0/8' }),
  )
  await expect(t, { 'rewrite/App/x?q': 'a /x?q', 'rewrite/app': 'a /', 'rewrite/apple': 404, 'root/x': 'a /x', 'private/': 403 })
  t.has(await get('http://secure/x?q'), { status: 308, headers: { location: `https://secure:${httpsPort}/x?q` } })
  t.equal((await get('https://secure/x')).body, 'secure /x')
  t.match(await eventOf(cluster, 'rewrite', 'UnsupportedAnnotation'), /: nginx.ingress.kubernetes.io\/enable-cors$/)
})

t.test('access control that cannot be enforced closes its paths, although a wider rule matches them', async (t) => {
  const closed = {
    basic: nginx({ 'auth-type': 'basic', 'auth-secret': 'users' }),
    mtls: nginx({ 'auth-tls-secret': 'default/ca' }),
    denylist: nginx({ 'denylist-source-range': '127.0.0.1' }),
    snippet: nginx({ 'configuration-snippet': 'deny all;' }),
    typo: nginx({ 'allowlist-source-range': '10.0.0.0/88' }),
    mistake: nginx({ 'allowlist-source-range': '10.0.0.0/8', 'ssl-redirect': 'yes' }),
    traefik: { 'traefik.ingress.kubernetes.io/router.middlewares': 'default-login@kubernetescrd' },
    alb: { 'alb.ingress.kubernetes.io/inbound-cidrs': '10.0.0.0/8' },
  }
  const at = (name, annotations) => ingress(name, { rules: [rule('app.test', path(`/${name}`, 'b'))] }, annotations)
  await cluster.apply(Object.entries(closed).map((entry) => at(...entry)))
  await create(
    at('office', nginx({ 'allowlist-source-range': '10.0.0.0/8' })),
    at('open', nginx({ 'enable-global-auth': 'false', 'auth-url': '', 'configuration-snippet': 'add_header X-Frame-Options deny;' })),
  )
  await expect(t, Object.fromEntries(Object.keys(closed).map((name) => [`app.test/${name}/x`, 503])))
  await expect(t, { 'app.test/%62asic': 503, 'app.test//office': 403, 'app.test/office%2Fx': 403, 'app.test/x%2F..%2Foffice': 403 })
  await expect(t, { 'app.test/open/%zz': 'b /open/%zz', 'app.test/': 'a /' })
  t.match(await eventOf(cluster, 'basic', 'AccessControlNotEnforced'), /auth-secret, .*auth-type/)
  await cluster.client.patch('ingress/basic', { metadata: { annotations: null } })
  await addressOf(cluster, 'ingress/basic')
  await expect(t, { 'app.test/basic': 'b /basic' })
})

t.test('WebSocket', async (t) => {
  const open = (url, host) => new WebSocket(url, { headers: { host }, rejectUnauthorized: false })
  const plain = `ws://127.0.0.1:${ports[0].port}`
  for (const [url, host, wanted] of [
    [plain, 'app.test', 'a hi'],
    [`wss://127.0.0.1:${httpsPort}`, 'secure', 'secure hi'],
  ]) {
    const socket = open(url, host).once('open', () => socket.send('hi'))
    t.equal(String(await once(socket, 'message').then(([data]) => data)), wanted)
    socket.close(4000)
    t.equal((await once(socket, 'close'))[0], 4000)
  }
  await t.rejects(once(open(plain, 'unknown'), 'open'), /404/)
})

t.test('an invalid Ingress gets events and leaves the rest working', async (t) => {
  const bucket = { ...path('/bucket', 'a'), backend: { resource: { kind: 'Bucket', name: 'files' } } }
  await cluster.apply([
    ingress('grpc', { defaultBackend: backend('a') }, nginx({ 'backend-protocol': 'GRPC' })),
    ingress('lost', { ingressClassName: 'nginx', defaultBackend: backend('a') }),
  ])
  await create(
    ingress(
      'mixed',
      { rules: [rule('mixed', path('/(', 'a', 'ImplementationSpecific'), bucket, path('/gone', 'gone'), path('/ok', 'b'))] },
      nginx({ 'use-regex': 'true' }),
    ),
    ingress('twin', { rules: [rule('app.test', path('/', 'b'))] }),
  )
  for (const event of [
    ['grpc', 'InvalidIngress', /must be HTTP or HTTPS/],
    ['lost', 'IngressClassNotFound', /"nginx"/],
    ['mixed', 'InvalidIngress', /regular expression/],
    ['mixed', 'InvalidIngress', /Bucket/],
    ['mixed', 'BackendNotFound', /default\/gone/],
    ['twin', 'RuleConflict', /default\/base/],
  ])
    await t.resolves(eventOf(cluster, ...event), event.join(' '))
  await expect(t, { 'mixed/ok': 'b /ok', 'mixed/gone': 503, 'app.test/': 'a /', 'unknown/': 404 })
})

t.test('the ports survive a kill', async (t) => {
  await cluster.kill('ingress-addon')
  await until('it listens again', () => get('http://app.test/').catch(() => false))
  await expect(t, { 'app.test/': 'a /' })
})

t.test("it gives way to the user's default class, and frees its ports with the last Ingress", async (t) => {
  const annotation = 'ingressclass.kubernetes.io/is-default-class'
  const theirs = object(
    'networking.k8s.io/v1',
    'IngressClass',
    'zebra',
    { spec: { controller: 'example.com/own' } },
    { annotations: { [annotation]: 'true' } },
  )
  await cluster.apply(theirs)
  await cluster.waitFor('ingressclass/troupe', ({ metadata }) => metadata.annotations[annotation] === 'false')
  t.equal((await cluster.client.create(ingress('new', { defaultBackend: backend('a') }))).spec.ingressClassName, 'zebra')
  const handOver = (ref) => cluster.client.patch(ref, { spec: { ingressClassName: 'zebra' } })
  const withoutAddress = (ref) => cluster.waitFor(ref, ({ status }) => !status.loadBalancer.ingress)
  for (const one of await cluster.client.list('ingresses')) if (one.metadata.name !== 'base') await handOver(one)
  await withoutAddress('ingress/twin')
  await expect(t, { 'app.test/': 'a /' })
  await handOver('ingress/base')
  await withoutAddress('ingress/base')
  await t.rejects(get('http://app.test/'), { code: 'ECONNREFUSED' })
  await cluster.delete(theirs)
  await cluster.waitFor('ingressclass/troupe', ({ metadata }) => metadata.annotations[annotation] === 'true')
})
