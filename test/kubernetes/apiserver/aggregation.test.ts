/** Edge cases of the aggregation layer: upgrades, redirects, multiple versions and the local APIServices. */
import { once } from 'node:events'
import type { IncomingMessage, RequestListener } from 'node:http'
import { createServer, request } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import t, { type Test } from 'tap'
import { CodedError } from '../../../src/base/errors.js'
import { createPki } from '../../../src/cluster/threads/pki/drivers/pki.js'
import type { ApiGroup } from '../../../src/kubernetes/api/discovery/documents.js'
import { type DiscoveredServer, withGroups } from '../../../src/kubernetes/apiserver/aggregation/discovery.js'
import { createExtensionFixture, until } from '../../support/extension-fixture.js'
import { createResourceHarness, type Loose } from '../../support/resource-harness.js'

const apiServices = '/apis/apiregistration.k8s.io/v1/apiservices'

t.test('built-in group-versions have APIServices from startup', async (t) => {
  const harness = await createResourceHarness()
  const { items } = await harness.must(200, 'GET', apiServices)
  const of = (name: string): Loose => items.find(({ metadata }: Loose) => metadata.name === name)
  t.match(of('v1.'), { spec: { version: 'v1', groupPriorityMinimum: 18000, versionPriority: 1 } })
  t.match(of('v2.autoscaling'), {
    metadata: { labels: { 'kube-aggregator.kubernetes.io/automanaged': 'onstart' } },
    spec: { group: 'autoscaling', version: 'v2', groupPriorityMinimum: 17500, versionPriority: 30 },
    status: { conditions: [{ type: 'Available', status: 'True', reason: 'Local', message: 'Local APIServices are always available' }] },
  })
  t.notOk(of('v1.apiregistration.k8s.io'))
})

t.test('extension groups are sorted among the local groups by priority', (t) => {
  const group = (name: string): ApiGroup => ({
    name,
    versions: [{ groupVersion: `${name}/v1`, version: 'v1' }],
    preferredVersion: { groupVersion: `${name}/v1`, version: 'v1' },
  })
  const other = (name: string, version: string, groupPriority: number, versionPriority = 1): DiscoveredServer => ({
    server: {
      name: `${version}.${name}`,
      group: name,
      version,
      groupPriority,
      versionPriority,
      available: true,
      endpoint: { url: '' },
      service: { namespace: '', name: '', port: 1 },
    },
    discovery: { version, freshness: 'Current' },
  })
  const found = withGroups(
    [group('apps'), group('batch'), group('b.example.com')],
    [
      other('first', 'v1', 19000),
      other('a.example.com', 'v1', 1000, 1),
      other('a.example.com', 'v2', 1000, 9),
      other('b.example.com', 'v7', 1000),
      other('last', 'v1', 1),
    ],
  )
  t.same(
    found.map(({ name, versions }) => `${name}: ${versions.map(({ version }) => version)}`),
    ['first: v1', 'apps: v1', 'batch: v1', 'a.example.com: v2,v1', 'b.example.com: v1,v7', 'last: v1'],
  )
  t.end()
})

t.test('a server that starts listening after the first probe soon becomes available', async (t) => {
  let listens = false
  let probes = 0
  const harness = await createResourceHarness({
    outbound: {
      async request() {
        probes++
        if (!listens) throw new CodedError('OutboundFailed', 'Cannot reach it', { details: { reason: 'connect: connection refused' } })
        return { status: 200, body: '{}' }
      },
    },
  })
  await harness.must(201, 'POST', '/api/v1/namespaces/default/services', {
    metadata: { name: 'late' },
    spec: { type: 'ExternalName', externalName: 'late.example.com' },
  })
  const service = { namespace: 'default', name: 'late' }
  await harness.must(201, 'POST', apiServices, {
    metadata: { name: 'v1.late' },
    spec: { group: 'late', version: 'v1', groupPriorityMinimum: 1, versionPriority: 1, insecureSkipTLSVerify: true, service },
  })
  const condition = async () => (await harness.must(200, 'GET', `${apiServices}/v1.late`)).status.conditions[0]
  await harness.pass(100)
  t.match(await condition(), { status: 'False', reason: 'FailedDiscoveryCheck' })
  listens = true
  await harness.pass(1_000)
  t.match(await condition(), { status: 'True' })

  listens = false
  await harness.pass(60_000)
  probes = 0
  await harness.pass(600_000)
  t.ok(probes > 0 && probes <= 25 * 5, `${probes} probes of an unavailable server in ten minutes: expected five every 30 seconds`)
  harness.stop()
})

/** Starts an API server with an extension server for the group `other`. */
async function withExtensionServer(t: Test, onRequest: RequestListener, onUpgrade: (request: IncomingMessage, socket: Duplex) => void) {
  const pki = createPki({ clusterName: 'other', dnsNames: ['other.default.svc'], ipAddresses: [] })
  const server = createServer({ key: pki.serverKey, cert: pki.serverCertificate }, onRequest).on('upgrade', onUpgrade)
  await new Promise<void>((resolve) => server.listen(0, '0.0.0.0', resolve))
  const fixture = await createExtensionFixture()
  t.teardown(async () => {
    await fixture.close()
    server.close()
    server.closeAllConnections()
  })
  await fixture.serve('other', 443, (server.address() as AddressInfo).port)
  await fixture.must(201, 'POST', apiServices, {
    metadata: { name: 'v1.other' },
    spec: {
      group: 'other',
      version: 'v1',
      groupPriorityMinimum: 1,
      versionPriority: 1,
      insecureSkipTLSVerify: true,
      service: { namespace: 'default', name: 'other' },
    },
  })
  await until(
    () => fixture.must(200, 'GET', `${apiServices}/v1.other`),
    ({ status }) => status?.conditions?.[0]?.status === 'True',
  )
  const { port, pki: own } = fixture.harness
  const identity = { ca: own.caCertificate, cert: own.adminCertificate, key: own.adminKey }
  const upgraded = (): Promise<Duplex> =>
    new Promise((resolve, reject) => {
      const headers = { connection: 'Upgrade', upgrade: 'talk/1' }
      const upgrade = request({ port, host: '127.0.0.1', path: '/apis/other/v1/stream', headers, ...identity })
      upgrade.on('upgrade', (_response, socket) => resolve(socket))
      upgrade.on('response', ({ statusCode }) => reject(new Error(`no upgrade but ${statusCode}`)))
      upgrade.on('error', reject)
      upgrade.end()
    })
  return { fixture, server, upgraded }
}

t.test('upgrades are proxied, and redirects are rejected', async (t) => {
  const { fixture, upgraded } = await withExtensionServer(
    t,
    ({ url = '' }, response) => {
      if (url.includes('/elsewhere')) return void response.writeHead(302, { location: 'https://example.com/' }).end()
      response.end('{}')
    },
    ({ headers }, socket) => {
      socket.write(`HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${headers.upgrade}\r\n\r\n`)
      socket.on('data', (data: Buffer) => socket.write(`${headers['x-remote-user']} says ${data}`))
    },
  )
  t.match(await fixture.ask('GET', '/apis/other/v1/elsewhere'), {
    status: 502,
    text: 'the backend attempted to redirect this request, which is not permitted',
  })
  const socket = await upgraded()
  socket.write('hello')
  const [echo] = await once(socket, 'data')
  socket.destroy()
  t.equal(String(echo), 'kubernetes-admin says hello')
})

t.test('a connection reset or a malformed response from the server affects only that request', async (t) => {
  const connections: Socket[] = []
  const { fixture, server, upgraded } = await withExtensionServer(
    t,
    ({ url = '', socket }, response) => {
      if (url.includes('/odd')) return void socket.end('HTTP/1.1 099 Odd\r\nContent-Length: 0\r\n\r\n')
      response.end('{}')
    },
    (_request, socket) => {
      socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: talk/1\r\n\r\n')
      // A reset, unlike a normal close, raises an error on the peer's socket.
      socket.once('data', () => {
        for (const one of connections) one.resetAndDestroy()
      })
    },
  )
  server.on('connection', (socket) => connections.push(socket as Socket))
  server.closeAllConnections()
  const socket = await upgraded()
  const closed = once(socket, 'close')
  socket.on('error', () => {})
  socket.write('hello')
  await closed
  t.match(await fixture.ask('GET', '/apis/other/v1/odd'), {
    status: 503,
    text: 'error trying to reach service: malformed HTTP status code "099"',
  })
  t.match(await fixture.ask('GET', '/apis/other/v1/even'), { status: 200 })
})
