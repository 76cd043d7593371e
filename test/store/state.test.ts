/** The state besides the keyspace: its snapshots, auth guards and rejected commands. */
import t from 'tap'
import { applyEntry, type Outcome } from '../../src/store/apply.js'
import { ByteReader, ByteWriter } from '../../src/store/bytes.js'
import { type Command, encodeBatchId, encodeCommand } from '../../src/store/command.js'
import { createKeyspaceLoader, takeSnapshot } from '../../src/store/mvcc/snapshot.js'
import type { Entry } from '../../src/store/raft/types.js'
import { type StateExtras, StoreState } from '../../src/store/state.js'
import { always, bytes, put } from '../support/store-harness.js'

/** Applies commands as one log entry. */
function apply(state: StoreState, ...commands: Command[]): readonly Outcome[] {
  const out = new ByteWriter()
  encodeBatchId(out, { replica: 1, life: 1, number: 1 })
  for (const command of commands) encodeCommand(out, command)
  const entry: Entry = { index: 1, term: 1, type: 'normal', data: out.finish() }
  return applyEntry(state, entry)?.outcomes ?? []
}

const summarize = (outcomes: readonly Outcome[]): string[] => outcomes.map((one) => (one.type === 'refused' ? one.error.message : one.type))

function stored(state: StoreState): { readonly blocks: Uint8Array[]; readonly copy: StoreState } {
  const { blocks, release } = takeSnapshot(state.keyspace, state.extras())
  const all = [...blocks]
  release()
  const loader = createKeyspaceLoader()
  for (const block of all) loader.block(block)
  return { blocks: all, copy: new StoreState(loader.finish(), loader.extras as StateExtras | undefined) }
}

/** Reads the format version from a snapshot's first block. */
function formatOf([first = new Uint8Array()]: readonly Uint8Array[]): number {
  const reader = new ByteReader(first)
  reader.byte()
  return reader.uint()
}

t.test('a snapshot includes leases, alarms, users and members, and uses format 1 if there are none', async (t) => {
  const state = new StoreState()
  apply(state, { type: 'txn', txn: put('k', 'v') })
  t.equal(formatOf(stored(state).blocks), 1)
  t.equal(stored(state).copy.keyspace.hash, state.keyspace.hash)
  const odd = '\udcff'
  apply(
    state,
    { type: 'leaseGrant', id: 7, ttl: 60 },
    { type: 'leaseCheckpoint', remaining: [{ id: 7, remaining: 30 }] },
    { type: 'txn', txn: always({ type: 'put', key: odd, value: bytes('x'), lease: 7 }) },
    { type: 'alarm', action: 'raise', member: 2, alarm: 'corrupt' },
    { type: 'auth', change: { op: 'userAdd', name: 'root', passwordHash: 'h' } },
    { type: 'auth', change: { op: 'roleAdd', role: 'r' } },
    { type: 'auth', change: { op: 'roleGrant', role: 'r', permission: { type: 'read', key: odd, end: '\0' } } },
    { type: 'member', member: { id: 3, name: 'store-3', peerUrls: ['http://elsewhere:1'] } },
  )
  const { blocks, copy } = stored(state)
  t.equal(formatOf(blocks), 2)
  t.same(copy.extras(), state.extras())
  t.same(copy.leases.all(), [{ id: 7, ttl: 60, remaining: 30 }])
  t.same(copy.keyspace.leaseKeys(7), [odd], "a lease's keys are rebuilt from the keyspace")
  copy.keyspace.check()
  t.same(summarize(apply(copy, { type: 'leaseEnd', id: 7 })), ['done'])
  t.equal(copy.keyspace.get(odd), undefined)
})

t.test('a guarded command is rejected once users or roles have changed', async (t) => {
  const state = new StoreState()
  const change = (...changes: (Command & { type: 'auth' })['change'][]): string[] =>
    summarize(apply(state, ...changes.map((one) => ({ type: 'auth' as const, change: one }))))
  change(
    { op: 'userAdd', name: 'root', passwordHash: 'h' },
    { op: 'roleAdd', role: 'root' },
    { op: 'userGrantRole', name: 'root', role: 'root' },
  )
  t.same(change({ op: 'enable' }), ['done'])
  const { revision } = state.auth
  const write: Command = { type: 'guarded', authRevision: revision, command: { type: 'txn', txn: put('k', '1') } }
  t.same(summarize(apply(state, write)), ['txn'])
  t.same(change({ op: 'authenticate', name: 'root', token: 't', revision }), ['done'])
  t.equal(state.auth.tokens.get('t'), 'root')
  change({ op: 'roleAdd', role: 'other' })
  t.same(summarize(apply(state, write)), ['etcdserver: revision of auth store is old'])
  t.same(change({ op: 'authenticate', name: 'root', token: 'u', revision }), ['etcdserver: revision of auth store is old'])
  change({ op: 'userChangePassword', name: 'root', passwordHash: 'i' })
  t.equal(state.auth.tokens.size, 0, 'changing a password revokes its tokens')
  t.same(change({ op: 'userDelete', name: 'root' }), ['etcdserver: invalid auth management'])
  t.same(change({ op: 'disable' }), ['done'])
  t.same(summarize(apply(state, write)), ['txn'], 'guards are ignored while authentication is disabled')
})

t.test('a rejected command changes nothing, and the rest of its entry is applied', async (t) => {
  const state = new StoreState()
  const before = state.keyspace.revision
  const outcomes = apply(
    state,
    { type: 'txn', txn: always({ type: 'put', key: 'a', value: bytes(''), lease: 9 }, { type: 'put', key: 'b', value: bytes('') }) },
    { type: 'leaseEnd', id: 9 },
    { type: 'compact', revision: 99 },
    { type: 'txn', txn: put('c', '') },
  )
  t.same(summarize(outcomes), [
    'etcdserver: requested lease not found',
    'etcdserver: requested lease not found',
    'mvcc: required revision is a future revision',
    'txn',
  ])
  t.equal(state.keyspace.revision, before + 1)
  t.equal(state.keyspace.get('b'), undefined)
})
