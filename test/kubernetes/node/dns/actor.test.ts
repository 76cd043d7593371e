/** Tests the cluster DNS over real UDP and TCP, with Node's resolver and with hand-built packets. */
import { createSocket } from 'node:dgram'
import { Resolver } from 'node:dns/promises'
import { connect } from 'node:net'
import { buffer } from 'node:stream/consumers'
import packet from 'dns-packet'
import t, { type Test } from 'tap'
import { dnsActor } from '../../../../src/kubernetes/node/dns/actor.js'
import { createNameSockets } from '../../../../src/kubernetes/node/dns/drivers/sockets.js'
import type { DnsResponse } from '../../../../src/kubernetes/node/dns/message.js'
import type { ApiFixture } from '../../../support/api-fixture.js'
import { noLoopbackRange } from '../../../support/platform.js'
import type { Loose } from '../../../support/resource-harness.js'
import { realApi, realContext, until } from '../support/kubelet-harness.js'

const port = 10_053
const local = 'svc.cluster.local'
const service = (name: string, spec: Loose): Loose => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace: 'default' },
  spec,
})
const headless = (name: string, count: number): Loose => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { name: `${name}-1`, namespace: 'default', labels: { 'kubernetes.io/service-name': name } },
  addressType: 'IPv4',
  endpoints: Array.from({ length: count }, (_, i) => ({ addresses: [`10.9.0.${i}`] })),
  ports: [],
})

/** Starts the actor at `ip`, on an API that has the Service default/web. */
async function start(t: Test, ip: string, upstream: string[] = []): Promise<{ api: ApiFixture; resolver: Resolver }> {
  const { context, stop, crashed } = realContext('dns', `dns-${ip}`)
  const api = realApi(t, { settings: { serviceCidrs: ['10.3.0.0/24'] } })
  const ports = [{ name: 'http', port: 80, protocol: 'TCP' }]
  await api.put('services', service('web', { clusterIP: '10.3.0.11', clusterIPs: ['10.3.0.11'], ports }))
  const servers = upstream.map((one) => ({ ip: one, port }))
  const instance = await dnsActor.init(
    context,
    { ip, port, domain: 'cluster.local' },
    { sockets: () => createNameSockets(servers), transport: () => api.transport },
  )
  t.teardown(async () => {
    stop()
    await instance.terminate?.()
    if (crashed()) throw crashed()
  })
  await until('it listens', () => (instance.inspect?.() as { listening: boolean } | undefined)?.listening)
  const resolver = new Resolver({ timeout: 2_000, tries: 3 })
  resolver.setServers([`${ip}:${port}`])
  return { api, resolver }
}

/**
 * Sends a UDP message followed by a valid query. Returns the response to the message, or 'silence' if the valid query is answered first.
 */
function exchange(ip: string, message: Uint8Array): Promise<Buffer | 'silence'> {
  const good = packet.encode({ type: 'query', id: 65_000, questions: [{ type: 'TXT', name: 'dns-version.cluster.local' }] })
  return new Promise((resolve) => {
    const socket = createSocket('udp4')
    socket.on('message', (response) => {
      socket.close()
      resolve(response.readUInt16BE(0) === 65_000 ? 'silence' : response)
    })
    socket.send(message, port, ip, () => void socket.send(good, port, ip))
  })
}

const query = (name: string, more: Partial<packet.Packet> = {}): Buffer =>
  packet.encode({ type: 'query', id: 7, flags: packet.RECURSION_DESIRED, questions: [{ type: 'A', name }], ...more })
const option = (udpPayloadSize: number): packet.Answer =>
  ({ type: 'OPT', name: '.', udpPayloadSize, extendedRcode: 0, ednsVersion: 0, flags: 0, flag_do: false, options: [] }) as packet.Answer

const skip = await noLoopbackRange()

t.test('responses follow the current Services', { skip }, async (t) => {
  const { api, resolver } = await start(t, '127.244.9.53')
  t.same(await resolver.resolve4(`web.default.${local}`), ['10.3.0.11'])
  t.match(await resolver.resolveSrv(`_http._tcp.web.default.${local}`), [{ name: `web.default.${local}`, port: 80 }])
  t.same(await resolver.reverse('10.3.0.11'), [`web.default.${local}`])
  await t.rejects(resolver.resolve4(`new.default.${local}`), { code: 'ENOTFOUND' })
  await t.rejects(resolver.resolve6(`web.default.${local}`), { code: 'ENODATA' })
  await api.put('services', service('new', { clusterIP: '10.3.0.2', clusterIPs: ['10.3.0.2'], ports: [{ port: 80 }] }))
  t.same(await until('the new one', () => resolver.resolve4(`new.default.${local}`).catch(() => undefined)), ['10.3.0.2'])
  await api.remove('services', 'default/new')
  t.ok(
    await until('it is gone', () =>
      resolver.resolve4(`new.default.${local}`).then(
        () => false,
        () => true,
      ),
    ),
  )
})

t.test('a TCP client that half-closes after its query gets a late response', { skip }, async (t) => {
  const [ip, sockets] = ['127.244.9.70', createNameSockets([])]
  t.teardown(() => sockets.close())
  await sockets.serve({ ip, port }, ({ bytes }) => new Promise((resolve) => setTimeout(resolve, 50, bytes)))
  const query = packet.streamEncode({ type: 'query', id: 7, questions: [{ type: 'A', name: 'example.test' }] })
  t.same(await buffer(connect(port, ip).end(query)), query)
})

t.test('large responses are truncated over UDP and complete over TCP', { skip }, async (t) => {
  const ip = '127.244.9.54'
  const { api, resolver } = await start(t, ip)
  await api.put('services', service('many', { clusterIP: 'None', clusterIPs: ['None'] }))
  await api.put('endpointslices.discovery.k8s.io', headless('many', 256))
  const name = `many.default.${local}`
  t.equal((await until('all', () => resolver.resolve4(name).catch(() => undefined))).length, 256)
  for (const [bytes, additionals] of [
    [512, []],
    [512, [option(100)]],
    [1_232, [option(1_232)]],
  ] as const) {
    const response = (await exchange(ip, query(name, { additionals: [...additionals] }))) as Buffer
    const { flag_tc, answers = [] } = packet.decode(response)
    t.ok(flag_tc && response.length <= bytes && response.length > bytes - 100, `${response.length} of ${bytes} bytes`)
    t.ok(answers.length > bytes / 20, 'names are compressed')
  }
  const whole = (await exchange(ip, query(name, { additionals: [option(65_000)] }))) as Buffer
  t.ok(whole.length <= 4_096, 'UDP responses are capped, whatever size the client advertises')
  const both = await new Promise<number[]>((resolve) => {
    const socket = connect({ host: ip, port })
    const chunks: Buffer[] = []
    const framed = packet.streamEncode({ type: 'query', id: 8, questions: [{ type: 'A', name }] })
    // Two queries on one connection, split inside the second length prefix.
    const stream = Buffer.concat([framed, framed])
    socket.write(stream.subarray(0, framed.length + 1), () => socket.write(stream.subarray(framed.length + 1)))
    socket.on('data', (chunk) => {
      const got = Buffer.concat([...chunks, chunk])
      chunks.splice(0, chunks.length, got)
      const length = 2 + got.readUInt16BE(0)
      if (got.length < 2 * length) return
      socket.destroy()
      resolve([got, got.subarray(length)].map((one) => packet.streamDecode(one).answers?.length ?? 0))
    })
  })
  t.same(both, [256, 256])
})

t.test('invalid queries get an error code or are ignored', { skip }, async (t) => {
  const ip = '127.244.9.55'
  await start(t, ip)
  const name = `web.default.${local}`
  const codeOf = async (message: Uint8Array) => {
    const response = await exchange(ip, message)
    return response === 'silence' ? response : response.readUInt16BE(2) & 0xf
  }
  t.equal(await codeOf(query(name)), 0)
  t.equal(await codeOf(query(name).subarray(0, 20)), 1, 'FORMERR for a truncated question')
  t.equal(await codeOf(query(name, { questions: [1, 2].map(() => ({ type: 'A' as const, name })) })), 1, 'FORMERR for two questions')
  t.equal(await codeOf(query(name, { flags: 2 << 11 })), 4, 'NOTIMP for another opcode')
  t.equal(await codeOf(query(name, { questions: [{ type: 'A', name, class: 'CH' }] })), 5, 'REFUSED for another class')
  t.equal(await codeOf(Buffer.alloc(5)), 'silence')
  t.equal(await codeOf(query(name, { type: 'response' })), 'silence', 'a response gets no reply')
})

t.test('other names are forwarded to the host resolvers', { skip }, async (t) => {
  const outside = createNameSockets([])
  t.teardown(() => outside.close())
  const records: DnsResponse['answers'] = [{ name: 'www.example.com', ttl: 60, data: { type: 'A', address: '192.0.2.53' } }]
  await outside.serve({ ip: '127.244.9.57', port }, async ({ question }) => ({
    code: question.name === 'www.example.com' ? 'NOERROR' : 'NXDOMAIN',
    authoritative: false,
    answers: question.name === 'www.example.com' && question.type === 'A' ? records : [],
    authorities: [],
    additionals: [],
  }))
  // The first resolver is unreachable.
  const { api, resolver } = await start(t, '127.244.9.56', ['127.244.9.58', '127.244.9.57'])
  t.same(await resolver.resolve4('www.example.com'), ['192.0.2.53'])
  await t.rejects(resolver.resolve4('nowhere.example.com'), { code: 'ENOTFOUND' })
  await api.put('services', service('alias', { type: 'ExternalName', externalName: 'www.example.com' }))
  await api.put('services', service('twice', { type: 'ExternalName', externalName: `alias.default.${local}` }))
  await api.put('services', service('inner', { type: 'ExternalName', externalName: `web.default.${local}` }))
  await api.put('services', service('circle', { type: 'ExternalName', externalName: `circle.default.${local}` }))
  await until('the last is known', () => resolver.resolveCname(`circle.default.${local}`).catch(() => undefined))
  t.same(await resolver.resolveCname(`alias.default.${local}`), ['www.example.com'])
  for (const name of ['alias', 'twice']) t.same(await resolver.resolve4(`${name}.default.${local}`), ['192.0.2.53'], name)
  t.same(await resolver.resolve4(`inner.default.${local}`), ['10.3.0.11'])
  await t.rejects(resolver.resolve4(`circle.default.${local}`), { code: 'ENODATA' })
})

t.test('a restarted actor binds the address as soon as it is free', { skip }, async (t) => {
  const ip = '127.244.9.61'
  const predecessor = createNameSockets([])
  await predecessor.serve({ ip, port }, async () => ({
    code: 'REFUSED',
    authoritative: false,
    answers: [],
    authorities: [],
    additionals: [],
  }))
  const starting = start(t, ip)
  const early = (await exchange(ip, query('x'))) as Buffer
  t.equal(early.readUInt16BE(2) & 0xf, 5, 'the previous server still responds')
  await predecessor.close()
  t.same(await (await starting).resolver.resolve4(`web.default.${local}`), ['10.3.0.11'])
})

t.test('other names fail without host resolvers', { skip }, async (t) => {
  const { resolver } = await start(t, '127.244.9.59')
  await t.rejects(resolver.resolve4('www.example.com'), { code: 'ESERVFAIL' })
})
