/**
 * The contract of a store that serves etcd's API. Each scenario starts with an empty store, and checks only behaviour that Troupe and etcd
 * share. It runs in the simulator, on threads over gRPC, and against a real etcd.
 */
import type t from 'tap'
import type { EtcdClient, EtcdStream, Refusal, RequestOf } from '../../support/etcd-api.js'

type Checks = Pick<typeof t, 'same' | 'match' | 'equal' | 'ok'>

export type Scenario = (t: Checks, client: EtcdClient) => Promise<void>

const encoder = new TextEncoder()
const decoder = new TextDecoder()
const bytes = (text: string): Uint8Array => encoder.encode(text)
const text = (value: Uint8Array | undefined): string => decoder.decode(value)
const kv = 'etcdserverpb.KV'

const put = (client: EtcdClient, key: string, value: string, more: Partial<RequestOf<'etcdserverpb.KV/Put'>> = {}) =>
  client.call(`${kv}/Put`, { key: bytes(key), value: bytes(value), ...more })
const range = (client: EtcdClient, key: string, end = '', more: Partial<RequestOf<'etcdserverpb.KV/Range'>> = {}) =>
  client.call(`${kv}/Range`, { key: bytes(key), range_end: bytes(end), ...more })
const refusal = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'ok',
    ({ code, details }: Refusal) => `${code} ${details}`,
  )
const keys = ({ kvs }: { readonly kvs: readonly { readonly key: Uint8Array }[] }): string[] => kvs.map(({ key }) => text(key))

async function openWatch(client: EtcdClient, create: NonNullable<RequestOf<'etcdserverpb.Watch/Watch'>['create_request']>) {
  const stream = client.stream('etcdserverpb.Watch/Watch', { create_request: create })
  const created = await stream.next()
  return { stream, created }
}

/** Reads events until there are `count`. */
async function events(stream: EtcdStream<'etcdserverpb.Watch/Watch'>, count: number): Promise<string[]> {
  const all: string[] = []
  while (all.length < count) {
    const { events: some } = await stream.next()
    for (const { type, kv: item, prev_kv } of some)
      all.push(
        `${type === 0 ? 'put' : 'delete'} ${text(item?.key)}=${text(item?.value)}@${item?.mod_revision}${prev_kv ? ` was ${text(prev_kv.value)}` : ''}`,
      )
  }
  return all
}

export const scenarios: Readonly<Record<string, Scenario>> = {
  async 'keys have revisions and versions, and are found in order'(t, client) {
    const first = await put(client, 'b', '1')
    const base = first.header?.revision ?? 0
    await put(client, 'a', '1')
    const again = await put(client, 'b', '2', { prev_kv: true })
    t.match(again, { header: { revision: base + 2 } })
    t.equal(text(again.prev_kv?.value), '1')
    const found = await range(client, 'a', 'z')
    t.same(keys(found), ['a', 'b'])
    t.match(found, {
      count: 2,
      more: false,
      kvs: [
        { version: 1, create_revision: base + 1 },
        { version: 2, create_revision: base, mod_revision: base + 2 },
      ],
    })
    t.match(await range(client, 'a', 'z', { limit: 1 }), { count: 2, more: true })
    t.same((await range(client, 'a', 'z', { count_only: true })).kvs, [])
    t.equal(text((await range(client, 'b', '', { revision: base })).kvs[0]?.value), '1')
    t.equal((await range(client, 'b', '', { keys_only: true })).kvs[0]?.value.length, 0)
    t.same(keys(await range(client, 'a', 'z', { sort_order: 2, sort_target: 3 })), ['b', 'a'])
    t.same(keys(await range(client, 'a', 'z', { min_mod_revision: base + 2 })), ['b'])
    t.same(keys(await range(client, 'a', 'z', { max_create_revision: base })), ['b'])
    t.same(keys(await range(client, '\0', '\0')), ['a', 'b'], 'the whole keyspace')
    const gone = await client.call(`${kv}/DeleteRange`, { key: bytes('a'), range_end: bytes('b'), prev_kv: true })
    t.match(gone, { deleted: 1, header: { revision: base + 3 } })
    t.equal(text(gone.prev_kvs[0]?.value), '1')
    t.match(await client.call(`${kv}/DeleteRange`, { key: bytes('a') }), { deleted: 0, header: { revision: base + 3 } })
  },

  async 'keys may be any bytes'(t, client) {
    const odd = [Uint8Array.of(0xff), Uint8Array.of(0xc3, 0x28), Uint8Array.of(0x61, 0x80), Uint8Array.of(0xed, 0xa0, 0x80), bytes('é')]
    for (const key of odd) await client.call(`${kv}/Put`, { key, value: key })
    const { kvs } = await client.call(`${kv}/Range`, { key: Uint8Array.of(0x61), range_end: Uint8Array.of(0) })
    t.same(
      kvs.map(({ key }) => [...key]),
      [...odd].sort(Buffer.compare).map((key) => [...key]),
    )
    t.same([...(kvs[0]?.value ?? [])], [0x61, 0x80])
    // The range end of the prefix "¿" (C2 BF) is not valid UTF-8.
    await put(client, '¿x', '1')
    t.match(await client.call(`${kv}/Range`, { key: bytes('¿'), range_end: Uint8Array.of(0xc2, 0xc0) }), { count: 1 })
  },

  async 'an API server can create, update, delete, page through and watch its objects'(t, client) {
    const object = (name: string): string => `/registry/pods/default/${name}`
    const change = (name: string, seen: number, value: string | undefined, lease = 0) => {
      const key = bytes(object(name))
      return client.call(`${kv}/Txn`, {
        compare: [{ key, target: 2, result: 0, mod_revision: seen }],
        success: [value === undefined ? { request_delete_range: { key } } : { request_put: { key, value: bytes(value), lease } }],
        failure: seen === 0 ? [] : [{ request_range: { key } }],
      })
    }
    const prefix = { key: bytes('/registry/pods/'), range_end: bytes('/registry/pods0') }
    const { ID: lease } = await client.call('etcdserverpb.Lease/LeaseGrant', { ID: 4711, TTL: 3600 })
    const made = await change('a', 0, '1', lease)
    const base = made.header?.revision ?? 0
    t.equal(made.succeeded, true)
    t.match(await change('a', 0, '2'), { succeeded: false, responses: { length: 0 }, header: { revision: base } })
    for (const name of ['b', 'c', 'd', 'e']) await change(name, 0, '1')

    const first = await client.call(`${kv}/Range`, { ...prefix, limit: 2 })
    t.match(first, { count: 5, more: true, header: { revision: base + 4 } })
    const watched = client.stream('etcdserverpb.Watch/Watch', undefined, { hasleader: 'true' })
    watched.send({ create_request: { ...prefix, start_revision: base + 5, prev_kv: true, progress_notify: true } })
    t.match(await watched.next(), { created: true, canceled: false })
    t.equal((await change('d', base + 3, '2')).succeeded, true)
    const late = await change('d', base + 3, '3')
    t.equal(late.succeeded, false)
    t.equal(text(late.responses[0]?.response_range?.kvs[0]?.value), '2', 'a failed update returns the current value')
    t.equal((await change('c', base + 2, undefined)).succeeded, true)

    // The next page is read at the first page's revision.
    const from = { key: bytes(`${object('b')}\0`), range_end: prefix.range_end, limit: 2, revision: base + 4 }
    const next = await client.call(`${kv}/Range`, from)
    t.same(keys(next), [object('c'), object('d')])
    t.equal(text(next.kvs[1]?.value), '1')
    t.match(await client.call(`${kv}/Range`, { ...prefix, count_only: true }), { count: 4, kvs: { length: 0 } })
    const seen = [`put ${object('d')}=2@${base + 5} was 1`, `delete ${object('c')}=@${base + 6} was 1`]
    t.same(await events(watched, 2), seen)
    watched.close()

    // API servers use this key to agree on which of them compacts in each round.
    const key = bytes('compact_rev_key')
    const compact = (version: number) =>
      client.call(`${kv}/Txn`, {
        compare: [{ key, target: 0, result: 0, version }],
        success: [{ request_put: { key, value: bytes(String(base + 5)) } }],
        failure: [{ request_range: { key } }],
      })
    t.equal((await compact(0)).succeeded, true)
    t.match(await compact(0), { succeeded: false, responses: [{ response_range: { kvs: [{ version: 1 }] } }] })
    await client.call(`${kv}/Compact`, { revision: base + 5 })
    t.equal(await refusal(client.call(`${kv}/Range`, from)), '11 etcdserver: mvcc: required revision has been compacted')
  },

  async 'a transaction compares against the prior state and is one revision'(t, client) {
    const base = (await put(client, 'k', '1')).header?.revision ?? 0
    const key = bytes('k')
    const done = await client.call(`${kv}/Txn`, {
      compare: [
        { key, target: 3, result: 0, value: bytes('1') },
        { key, target: 2, result: 2, mod_revision: base + 1 },
        { key: bytes('none'), target: 1, result: 0, create_revision: 0 },
      ],
      success: [
        { request_range: { key } },
        { request_put: { key, value: bytes('2'), prev_kv: true } },
        { request_range: { key } },
        {
          request_txn: {
            compare: [{ key, target: 3, result: 0, value: bytes('1') }],
            success: [{ request_put: { key: bytes('l'), value: key } }],
          },
        },
        { request_delete_range: { key: bytes('none') } },
      ],
      failure: [{ request_put: { key: bytes('wrong') } }],
    })
    t.match(done, { succeeded: true, header: { revision: base + 1 } })
    const [before, written, after, inner, deleted] = done.responses
    t.match(before?.response_range, { header: { revision: base }, kvs: [{ mod_revision: base }] })
    t.equal(text(written?.response_put?.prev_kv?.value), '1')
    t.match(after?.response_range, { kvs: [{ mod_revision: base + 1, version: 2 }] })
    t.match(inner?.response_txn, { succeeded: true }, 'the nested comparison sees the state before the transaction')
    t.match(deleted?.response_delete_range, { deleted: 0, header: { revision: base + 1 } })
    t.match(await range(client, 'l'), { kvs: [{ mod_revision: base + 1 }] })
    const failed = await client.call(`${kv}/Txn`, {
      compare: [{ key: bytes('none'), target: 3, result: 3, value: bytes('x') }],
      failure: [{ request_range: { key } }],
    })
    t.match(failed, { succeeded: false, header: { revision: base + 1 } }, 'comparing the value of an absent key fails')
  },

  async 'invalid requests are rejected with the messages of etcd'(t, client) {
    const base = (await put(client, 'k', '1')).header?.revision ?? 0
    const ops = Array.from({ length: 129 }, (_, i) => ({ request_put: { key: bytes(`k${i}`) } }))
    const twice = [{ request_put: { key: bytes('k') } }, { request_put: { key: bytes('k') } }]
    const under = [{ request_put: { key: bytes('k') } }, { request_delete_range: { key: bytes('a'), range_end: bytes('z') } }]
    const none = new Uint8Array()
    t.equal(await refusal(put(client, '', '1')), '3 etcdserver: key is not provided')
    t.equal(await refusal(range(client, '')), '3 etcdserver: key is not provided')
    t.equal(await refusal(client.call(`${kv}/Txn`, { success: ops })), '3 etcdserver: too many operations in txn request')
    t.equal(await refusal(client.call(`${kv}/Txn`, { success: twice })), '3 etcdserver: duplicate key given in txn request')
    t.equal(await refusal(client.call(`${kv}/Txn`, { success: under })), '3 etcdserver: duplicate key given in txn request')
    t.equal(await refusal(put(client, 'k', 'v', { ignore_value: true })), '3 etcdserver: value is provided')
    t.equal(await refusal(put(client, 'k', 'v', { ignore_lease: true, lease: 7 })), '3 etcdserver: lease is provided')
    t.equal(await refusal(client.call(`${kv}/Put`, { key: bytes('none'), value: none, ignore_value: true })), '3 etcdserver: key not found')
    t.equal(await refusal(put(client, 'k', 'v', { lease: 4711 })), '5 etcdserver: requested lease not found')
    t.equal(await refusal(range(client, 'k', '', { revision: base + 9 })), '11 etcdserver: mvcc: required revision is a future revision')
    t.equal(
      await refusal(client.call(`${kv}/Compact`, { revision: base + 9 })),
      '11 etcdserver: mvcc: required revision is a future revision',
    )
    t.equal(await refusal(client.call('etcdserverpb.Lease/LeaseRevoke', { ID: 4711 })), '5 etcdserver: requested lease not found')
    t.equal(
      await refusal(client.call('etcdserverpb.Lease/LeaseGrant', { ID: 1, TTL: 10_000_000_000 })),
      '11 etcdserver: too large lease TTL',
    )
    t.match(await range(client, 'k'), { header: { revision: base } }, 'nothing was written')
  },

  async 'compaction discards history and cancels watches that start in it'(t, client) {
    let last = 0
    for (let i = 0; i < 5; i++) last = (await put(client, 'k', String(i))).header?.revision ?? 0
    await client.call(`${kv}/Compact`, { revision: last - 1, physical: true })
    const compacted = '11 etcdserver: mvcc: required revision has been compacted'
    t.equal(await refusal(range(client, 'k', '', { revision: last - 2 })), compacted)
    t.equal(await refusal(client.call(`${kv}/Compact`, { revision: last - 1 })), compacted)
    t.equal(text((await range(client, 'k', '', { revision: last - 1 })).kvs[0]?.value), '3')
    const { stream, created } = await openWatch(client, { key: bytes('k'), start_revision: 2 })
    t.match(created, { created: true, watch_id: 0 })
    t.match(await stream.next(), { canceled: true, compact_revision: last - 1, watch_id: 0 })
    stream.send({ create_request: { key: bytes('k'), start_revision: last - 1, watch_id: 5 } })
    t.match(await stream.next(), { created: true, watch_id: 5 })
    t.same(await events(stream, 2), [`put k=3@${last - 1}`, `put k=4@${last}`])
    stream.close()
  },

  async 'many watches share a stream, and each gets only its own events'(t, client) {
    const base = (await put(client, 'a1', 'x')).header?.revision ?? 0
    const { stream } = await openWatch(client, { key: bytes('a'), range_end: bytes('b'), start_revision: base, prev_kv: true })
    t.same(await events(stream, 1), [`put a1=x@${base}`], 'past events are replayed')
    stream.send({ create_request: { key: bytes('b'), filters: [0] } })
    t.match(await stream.next(), { created: true, watch_id: 1 })
    stream.send({ create_request: { key: bytes('b'), watch_id: 1 } })
    t.match(await stream.next(), { created: true, canceled: true, watch_id: -1, cancel_reason: /duplicate watch ID/ })
    await put(client, 'b', '1')
    await put(client, 'a1', 'y')
    t.same(await events(stream, 1), [`put a1=y@${base + 2} was x`])
    await client.call(`${kv}/Txn`, {
      success: [{ request_put: { key: bytes('a2'), value: bytes('n') } }, { request_delete_range: { key: bytes('a1') } }],
    })
    t.same(await events(stream, 2), [`put a2=n@${base + 3}`, `delete a1=@${base + 3} was y`])
    await client.call(`${kv}/DeleteRange`, { key: bytes('b') })
    t.same(await events(stream, 1), [`delete b=@${base + 4}`], 'puts of b are filtered out')
    stream.send({ progress_request: {} })
    t.match(await stream.next(), { watch_id: -1, header: { revision: base + 4 }, events: { length: 0 } })
    stream.send({ cancel_request: { watch_id: 0 } })
    t.match(await stream.next(), { canceled: true, watch_id: 0 })
    stream.close()
  },

  async 'revoking or expiring a lease deletes its keys'(t, client) {
    const lease = 'etcdserverpb.Lease'
    t.match(await client.call(`${lease}/LeaseGrant`, { ID: 77, TTL: 100 }), { ID: 77, TTL: 100 })
    t.equal(await refusal(client.call(`${lease}/LeaseGrant`, { ID: 77, TTL: 100 })), '9 etcdserver: lease already exists')
    for (const key of ['l2', 'l1', 'l3']) await put(client, key, 'v', { lease: 77 })
    await put(client, 'l3', 'v')
    t.equal((await range(client, 'l1')).kvs[0]?.lease, 77)
    const times = await client.call(`${lease}/LeaseTimeToLive`, { ID: 77, keys: true })
    t.match(times, { ID: 77, grantedTTL: 100 })
    t.ok(times.TTL > 90 && times.TTL <= 100)
    t.same(times.keys.map(text).sort(), ['l1', 'l2'])
    t.match(await client.call(`${lease}/LeaseTimeToLive`, { ID: 78 }), { ID: 78, TTL: -1 })
    const alive = client.stream(`${lease}/LeaseKeepAlive`, { ID: 77 })
    t.match(await alive.next(), { ID: 77, TTL: 100 })
    alive.send({ ID: 78 })
    t.match(await alive.next(), { ID: 78, TTL: 0 }, 'an unknown lease has TTL 0')
    alive.close()
    t.same((await client.call(`${lease}/LeaseLeases`, {})).leases, [{ ID: 77 }])
    const { revision = 0 } = (await range(client, 'l1')).header ?? {}
    const { stream } = await openWatch(client, { key: bytes('l'), range_end: bytes('m') })
    await client.call(`${lease}/LeaseRevoke`, { ID: 77 })
    t.same(await events(stream, 2), [`delete l1=@${revision + 1}`, `delete l2=@${revision + 1}`])
    t.same(keys(await range(client, 'l', 'm')), ['l3'])
    const short = await client.call(`${lease}/LeaseGrant`, { ID: 79, TTL: 5 })
    await put(client, 'short', 'v', { lease: short.ID })
    await client.sleep(500)
    t.match(await range(client, 'short'), { count: 1 })
    let left = 1
    for (let i = 0; i < 100 && left > 0; i++) {
      await client.sleep(200)
      left = (await range(client, 'short')).count
    }
    t.equal(left, 0)
    stream.close()
  },

  async 'users have the permissions of their roles'(t, client) {
    const auth = 'etcdserverpb.Auth'
    t.equal(await refusal(client.call(`${auth}/AuthEnable`, {})), '9 etcdserver: root user does not exist')
    t.equal(
      await refusal(client.call(`${auth}/Authenticate`, { name: 'root', password: 'x' })),
      '9 etcdserver: authentication is not enabled',
    )
    for (const [name, password] of [
      ['root', 'rp'],
      ['u', 'up'],
    ] as const)
      await client.call(`${auth}/UserAdd`, { name, password })
    t.equal(await refusal(client.call(`${auth}/UserAdd`, { name: 'u', password: '' })), '9 etcdserver: user name already exists')
    t.equal(await refusal(client.call(`${auth}/AuthEnable`, {})), '9 etcdserver: root user does not have root role')
    await client.call(`${auth}/RoleAdd`, { name: 'r' })
    await client.call(`${auth}/RoleAdd`, { name: 'root' })
    t.equal(await refusal(client.call(`${auth}/RoleAdd`, { name: 'r' })), '9 etcdserver: role name already exists')
    await client.call(`${auth}/RoleGrantPermission`, { name: 'r', perm: { permType: 2, key: bytes('a'), range_end: bytes('b') } })
    await client.call(`${auth}/RoleGrantPermission`, { name: 'r', perm: { permType: 0, key: bytes('b'), range_end: bytes('c') } })
    await client.call(`${auth}/UserGrantRole`, { user: 'u', role: 'r' })
    await client.call(`${auth}/UserGrantRole`, { user: 'root', role: 'root' })
    t.equal(await refusal(client.call(`${auth}/UserGrantRole`, { user: 'u', role: 'none' })), '9 etcdserver: role name not found')
    t.equal(
      await refusal(client.call(`${auth}/UserRevokeRole`, { name: 'u', role: 'none' })),
      '9 etcdserver: role is not granted to the user',
    )
    await client.call(`${auth}/AuthEnable`, {})
    t.equal(await refusal(put(client, 'a1', 'x')), '3 etcdserver: user name is empty')
    t.equal(
      await refusal(client.call(`${auth}/Authenticate`, { name: 'u', password: 'wrong' })),
      '3 etcdserver: authentication failed, invalid user ID or password',
    )
    const { token } = await client.call(`${auth}/Authenticate`, { name: 'u', password: 'up' })
    const as = { token }
    const denied = '7 etcdserver: permission denied'
    const asked = <R>(request: Promise<R>) => refusal(request)
    t.equal(await asked(client.call(`${kv}/Put`, { key: bytes('a1') }, as)), 'ok')
    t.equal(await asked(client.call(`${kv}/Put`, { key: bytes('b1') }, as)), denied)
    t.equal(
      await asked(client.call(`${kv}/Range`, { key: bytes('a'), range_end: bytes('c') }, as)),
      'ok',
      'a range may span two permissions',
    )
    t.equal(await asked(client.call(`${kv}/Range`, { key: bytes('a'), range_end: bytes('d') }, as)), denied)
    t.equal(await asked(client.call(`${kv}/Txn`, { success: [{ request_put: { key: bytes('b1') } }] }, as)), denied)
    t.equal(await asked(client.call(`${auth}/UserList`, {}, as)), denied)
    t.equal(await asked(client.call(`${auth}/UserGet`, { name: 'u' }, as)), 'ok', 'users may read their own record')
    t.equal(await asked(client.call(`${kv}/Range`, { key: bytes('a') }, { token: 'nobody.1' })), '16 etcdserver: invalid auth token')
    const watch = client.stream('etcdserverpb.Watch/Watch', { create_request: { key: bytes('c') } }, as)
    t.match(await watch.next(), { created: true, canceled: true, cancel_reason: /permission denied/ })
    watch.close()
    const rootToken = (await client.call(`${auth}/Authenticate`, { name: 'root', password: 'rp' })).token
    t.same((await client.call(`${auth}/UserList`, {}, { token: rootToken })).users, ['root', 'u'])
    t.equal(await asked(client.call(`${auth}/UserDelete`, { name: 'root' }, { token: rootToken })), '3 etcdserver: invalid auth management')
    await client.call(`${auth}/AuthDisable`, {}, { token: rootToken })
    t.equal(await asked(put(client, 'z', 'x')), 'ok')
  },

  async 'a lock has one holder at a time'(t, client) {
    // Fixed ids, because etcd's own are too large for a JavaScript number.
    const [first, second] = [0x101, 0x102]
    for (const ID of [first, second]) await client.call('etcdserverpb.Lease/LeaseGrant', { ID, TTL: 60 })
    const name = bytes('lock')
    const one = await client.call('v3lockpb.Lock/Lock', { name, lease: first })
    t.equal(text(one.key), `lock/${first.toString(16)}`)
    let had = false
    const other = client.call('v3lockpb.Lock/Lock', { name, lease: second }).then((lock) => {
      had = true
      return lock
    })
    await client.sleep(200)
    t.equal(had, false)
    await client.call('v3lockpb.Lock/Unlock', { key: one.key })
    t.equal(text((await other).key), `lock/${second.toString(16)}`)
    t.same(keys(await range(client, 'lock/', 'lock0')), [`lock/${second.toString(16)}`])
  },

  async 'elections have one leader at a time, and are observed'(t, client) {
    const election = 'v3electionpb.Election'
    const [first, second] = [0x201, 0x202]
    for (const ID of [first, second]) await client.call('etcdserverpb.Lease/LeaseGrant', { ID, TTL: 60 })
    const name = bytes('e')
    t.match(await refusal(client.call(`${election}/Leader`, { name })), /election: no leader/)
    const { leader } = await client.call(`${election}/Campaign`, { name, lease: first, value: bytes('one') })
    const seen = client.stream(`${election}/Observe`, { name })
    t.equal(text((await seen.next()).kv?.value), 'one')
    const other = client.call(`${election}/Campaign`, { name, lease: second, value: bytes('two') })
    await client.call(`${election}/Proclaim`, { leader, value: bytes('still one') })
    t.equal(text((await seen.next()).kv?.value), 'still one')
    t.equal(text((await client.call(`${election}/Leader`, { name })).kv?.value), 'still one')
    await client.call(`${election}/Resign`, { leader })
    await other
    t.equal(text((await seen.next()).kv?.value), 'two')
    t.match(await refusal(client.call(`${election}/Proclaim`, { leader, value: bytes('again') })), /election: not leader/)
    seen.close()
  },
}
