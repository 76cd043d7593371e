/** Sends the same seeded random requests to Troupe's store and to a real etcd, and compares every response and error. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { createRandom, type Random } from '../../../src/base/random.js'
import type { Sent } from '../../../src/store/etcd/codec.js'
import type {
  Compare,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../../../src/store/etcd/generated/messages.js'
import { type EtcdClient, grpcClient, type Refusal } from '../../support/etcd-api.js'
import { etcdThreads } from '../../support/etcd-threads.js'
import { noTool, realEtcd } from '../../support/real-etcd.js'

t.setTimeout(300_000)
const seed = process.env['TROUPE_SEED'] ?? '1'
const steps = Number(process.env['TROUPE_STEPS'] ?? 800)

// Few keys, so that requests collide. Some are not valid UTF-8.
const keys = [[0x61], [0x61, 0x62], [0x61, 0xff], [0x62], [0x62, 0x00], [0xc3, 0xa9], [0xff], [0x7a]].map((key) => Uint8Array.from(key))
const values = ['', 'x', 'yy', 'zzz'].map((value) => new TextEncoder().encode(value))
const none = new Uint8Array()

const key = (random: Random): Uint8Array => random.pick(keys)
const end = (random: Random): Uint8Array => (random.chance(0.4) ? none : random.chance(0.2) ? Uint8Array.of(0) : key(random))
const lease = (random: Random): number => (random.chance(0.7) ? 0 : random.below(4))
/** Picks a revision near the current one. */
const about = (random: Random, revision: number): number => Math.max(0, revision - random.below(12) + random.below(3))

function drawRange(random: Random, revision: number): Sent<RangeRequest> {
  const some = { key: key(random), range_end: end(random), revision: random.chance(0.6) ? 0 : about(random, revision) }
  const how = random.below(5)
  if (how === 0) return { ...some, limit: random.below(4) }
  if (how === 1) return { ...some, count_only: true }
  if (how === 2) return { ...some, keys_only: true, sort_order: random.below(3), sort_target: 0, limit: random.below(3) }
  // Ties have no defined order, so these results are compared as sets.
  if (how === 3) return { ...some, sort_order: random.below(3), sort_target: random.below(5) }
  return {
    ...some,
    min_mod_revision: random.chance(0.5) ? 0 : about(random, revision),
    max_mod_revision: random.chance(0.5) ? 0 : about(random, revision),
    min_create_revision: random.chance(0.7) ? 0 : about(random, revision),
    max_create_revision: random.chance(0.7) ? 0 : about(random, revision),
    limit: random.below(3),
  }
}

function drawPut(random: Random): Sent<PutRequest> {
  const put = { key: key(random), value: random.pick(values), lease: lease(random), prev_kv: random.chance(0.5) }
  return random.chance(0.1)
    ? { ...put, ignore_value: true, value: random.chance(0.8) ? none : put.value }
    : random.chance(0.1)
      ? { ...put, ignore_lease: true }
      : put
}

const drawDelete = (random: Random): Sent<DeleteRangeRequest> => ({ key: key(random), range_end: end(random), prev_kv: random.chance(0.5) })

function drawCompare(random: Random, revision: number): Sent<Compare> {
  const common = { key: key(random), range_end: random.chance(0.8) ? none : end(random), result: random.below(4) }
  const target = random.below(5)
  if (target === 0) return { ...common, target, version: random.below(4) }
  if (target === 1) return { ...common, target, create_revision: random.chance(0.3) ? 0 : about(random, revision) }
  if (target === 2) return { ...common, target, mod_revision: random.chance(0.3) ? 0 : about(random, revision) }
  return target === 3 ? { ...common, target, value: random.pick(values) } : { ...common, target, lease: random.below(3) }
}

function drawOperation(random: Random, revision: number, depth: number): Sent<RequestOp> {
  const what = random.below(depth > 0 ? 8 : 7)
  if (what < 3) return { request_put: drawPut(random) }
  if (what < 5) return { request_range: drawRange(random, revision) }
  // Avoid open-ended deletions: etcd does not detect a put inside one, and accepts what it otherwise rejects (docs/reference/etcd.md).
  const deletion = drawDelete(random)
  if (what < 7)
    return { request_delete_range: { ...deletion, range_end: deletion.range_end?.[0] === 0 ? none : (deletion.range_end ?? none) } }
  return { request_txn: drawTxn(random, revision, depth - 1) }
}

function drawTxn(random: Random, revision: number, depth = 2): Sent<TxnRequest> {
  const some = <T>(max: number, draw: () => T): T[] => Array.from({ length: random.below(max + 1) }, draw)
  return {
    compare: some(2, () => drawCompare(random, revision)),
    success: some(4, () => drawOperation(random, revision, depth)),
    failure: some(2, () => drawOperation(random, revision, depth)),
  }
}

type Ask = (client: EtcdClient) => Promise<unknown>

/** Draws one request, with a printable form of it. */
function draw(random: Random, revision: number): { readonly ask: Ask; readonly request: unknown } {
  const what = random.below(20)
  if (what < 5) {
    const put = drawPut(random)
    // Avoid a standalone put with two possible errors, because etcd reports them in a different order.
    const request = put.ignore_value ? { ...put, lease: 0 } : put
    return { request, ask: (client) => client.call('etcdserverpb.KV/Put', request) }
  }
  if (what < 9) {
    const request = drawRange(random, revision)
    return { request, ask: (client) => client.call('etcdserverpb.KV/Range', request) }
  }
  if (what < 10) {
    const request = drawDelete(random)
    return { request, ask: (client) => client.call('etcdserverpb.KV/DeleteRange', request) }
  }
  if (what < 16) {
    const request = drawTxn(random, revision)
    return { request, ask: (client) => client.call('etcdserverpb.KV/Txn', request) }
  }
  if (what < 17) {
    const request = { revision: random.chance(0.9) ? Math.max(1, revision - 5 - random.below(20)) : 1 + about(random, revision) }
    return { request, ask: (client) => client.call('etcdserverpb.KV/Compact', request) }
  }
  const request = { ID: 1 + random.below(3) }
  if (what < 18) return { request, ask: (client) => client.call('etcdserverpb.Lease/LeaseGrant', { ...request, TTL: 5000 }) }
  if (what < 19) return { request, ask: (client) => client.call('etcdserverpb.Lease/LeaseRevoke', request) }
  return {
    request,
    ask: (client) =>
      client
        .call('etcdserverpb.Lease/LeaseTimeToLive', { ...request, keys: true })
        .then(({ keys: all, ...rest }) => ({ ...rest, TTL: 0, keys: all.map(String).sort() })),
  }
}

/** Normalizes a response: drops the server's identity, and sorts key-value lists because ties have no defined order. */
function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('hex')
  if (Array.isArray(value)) return value.map(plain)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value)
      .filter(([name]) => !['cluster_id', 'member_id', 'raft_term'].includes(name))
      .map(([name, one]) => [
        name,
        name === 'kvs' && Array.isArray(one) ? one.map((item) => JSON.stringify(plain(item))).sort() : plain(one),
      ]),
  )
}

const outcome = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    (response) => JSON.stringify(plain(response)),
    ({ code, details }: Refusal) => `${code} ${details}`,
  )

t.test("every response matches etcd's", { skip: noTool('etcd') }, async (t) => {
  t.comment(`TROUPE_SEED=${seed}`)
  const directory = await mkdtemp(join(tmpdir(), 'troupe-differential-'))
  const [store, etcd] = await Promise.all([etcdThreads(directory), realEtcd()])
  const [ours, theirs] = [grpcClient(store.endpoints[1] as string), grpcClient(etcd.endpoint)]
  const random = createRandom(seed)
  let revision = 1
  let differences = 0
  const kinds = new Map<string, number>()
  // Watch all keys on both servers.
  const watched = [ours, theirs].map((client) => {
    const stream = client.stream('etcdserverpb.Watch/Watch', {
      create_request: { key: Uint8Array.of(0), range_end: Uint8Array.of(0), prev_kv: true },
    })
    return { stream, opened: stream.next(), events: [] as string[] }
  })
  try {
    await Promise.all(watched.map(({ opened }) => opened))
    for (let i = 0; i < steps && differences < 3; i++) {
      const { ask, request } = draw(random, revision)
      const [own, other] = await Promise.all([outcome(ask(ours)), outcome(ask(theirs))])
      const kind = /^\d+ .*/.exec(other)?.[0] ?? 'ok'
      kinds.set(kind, (kinds.get(kind) ?? 0) + 1)
      if (process.env['TROUPE_TEST_LOG'] && JSON.stringify(request).includes('"ID"'))
        console.error(i, JSON.stringify(plain(request)), other, own)
      if (own !== other) {
        differences++
        t.fail(`step ${i}: ${JSON.stringify(plain(request))}`, { own, other })
      }
      revision = Number(/"header":\{"revision":(\d+)/.exec(other)?.[1] ?? revision)
    }
    for (const [kind, count] of [...kinds].sort()) t.comment(`${count} ${kind}`)
    t.ok((kinds.get('ok') ?? 0) > steps / 3, 'more than a third of the requests succeed')
    if (differences > 0) return
    await Promise.all(
      watched.map(async ({ stream, events }) => {
        for (let last = 0; last < revision;) {
          const response = await stream.next()
          for (const event of response.events) events.push(JSON.stringify(plain(event)))
          last = response.events.at(-1)?.kv?.mod_revision ?? last
        }
        stream.close()
      }),
    )
    t.ok((watched[0]?.events.length ?? 0) > 0)
    t.strictSame(watched[0]?.events, watched[1]?.events, 'both watches deliver the same events')
  } finally {
    ours.close()
    theirs.close()
    await Promise.all([store.close(), etcd.stop()])
    await rm(directory, { recursive: true })
  }
})

t.test('unlike etcd, a key that is put and deleted in one revision has a previous value', { skip: noTool('etcd') }, async (t) => {
  const directory = await mkdtemp(join(tmpdir(), 'troupe-differential-'))
  const [store, etcd] = await Promise.all([etcdThreads(directory), realEtcd()])
  const clients = [grpcClient(store.endpoints[1] as string), grpcClient(etcd.endpoint)]
  t.teardown(async () => {
    for (const client of clients) client.close()
    await Promise.all([store.close(), etcd.stop()])
    await rm(directory, { recursive: true })
  })
  const key = Uint8Array.of(0x61)
  const operations = [{ request_put: { key, value: Uint8Array.of(0x78) } }, { request_delete_range: { key } }]
  const previous = clients.map(async (client) => {
    const stream = client.stream('etcdserverpb.Watch/Watch', { create_request: { key, prev_kv: true } })
    await stream.next()
    await client.call('etcdserverpb.KV/Txn', { success: operations.map((one) => ({ request_txn: { success: [one] } })) })
    const { events } = await stream.next()
    stream.close()
    return events.map(({ prev_kv }) => plain(prev_kv?.value))
  })
  t.strictSame(await Promise.all(previous), [
    [undefined, '78'],
    [undefined, undefined],
  ])
})
