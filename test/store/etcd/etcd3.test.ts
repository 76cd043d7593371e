/** Tests the etcd API with etcd3, the most widely used Node client. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Etcd3 } from 'etcd3'
import t from 'tap'
import { type EtcdThreads, etcdThreads } from '../../support/etcd-threads.js'

t.setTimeout(120_000)
let directory: string
let store: EtcdThreads
let client: Etcd3

t.before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'troupe-etcd3-'))
  store = await etcdThreads(directory)
  client = new Etcd3({ hosts: store.endpoints.map((endpoint) => `http://${endpoint}`) })
})

t.teardown(async () => {
  client.close()
  await store.close()
  await rm(directory, { recursive: true })
})

t.test('keys, prefixes and transactions', async (t) => {
  await client.put('foo').value('bar')
  t.equal(await client.get('foo').string(), 'bar')
  t.equal(await client.get('none'), null)
  for (let i = 0; i < 20; i++) await client.put(`many/${String(i).padStart(2, '0')}`).value(i)
  t.equal(await client.getAll().prefix('many/').count(), 20)
  t.same(await client.getAll().prefix('many/').sort('Key', 'Descend').limit(2).keys(), ['many/19', 'many/18'])
  const bought = await client.if('foo', 'Value', '==', 'bar').then(client.put('foo').value('taken')).else(client.get('foo')).commit()
  t.equal(bought.succeeded, true)
  await client.delete().prefix('many/')
  t.equal(await client.getAll().prefix('many/').count(), 0)
  const stm = await client.stm({ isolation: 0 }).transact(async (tx) => {
    const before = Number((await tx.get('counter').string()) ?? 0)
    await tx.put('counter').value(before + 1)
    return before
  })
  t.equal(stm, 0)
  t.equal(await client.get('counter').number(), 1)
})

t.test('watches report puts and deletes', async (t) => {
  const watcher = await client.watch().prefix('w/').create()
  const seen: string[] = []
  const done = new Promise<void>((resolve) => {
    watcher.on('put', ({ key, value }) => seen.push(`put ${key} ${value}`))
    watcher.on('delete', ({ key }) => {
      seen.push(`delete ${key}`)
      resolve()
    })
  })
  await client.put('w/1').value('a')
  await client.put('elsewhere').value('b')
  await client.put('w/2').value('c')
  await client.delete().key('w/1')
  await done
  await watcher.cancel()
  t.same(seen, ['put w/1 a', 'put w/2 c', 'delete w/1'])
})

t.test('a lease is kept alive by its client, and revoking it deletes its keys', async (t) => {
  const lease = client.lease(6)
  await lease.put('leased').value('x')
  for (let i = 0; i < 3; i++) await new Promise((resolve) => lease.once('keepaliveSucceeded', resolve))
  t.equal(await client.get('leased').string(), 'x')
  await lease.revoke()
  t.equal(await client.get('leased'), null)
})

t.test('a lock has one holder at a time', async (t) => {
  const held = await client.lock('mutex').ttl(5).acquire()
  await t.rejects(client.lock('mutex').ttl(5).acquire(), /Failed to acquire a lock/)
  await held.release()
  const next = await client.lock('mutex').ttl(5).acquire()
  await next.release()
})

t.test('an election picks a new leader when the first resigns', async (t) => {
  const election = client.election('singleton', 5)
  const first = election.campaign('one')
  await new Promise((resolve) => first.on('elected', () => resolve(undefined)))
  t.equal(await election.leader(), 'one')
  const second = client.election('singleton', 5).campaign('two')
  const elected = new Promise((resolve) => second.on('elected', () => resolve(undefined)))
  await first.resign()
  await elected
  t.equal(await election.leader(), 'two')
  await second.resign()
})

t.test('users and roles', async (t) => {
  const role = client.role('reader')
  await role.create()
  await role.grant({ permission: 'Read', range: client.range({ prefix: 'open/' }) })
  const user = client.user('alice')
  await user.create('secret')
  await user.addRole('reader')
  await client.role('root').create()
  await client.user('root').create('top')
  await client.user('root').addRole('root')
  await client.put('open/1').value('yes')
  await client.auth.authEnable()
  const hosts = store.endpoints.map((endpoint) => `http://${endpoint}`)
  const alice = new Etcd3({ hosts, auth: { username: 'alice', password: 'secret' } })
  const root = new Etcd3({ hosts, auth: { username: 'root', password: 'top' } })
  t.equal(await alice.get('open/1').string(), 'yes')
  await t.rejects(alice.put('open/1').value('no').exec(), /permission denied/)
  await t.rejects(alice.get('closed').string(), /permission denied/)
  await root.put('closed').value('x')
  await root.auth.authDisable()
  alice.close()
  root.close()
  t.equal(await client.get('closed').string(), 'x')
})

t.test('member list and status', async (t) => {
  const { members } = await client.cluster.memberList({ linearizable: true })
  t.same(members.map(({ name }) => name).sort(), ['store-1', 'store-2', 'store-3'])
  t.match((await client.maintenance.status()).version, /^3\./)
})
