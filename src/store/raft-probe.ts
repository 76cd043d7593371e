/**
 * Lets the simulator observe a replica's Raft node after every round, in memory and on disk, so that checkers can verify Raft's safety
 * properties. It also lets the simulator change the membership. Without a probe, none of this code runs.
 */

import { crc32c } from './crc32c.js'
import type { History } from './mvcc/history.js'
import type { ConfigChange } from './raft/membership.js'
import type { RaftNode } from './raft/node.js'
import type { LogStorage } from './raft/storage.js'
import type { Entry } from './raft/types.js'

/** The state of one member after a round. */
interface RaftView {
  readonly id: number
  readonly role: 'follower' | 'preCandidate' | 'candidate' | 'leader' | 'learner'
  readonly term: number
  readonly vote: number
  readonly commit: number
  readonly applied: number
  readonly firstIndex: number
  readonly lastIndex: number
  /** The entries just appended to its log. After a restart, the whole log. */
  readonly entries: readonly { readonly index: number; readonly term: number; readonly hash: number }[]
  readonly previousTerm?: number
  /** A digest of the keyspace and the membership at `applied`. */
  readonly stateHash: string
  readonly snapshot: { readonly index: number; readonly term: number }
  readonly durable: { readonly lastIndex: number; readonly term: number; readonly vote: number }
  readonly voters: readonly (readonly number[])[]
  readonly match: Readonly<Record<number, number>>
}

export interface RaftProbe {
  /**
   * Called when a replica starts. `change` proposes a membership change, and returns false if the replica is not the leader. `id` is the
   * replica's fixed ordinal, and `member` its id in Raft. They differ once the replica has been removed and added again.
   */
  opened(id: number, change: (change: ConfigChange) => boolean, member: number): void
  /** Whether views are wanted. */
  readonly watched: boolean
  /** Whether the replica should assert its own invariants after each view that it reports. */
  readonly wantsAssertions?: boolean
  /** Receives each changed view, in order. */
  observe(view: RaftView): void
  /** Called after every round with the replica's history of changes, which may have grown. */
  applied?(history: Pick<History, 'first' | 'last' | 'after' | 'at'>): void
}

interface AppliedView {
  readonly applied: number
  /** The entries just appended to the log, without gaps. */
  readonly entries: readonly Entry[]
  readonly keyspace: { readonly revision: number; readonly hash: number; readonly history: History; check(): void }
}

export interface RaftReporter {
  opened(id: number, change: (change: ConfigChange) => boolean): void
  /** Call after every round. */
  report(current: AppliedView): void
}

/** Reports `node` to the probe whenever its state changes. `storage` is its durable log. */
export function createRaftReporter(probe: RaftProbe, node: RaftNode, storage: LogStorage): RaftReporter {
  let last: readonly unknown[] = []
  let checkedAt: ReturnType<LogStorage['snapshot']> | null = null
  return {
    opened: (id, change) => probe.opened(id, change, node.status().id),
    report(current) {
      probe.applied?.(current.keyspace.history)
      if (!probe.watched) return
      const fingerprint = fingerprintOf(node, storage, current)
      if (current.entries.length === 0 && fingerprint.length === last.length && fingerprint.every((value, i) => value === last[i])) return
      last = fingerprint
      probe.observe(raftViewOf(node, storage, current))
      if (!probe.wantsAssertions) return
      node.check()
      // This check reads every key, so it runs only after a start or a snapshot.
      if (storage.snapshot() !== checkedAt) current.keyspace.check()
      checkedAt = storage.snapshot()
    },
  }
}

/**
 * Returns the values that a view depends on, apart from entries. Most rounds change none, and comparing them is far cheaper than building a
 * view.
 */
function fingerprintOf(node: RaftNode, storage: LogStorage, { applied, keyspace }: AppliedView): readonly unknown[] {
  const { role, term, vote, log, members, progress } = node.inspect()
  const { hardState } = storage.initialState()
  const fingerprint: unknown[] = [
    role,
    term,
    vote,
    log.committed,
    log.firstIndex,
    log.lastIndex,
    members,
    applied,
    keyspace.revision,
    keyspace.hash,
  ]
  fingerprint.push(storage.snapshot()?.index, storage.snapshot()?.term, storage.lastIndex(), hardState.term, hardState.vote)
  if (role === 'leader') for (const [peer, { match }] of progress) fingerprint.push(peer, match)
  return fingerprint
}

function raftViewOf(node: RaftNode, storage: LogStorage, { applied, entries, keyspace }: AppliedView): RaftView {
  const { id, role, term, vote, commit, firstIndex, lastIndex, members, progress } = node.status()
  const { hardState } = storage.initialState()
  const { index: snapshotIndex = 0, term: snapshotTerm = 0 } = storage.snapshot() ?? {}
  const [first] = entries
  const previousTerm = first && node.inspect().log.term(first.index - 1)
  return {
    id,
    role,
    term,
    vote,
    commit,
    applied,
    firstIndex,
    lastIndex,
    entries: entries.map(({ index, term, type, data }) => ({ index, term, hash: crc32c(data, type === 'config' ? 1 : 0) })),
    ...(previousTerm === undefined ? {} : { previousTerm }),
    stateHash: `${keyspace.revision} ${keyspace.hash} ${JSON.stringify(members)}`,
    snapshot: { index: snapshotIndex, term: snapshotTerm },
    durable: { lastIndex: storage.lastIndex(), term: hardState.term, vote: hardState.vote },
    voters: [members.voters, members.votersOutgoing].filter((half) => half.length > 0),
    match: role === 'leader' ? Object.fromEntries([...progress].map(([peer, { match }]) => [peer, match])) : {},
  }
}
