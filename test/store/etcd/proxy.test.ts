/** Tests the store proxy on threads, through the store client as the API server uses it. */
import { connect, createServer, type Socket } from 'node:net'
import t from 'tap'
import type { Context } from '../../../src/kernel/context.js'
import type { NoProtocol } from '../../../src/kernel/protocol.js'
import { createThreadHost } from '../../../src/kernel/thread/host.js'
import { createStoreClient, type StoreClient } from '../../../src/store/client.js'
import type { StoreProtocol, WatchItem } from '../../../src/store/protocol.js'
import { grpcClient } from '../../support/etcd-api.js'
import { freePorts } from '../../support/etcd-threads.js'
import { noTool, realEtcd } from '../../support/real-etcd.js'

t.setTimeout(120_000)
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const put = (key: string, value = '') => ({ type: 'put', key, value: bytes(value) }) as const
const write = (client: StoreClient, ...keys: string[]) => client.txn({ compare: [], success: keys.map((key) => put(key)), failure: [] })

/** A TCP proxy. Once `armed`, it discards incoming data and breaks the connection. */
async function brittle(port: number): Promise<{ readonly port: number; armed: boolean; received: number; close(): void }> {
  const sockets = new Set<Socket>()
  const server = createServer((socket) => {
    const there = connect(port, '127.0.0.1')
    for (const one of [socket, there]) {
      sockets.add(one)
      one.on('error', () => {})
    }
    socket.on('data', (chunk) => {
      if (way.armed) for (const one of [socket, there]) one.destroy()
      else there.write(chunk)
    })
    there.on('data', (chunk) => {
      way.received += chunk.length
      socket.write(chunk)
    })
    socket.on('close', () => there.destroy())
    there.on('close', () => socket.destroy())
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const way = {
    port: (server.address() as { port: number }).port,
    armed: false,
    received: 0,
    close() {
      for (const socket of sockets) socket.destroy()
      server.close()
    },
  }
  return way
}

t.test('an etcd behind the store protocol', { skip: noTool('etcd') }, async (t) => {
  const etcd = await realEtcd()
  const port = Number(etcd.endpoint.split(':')[1])
  const way = await brittle(port)
  const [nobody] = await freePorts(1)
  const direct = grpcClient(etcd.endpoint)
  const host = createThreadHost({
    entryOf: (entry) => new URL(`../../../actors/${entry}.js`, import.meta.url),
    seed: 'proxy',
    watchdog: {},
    heapMiBDefault: 256,
  })
  const start = async (name: string, endpoints: readonly number[], prefix = '') => {
    const config = { endpoints: endpoints.map((one) => `http://127.0.0.1:${one}`), prefix }
    const actor = host.start({ role: 'store-proxy', name, entry: 'store-proxy', config })
    await actor.ready
    return actor
  }
  const actors = await Promise.all([
    start('near', [nobody as number, port]),
    start('brittle', [way.port]),
    start('none', [nobody as number]),
    start('behind', [port], '/p'),
  ])
  let context: Context | undefined
  const guest = await host.join<NoProtocol>('tester', {
    role: 'tester',
    init(own) {
      context = own
      return {}
    },
  })
  t.teardown(async () => {
    await guest.leave()
    await Promise.all(actors.map((actor) => actor.stop(5_000)))
    await host.close()
    direct.close()
    way.close()
    await etcd.stop()
  })
  if (!context) throw new Error('Cannot test: no context')
  const self = context
  const near = createStoreClient(self, ['near'])

  const open = (params: Parameters<StoreClient['watch']>[0], client = near) => {
    const gone = new AbortController()
    const items = client.watch(params, { signal: gone.signal })[Symbol.asyncIterator]()
    return {
      async until(is: (item: WatchItem) => boolean): Promise<string[]> {
        const seen: string[] = []
        for (;;) {
          const { value, done } = await items.next()
          if (done) throw new Error('the watch has ended')
          seen.push(...value.events.map(({ type, item }) => `${type} ${item.key}@${item.modRevision}`))
          if (is(value)) return seen
        }
      },
      close: () => gone.abort(),
    }
  }

  await t.test('large ranges are read in pages', async (t) => {
    const names = Array.from({ length: 1_200 }, (_, i) => `/many/${String(i).padStart(4, '0')}`)
    for (let i = 0; i < names.length; i += 120) await write(near, ...names.slice(i, i + 120))
    const all = await near.range({ key: '/many/', end: '/many0' })
    t.same([all.items.map(({ key }) => key), all.count, all.more], [names, 1_200, false])
    const some = await near.range({ key: '/many/', end: '/many0', limit: 700 })
    t.same([some.items.length, some.count, some.more], [700, 1_200, true])
    t.match(await near.range({ key: '/many/', end: '/many0', countOnly: true }), { items: { length: 0 }, count: 1_200 })
  })

  await t.test('transactions behave as in the built-in store', async (t) => {
    const made = await near.txn({
      compare: [{ key: 'k', target: 'modRevision', is: '=', value: 0 }],
      success: [put('k', '1')],
      failure: [],
    })
    t.match(made, { succeeded: true })
    const compare = [{ key: 'k', target: 'value', is: '=', value: bytes('1') }] as const
    const done = await near.txn({
      compare,
      success: [
        { type: 'range', key: 'k' },
        { type: 'delete', key: 'k', previous: true },
      ],
      failure: [],
    })
    t.match(done, {
      succeeded: true,
      revision: made.revision + 1,
      results: [
        { type: 'range', items: [{ key: 'k', modRevision: made.revision }] },
        { type: 'delete', deleted: 1, previous: [{ key: 'k' }] },
      ],
    })
    t.match(await near.txn({ compare, success: [], failure: [{ type: 'range', key: 'k' }] }), {
      succeeded: false,
      results: [{ items: { length: 0 } }],
    })
  })

  await t.test('a watch starts at any revision and gets progress notifications', async (t) => {
    const now = open({ key: '/w/', end: '/w0' })
    const first = await near.readRevision()
    await now.until(() => true)
    await write(near, '/w/a')
    await write(near, '/other')
    const last = (await write(near, '/w/a', '/w/b')).revision
    t.same(await now.until(({ revision }) => revision >= last), [`put /w/a@${first + 1}`, `put /w/a@${last}`, `put /w/b@${last}`])
    // Start before the feed's cache, which began with the watch above.
    const old = open({ key: '/many/', end: '/w0', startRevision: 2 })
    const seen = await old.until(({ revision }) => revision >= last)
    t.equal(seen.length, 1_204)
    t.equal(new Set(seen).size, seen.length, 'no event is duplicated')
    const deleted = (await near.txn({ compare: [], success: [{ type: 'delete', key: '/w/', end: '/w0' }], failure: [] })).revision
    const both = [`delete /w/a@${deleted}`, `delete /w/b@${deleted}`]
    t.same(await old.until(({ revision }) => revision >= deleted), both, 'the watch continues with new events')
    t.same(await now.until(({ revision }) => revision >= deleted), both)
    await direct.call('etcdserverpb.KV/Put', { key: bytes('foreign'), value: bytes('1') })
    const newest = await near.readRevision()
    t.same(await now.until(({ revision }) => revision >= newest), [], "other clients' writes are reported as progress")
    now.close()
    old.close()
  })

  await t.test('compacted and future revisions are errors', async (t) => {
    const revision = await near.readRevision()
    await near.compact(revision)
    await t.rejects(near.compact(revision), { code: 'Compacted' })
    await t.rejects(near.range({ key: 'a', revision: 2 }), { code: 'Compacted' })
    await t.rejects(near.range({ key: 'a', revision: revision + 99 }), { code: 'FutureRevision' })
    await t.rejects(
      open({ key: 'a', startRevision: 2 }).until(() => false),
      { code: 'Compacted', details: { compactRevision: revision } },
    )
    const fresh = createStoreClient(self, ['behind'])
    await t.rejects(
      open({ key: 'a', startRevision: 2 }, fresh).until(() => false),
      { code: 'Compacted' },
      'also when the feed is not open yet',
    )
  })

  await t.test('leases', async (t) => {
    const ref = self.actor<StoreProtocol>('near')
    const { id } = await ref.call('leaseGrant', { id: 0, ttl: 60 })
    await near.txn({ compare: [], success: [{ ...put('leased'), lease: id }], failure: [] })
    t.match(await ref.call('leaseTimeToLive', { id, keys: true }), { grantedTtl: 60, keys: ['leased'] })
    t.match(await ref.call('leaseKeepAlive', { id }), { ttl: 60 })
    t.match(await ref.call('leases', {}), { ids: [id] })
    await ref.call('leaseRevoke', { id })
    t.match(await near.range({ key: 'leased' }), { count: 0 })
    await t.rejects(ref.call('leaseRevoke', { id }), { code: 'LeaseNotFound' })
    t.match(await ref.call('leaseTimeToLive', { id }), { ttl: -1 })
    t.match(await ref.call('leaseKeepAlive', { id }), { ttl: -1 })
  })

  await t.test('a key prefix is added and hidden', async (t) => {
    const behind = createStoreClient(self, ['behind'])
    const { revision } = await write(behind, '/a')
    t.match(await near.range({ key: '/p', end: '/q' }), { items: [{ key: '/p/a' }] })
    t.match(await behind.range({ key: '\0', end: '\0' }), { count: 1, items: [{ key: '/a' }] })
    const watch = open({ key: '/', end: '\0', startRevision: revision }, behind)
    await write(near, '/z')
    t.same(await watch.until(({ events }) => events.length > 0), [`put /a@${revision}`])
    watch.close()
  })

  await t.test('errors distinguish failed writes from unknown outcomes', async (t) => {
    const txn = { compare: [], success: [put('x')], failure: [] }
    await t.rejects(self.actor<StoreProtocol>('none').call('txn', txn), { code: 'NoLeader', message: /ECONNREFUSED/ })
    const ref = self.actor<StoreProtocol>('brittle')
    await ref.call('txn', txn)
    way.armed = true
    await t.rejects(ref.call('txn', txn), { code: 'LeaderChanged' }, 'the request was sent before the connection broke')
    await t.rejects(ref.call('txn', txn), { code: 'NoLeader' }, 'the next request finds no connection')
    await t.rejects(ref.call('range', { key: 'x' }), { code: 'NoLeader' })
    way.armed = false
    await createStoreClient(self, ['brittle']).txn(txn)
    const large = { compare: [], success: [put('large', 'x'.repeat(2 * 1024 * 1024))], failure: [] }
    await t.rejects(ref.call('txn', large), { code: 'InvalidRequest', message: /larger than max|too large/ })
  })

  await t.test('a range larger than a message is fetched from etcd once', async (t) => {
    const client = createStoreClient(context as Context, ['brittle'])
    way.armed = false
    await client.readRevision()
    for (let i = 10; i < 30; i++) await client.txn({ compare: [], success: [put(`large/${i}`, 'x'.repeat(1e6))], failure: [] })
    const before = way.received
    const { items } = await client.range({ key: 'large/', end: 'large0' })
    t.strictSame(
      items.map(({ key }) => key),
      Array.from({ length: 20 }, (_, i) => `large/${i + 10}`),
    )
    t.ok(way.received - before < 22e6, `${way.received - before} bytes`)
  })
})
