/** Reconstructs the state at an earlier revision by replaying the keyspace's history, and prepares it to go on from there. */
import { Keyspace } from '../mvcc/keyspace.js'
import { firstRevisionAfterRestore } from '../mvcc/revision-gaps.js'
import { StoreState } from '../state.js'

/** As in etcd, an empty store has revision 1. */
const firstWriteRevision = 2
/** Bounds the temporary list of one scan. It does not affect the result. */
const keysPerScan = 512

/**
 * Returns the state at `revision`. Keys, versions and history are rewound, but leases, users and alarms are not. Throws code 'Compacted' or
 * 'FutureRevision'.
 */
export function stateAt(state: StoreState, revision: number): StoreState {
  const { keyspace } = state
  if (revision === keyspace.revision) return state
  const error = keyspace.readError(revision)
  if (error) throw error
  const { compactRevision, history } = keyspace
  const firstWrite = Math.max(compactRevision, firstWriteRevision)
  const earlier = new Keyspace(
    firstWrite - 1,
    history.gaps.filter(({ next }) => next <= revision),
  )
  for (let after: string | undefined, more = true; more;) {
    const { items, last } = keyspace.baseAfter(after, firstWrite, keysPerScan)
    for (const item of items) earlier.restore(item)
    after = last
    more = last !== undefined
  }
  for (let replayed = history.after(firstWrite - 1); replayed <= revision; replayed = history.after(replayed)) {
    for (const { event } of history.at(replayed))
      if (event.type === 'put') earlier.put(event.item.key, event.item.value, event.item.lease)
      else earlier.delete({ key: event.item.key })
    earlier.commit()
  }
  if (compactRevision > 0) earlier.compact(compactRevision)
  return new StoreState(earlier, state.extras())
}

/** Call it before a state is restored, so that it never uses the revisions that followed it in its source. */
export function skipLaterRevisions({ keyspace: { history } }: StoreState, nowMs: number): void {
  history.skipTo(firstRevisionAfterRestore(history.next, nowMs))
}
