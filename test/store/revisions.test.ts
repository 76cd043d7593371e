/** Two features of revisions that etcd lacks: a revision for each key of a transaction, and the gap in revisions that a restore leaves. */
import t from 'tap'
import { stateAt } from '../../src/store/backup/rewind.js'
import { ByteReader, ByteWriter } from '../../src/store/bytes.js'
import { decodeCommand, encodeCommand } from '../../src/store/command.js'
import { Keyspace } from '../../src/store/mvcc/keyspace.js'
import { firstRevisionAfterRestore, gapRevisionsMin } from '../../src/store/mvcc/revision-gaps.js'
import { createKeyspaceLoader, takeSnapshot } from '../../src/store/mvcc/snapshot.js'
import { applyTxn } from '../../src/store/mvcc/txn.js'
import { collect, cursorOf } from '../../src/store/mvcc/watch-hub.js'
import { StoreState } from '../../src/store/state.js'

const put = (key) => ({ type: 'put', key, value: Uint8Array.of(1) })
const write = (keyspace, ...success) => applyTxn(keyspace, { compare: [], success, failure: [] }).revision

/** Returns the events that a watch from `startRevision` receives, each as "TYPE KEY REVISION". */
function eventsFrom(keyspace, startRevision) {
  const cursor = cursorOf(keyspace, { key: '\0', end: '\0', startRevision })
  const events = []
  for (let item = collect(keyspace, cursor); item; item = collect(keyspace, cursor)) events.push(...item.events)
  return events.map(({ type, item }) => `${type} ${item.key} ${item.modRevision}`)
}

function reloaded(keyspace) {
  const loader = createKeyspaceLoader()
  const { blocks, release } = takeSnapshot(keyspace)
  for (const block of blocks) loader.block(block)
  release()
  const copy = loader.finish()
  copy.check()
  return copy
}

t.test('revisionPerKey gives each changed key its own revision, also after the command is encoded', async (t) => {
  const keyspace = new Keyspace()
  write(keyspace, put('a'), put('b'))
  const success = [{ type: 'delete', key: 'a', end: 'c' }, { type: 'delete', key: 'absent' }, put('c')]
  const out = new ByteWriter()
  const id = { session: 1, sequence: 1, oldestPending: 1 }
  encodeCommand(out, { type: 'sessionTxn', id, txn: { compare: [], success, failure: [], revisionPerKey: true } })
  t.equal(applyTxn(keyspace, decodeCommand(new ByteReader(out.finish())).txn).revision, 5)
  write(keyspace, put('d'), put('e'))
  const all = ['put a 2', 'put b 2', 'delete a 3', 'delete b 4', 'put c 5', 'put d 6', 'put e 6']
  t.strictSame(eventsFrom(keyspace, 2), all)
  t.strictSame(eventsFrom(reloaded(keyspace), 2), all)
})

t.test('a restored store keeps its history, and refuses the revisions that it skipped', async (t) => {
  const next = firstRevisionAfterRestore(3, Date.UTC(2026, 0))
  const source = new Keyspace()
  for (const key of ['a', 'b']) write(source, put(key))
  source.history.skipTo(next)
  const keyspace = reloaded(source)
  t.equal(keyspace.revision, 3)
  t.throws(() => eventsFrom(keyspace, 5), { code: 'Compacted' }, 'before any write')
  t.equal(write(keyspace, put('c')), next)
  // These writes fill more than one chunk of history, and need more than one call of trim().
  for (let i = 0; i < 3_000; i++) write(keyspace, put('d'))
  for (const one of [keyspace, reloaded(keyspace)]) {
    t.strictSame(eventsFrom(one, 3).slice(0, 3), ['put b 3', `put c ${next}`, `put d ${next + 1}`])
    t.equal(eventsFrom(one, 4).length, 3_001, 'a watcher that has the last revision of the snapshot resumes')
    t.equal(one.range({ key: 'a', end: 'z', revision: 3 }).count, 2)
    for (const lost of [4, 1_000, next - 2]) {
      t.throws(() => eventsFrom(one, lost + 1), { code: 'Compacted' })
      t.throws(() => one.range({ key: 'a', revision: lost }), { code: 'Compacted' })
    }
  }
  const rewound = (revision) => stateAt(new StoreState(keyspace), revision).keyspace
  t.strictSame(eventsFrom(reloaded(rewound(next)), 2), ['put a 2', 'put b 3', `put c ${next}`])
  t.strictSame(rewound(3).history.gaps, [])
  t.throws(() => rewound(4), /the store was restored at revision 3/)
  for (const [asked, first] of [
    [3, 3],
    [500, next],
    [next + 2_500, next + 2_500],
  ]) {
    keyspace.compact(asked)
    while (keyspace.trim());
    keyspace.check()
    t.equal(keyspace.compactRevision, first)
    t.strictSame(eventsFrom(reloaded(keyspace), first), eventsFrom(keyspace, first))
    t.match(eventsFrom(keyspace, first)[0], new RegExp(` ${first}$`))
  }
})

t.test('two restores of one snapshot use different revisions, whatever the clock says', async (t) => {
  const now = Date.UTC(2026, 0)
  for (const revision of [3, firstRevisionAfterRestore(3, now), firstRevisionAfterRestore(3, 2 * now)]) {
    const [first, second] = [now + 1_000, now + 3_000].map((at) => firstRevisionAfterRestore(revision, at))
    t.ok(first >= revision + gapRevisionsMin && Number.isSafeInteger(second))
    t.ok(Math.abs(second - first) >= 2_000_000)
  }
})
