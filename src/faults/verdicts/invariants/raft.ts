/**
 * Checks Raft's safety properties on a stream of observations of the members. The simulator observes every step, and a live cluster is
 * sampled. A check is skipped if the observations lack its data. The names come from the Raft paper (figure 3) and etcd's TLA+ model
 * (MCetcdraft.cfg).
 *
 * An incarnation is one run of a member, from a start to the next. Durable state has been written and synced, and must survive a restart.
 * Volatile state may be lost: the commit and applied indexes, and a term or vote that is not yet durable.
 */
import type { ReplicaStatus } from '../../../store/protocol.js'
import type { Violation } from './violation.js'

/** A log entry's position, and a hash of its type and data. */
export interface RaftEntry {
  readonly index: number
  readonly term: number
  readonly hash: number | string
}

/** A snapshot of one member's state. */
export interface RaftObservation {
  readonly timeMs: number
  readonly id: number
  /** Increases with each start. If it is absent, the member is assumed never to restart. */
  readonly incarnation?: number
  readonly role: 'follower' | 'preCandidate' | 'candidate' | 'leader' | 'learner'
  readonly term: number
  /** 0 if the member has not voted or the vote is unknown. */
  readonly vote?: number
  readonly commit: number
  readonly applied: number
  /** The first and last indexes of its log. */
  readonly firstIndex: number
  readonly lastIndex: number
  /** Any contiguous part of the log, such as the new entries. `previousTerm` is the term of the entry before the first. */
  readonly entries?: readonly RaftEntry[]
  readonly previousTerm?: number
  /** The hash of its state machine, at `applied`. */
  readonly stateHash?: number | string
  /** The index and term of its latest snapshot. */
  readonly snapshot?: { readonly index: number; readonly term: number }
  /** The last index, term and vote on its disk. */
  readonly durable?: { readonly lastIndex: number; readonly term: number; readonly vote: number }
  /** For a leader: the voters (two sets in a joint configuration), and each member's match index. */
  readonly voters?: readonly (readonly number[])[]
  readonly match?: Readonly<Record<number, number>>
}

export interface RaftInvariant {
  readonly name: string
  readonly description: string
  readonly source: string
}

const paper = 'Raft paper, figure 3'

/** The invariants that the monitor checks. */
export const raftInvariants = [
  { name: 'ElectionSafety', description: 'Each term has at most one leader.', source: paper },
  {
    name: 'LeaderAppendOnly',
    description: 'A leader never replaces or removes an entry of its log.',
    source: paper,
  },
  {
    name: 'LogMatching',
    description: 'Entries with the same index and term have the same content and the same preceding entry.',
    source: paper,
  },
  { name: 'LeaderCompleteness', description: 'A committed entry is in the log of every leader of a later term.', source: paper },
  {
    name: 'StateMachineSafety',
    description:
      'No two members commit or apply different entries at the same index. Members with the same applied index have the same state.',
    source: `${paper}; etcd HashKV`,
  },
  {
    name: 'CommittedIsDurable',
    description: 'A leader commits an entry only when a majority of voters have it on disk (both majorities in a joint configuration).',
    source: 'Raft paper, section 5.3; etcd/raft tla, CommittedIsDurableInv',
  },
  { name: 'VoteOnce', description: 'A member votes at most once per term.', source: 'Raft paper, section 5.2' },
  { name: 'MonotoneTerm', description: "A member's term never decreases, even across restarts.", source: 'Raft paper, figure 2' },
  {
    name: 'MonotoneCommit',
    description: "A member's commit and applied indexes never decrease while it runs.",
    source: 'Raft paper, figure 2',
  },
  {
    name: 'AppliedWithinCommit',
    description: 'On every member, snapshot index <= applied index <= commit index <= last log index.',
    source: 'Raft paper, figure 2',
  },
  {
    name: 'MatchWithinLog',
    description: "A leader's match index for a member never exceeds the leader's last log index.",
    source: 'Raft paper, figure 2; etcd/raft tla, MatchIndexLeqLastIndex',
  },
] as const satisfies readonly RaftInvariant[]

type RaftInvariantName = (typeof raftInvariants)[number]['name']

export interface RaftMonitor {
  /** Processes one observation and returns the new violations. */
  observe(seen: RaftObservation): readonly Violation[]
  readonly violations: readonly Violation[]
}

interface Member {
  readonly seen: RaftObservation
  /** The known entries of its log, by index. */
  readonly log: Map<number, RaftEntry>
}

/** A committed entry, with the member and term in which it was first seen committed. */
interface Committed {
  readonly entry: RaftEntry
  readonly term: number
  readonly by: number
}

export function createRaftMonitor(): RaftMonitor {
  return new SafetyMonitor()
}

class SafetyMonitor implements RaftMonitor {
  readonly violations: Violation[] = []
  readonly #members = new Map<number, Member>()
  readonly #leaders = new Map<number, number>()
  readonly #votes = new Map<string, number>()
  readonly #entries = new Map<
    string,
    { readonly hash: RaftEntry['hash']; readonly previousTerm: number | undefined; readonly by: number }
  >()
  readonly #committed = new Map<number, Committed>()
  /** The committed indexes in the order observed, and how many of them each leader has been checked against. */
  readonly #commits: number[] = []
  readonly #checkedCommits = new Map<string, number>()
  readonly #states = new Map<number, { readonly hash: number | string; readonly by: number }>()
  readonly #reported = new Set<string>()

  observe(seen: RaftObservation): readonly Violation[] {
    const start = this.violations.length
    const before = this.#members.get(seen.id)
    this.#checkMarks(seen, before?.seen)
    this.#checkVote(seen)
    const log = before?.log ?? new Map<number, RaftEntry>()
    this.#checkLeader(seen, before, log)
    this.#learnLog(seen, before, log)
    this.#members.set(seen.id, { seen, log })
    const commits = this.#commits.length
    this.#checkCommitted(seen, before?.seen, log)
    this.#checkState(seen)
    if (seen.role === 'leader') this.#checkCompleteness(seen, log)
    // Check the other leaders against the new commits too, because an idle leader produces no observations.
    if (this.#commits.length > commits)
      for (const other of this.#members.values())
        if (other.seen.role === 'leader' && other.seen.id !== seen.id)
          this.#checkCompleteness({ ...other.seen, timeMs: seen.timeMs }, other.log)
    return this.violations.slice(start)
  }

  /** Reports a violation once per invariant, member and `position`. */
  #report(invariant: RaftInvariantName, { id, timeMs }: RaftObservation, position: number | string, message: string): void {
    const key = `${invariant} ${id} ${position}`
    if (this.#reported.has(key)) return
    this.#reported.add(key)
    this.violations.push({ invariant, objects: [`replica ${id}`], message, timeMs })
  }

  #checkMarks(seen: RaftObservation, before: RaftObservation | undefined): void {
    const { term, commit, applied, lastIndex, snapshot, durable, match, role } = seen
    // A crash may lose a term that was not durable, because no message has been sent in that term.
    const floor = before && (before.incarnation === seen.incarnation ? before.term : (before.durable?.term ?? 0))
    if (floor !== undefined && term < floor) this.#report('MonotoneTerm', seen, term, `term decreased from ${floor} to ${term}`)
    if (durable && before?.durable && durable.term < before.durable.term)
      this.#report('MonotoneTerm', seen, `disk ${durable.term}`, `persisted term decreased from ${before.durable.term} to ${durable.term}`)
    if (before && before.incarnation === seen.incarnation) {
      if (commit < before.commit) this.#report('MonotoneCommit', seen, commit, `commit index decreased from ${before.commit} to ${commit}`)
      if (applied < before.applied)
        this.#report('MonotoneCommit', seen, `applied ${applied}`, `applied index decreased from ${before.applied} to ${applied}`)
    }
    if (applied > commit) this.#report('AppliedWithinCommit', seen, applied, `applied index ${applied} exceeds commit index ${commit}`)
    if (commit > lastIndex) this.#report('AppliedWithinCommit', seen, commit, `commit index ${commit} exceeds last log index ${lastIndex}`)
    if (snapshot && snapshot.index > applied)
      this.#report(
        'AppliedWithinCommit',
        seen,
        `snapshot ${snapshot.index}`,
        `snapshot index ${snapshot.index} exceeds applied index ${applied}`,
      )
    if (role !== 'leader') return
    for (const [id, index] of Object.entries(match ?? {}))
      if (index > lastIndex)
        this.#report('MatchWithinLog', seen, `${id} ${index}`, `match index ${index} for replica ${id} exceeds last log index ${lastIndex}`)
  }

  #checkVote(seen: RaftObservation): void {
    // A crash may lose a vote that was not durable, because it was never sent. Such a vote binds only one incarnation.
    const votes = [
      { life: `${seen.incarnation ?? ''}`, term: seen.term, vote: seen.vote ?? 0 },
      ...(seen.durable ? [{ life: 'disk', ...seen.durable }] : []),
    ]
    for (const { life, term, vote } of votes) {
      if (vote === 0) continue
      const key = `${seen.id} ${life} ${term}`
      const known = this.#votes.get(key)
      if (known === undefined) this.#votes.set(key, vote)
      else if (known !== vote) this.#report('VoteOnce', seen, term, `voted for both replica ${known} and replica ${vote} in term ${term}`)
    }
  }

  #checkLeader(seen: RaftObservation, before: Member | undefined, log: ReadonlyMap<number, RaftEntry>): void {
    if (seen.role !== 'leader') return
    const known = this.#leaders.get(seen.term)
    if (known === undefined) this.#leaders.set(seen.term, seen.id)
    else if (known !== seen.id)
      this.#report('ElectionSafety', seen, seen.term, `is leader of term ${seen.term}, but so is replica ${known}`)
    const was = before?.seen
    if (was?.role !== 'leader' || was.term !== seen.term || was.incarnation !== seen.incarnation) return
    if (seen.lastIndex < was.lastIndex)
      this.#report('LeaderAppendOnly', seen, seen.lastIndex, `last log index decreased from ${was.lastIndex} to ${seen.lastIndex}`)
    const replaced = seen.entries?.find((entry) => entry.index <= was.lastIndex && isOther(log.get(entry.index), entry))
    if (replaced)
      this.#report('LeaderAppendOnly', seen, replaced.index, `replaced entry ${replaced.index} while leader of term ${seen.term}`)
  }

  /** Records the observed entries. A conflicting entry or a shorter log discards the known entries after it. */
  #learnLog(seen: RaftObservation, before: Member | undefined, log: Map<number, RaftEntry>): void {
    let previousTerm = seen.previousTerm
    for (const entry of seen.entries ?? []) {
      const key = `${entry.index}/${entry.term}`
      const known = this.#entries.get(key)
      if (!known) this.#entries.set(key, { hash: entry.hash, previousTerm, by: seen.id })
      else {
        if (known.hash !== entry.hash)
          this.#report('LogMatching', seen, key, `entry ${entry.index} of term ${entry.term} differs from the entry on replica ${known.by}`)
        else if (known.previousTerm !== undefined && previousTerm !== undefined && known.previousTerm !== previousTerm)
          this.#report(
            'LogMatching',
            seen,
            key,
            `entry ${entry.index} of term ${entry.term} follows term ${previousTerm}, but on replica ${known.by} it follows term ${known.previousTerm}`,
          )
        if (known.previousTerm === undefined && previousTerm !== undefined) this.#entries.set(key, { ...known, previousTerm })
      }
      if (isOther(log.get(entry.index), entry)) for (const index of [...log.keys()]) if (index > entry.index) log.delete(index)
      log.set(entry.index, entry)
      previousTerm = entry.term
    }
    const wasLast = before?.seen.lastIndex ?? 0
    for (let index = seen.lastIndex + 1; index <= wasLast; index++) log.delete(index)
  }

  /** Checks that each newly committed entry matches what others committed, and was durable on a majority if this leader committed it. */
  #checkCommitted(seen: RaftObservation, before: RaftObservation | undefined, log: ReadonlyMap<number, RaftEntry>): void {
    const from = before && before.incarnation === seen.incarnation ? before.commit + 1 : seen.firstIndex
    for (let index = Math.max(from, seen.firstIndex); index <= seen.commit; index++) {
      const entry = log.get(index)
      if (!entry) continue
      const known = this.#committed.get(index)
      if (!known) {
        this.#committed.set(index, { entry, term: seen.term, by: seen.id })
        this.#commits.push(index)
        if (seen.role === 'leader') this.#checkDurable(seen, entry)
      } else if (isOther(known.entry, entry))
        this.#report(
          'StateMachineSafety',
          seen,
          index,
          `committed entry ${index} of term ${entry.term}, but replica ${known.by} committed one of term ${known.entry.term}${entry.term === known.entry.term ? ' with different content' : ''}`,
        )
    }
  }

  #checkDurable(seen: RaftObservation, entry: RaftEntry): void {
    const has = (id: number): boolean | undefined => {
      const member = this.#members.get(id)
      const durable = member?.seen.durable
      if (!member || !durable) return undefined
      if ((member.seen.snapshot?.index ?? 0) >= entry.index) return true
      // This is the member's latest observation, which can lag behind its disk.
      return durable.lastIndex >= entry.index && !isOther(member.log.get(entry.index), entry)
    }
    for (const half of seen.voters ?? []) {
      const durable = half.map(has)
      if (half.length === 0 || durable.includes(undefined)) continue
      const count = durable.filter((isDurable) => isDurable === true).length
      if (2 * count <= half.length)
        this.#report(
          'CommittedIsDurable',
          seen,
          entry.index,
          `committed entry ${entry.index}, which only ${count} of ${half.length} voters have on disk`,
        )
    }
  }

  #checkState(seen: RaftObservation): void {
    if (seen.stateHash === undefined) return
    const known = this.#states.get(seen.applied)
    if (!known) this.#states.set(seen.applied, { hash: seen.stateHash, by: seen.id })
    else if (known.hash !== seen.stateHash)
      this.#report('StateMachineSafety', seen, `state ${seen.applied}`, `state at index ${seen.applied} differs from replica ${known.by}`)
  }

  /** Checks that a leader has every entry committed in earlier terms. Each entry is checked once per leader. */
  #checkCompleteness(seen: RaftObservation, log: ReadonlyMap<number, RaftEntry>): void {
    const leader = `${seen.id} ${seen.incarnation ?? ''} ${seen.term}`
    for (let at = this.#checkedCommits.get(leader) ?? 0; at < this.#commits.length; at++) {
      const index = this.#commits[at] as number
      const { entry, term, by } = this.#committed.get(index) as Committed
      if (term >= seen.term || index < seen.firstIndex) continue
      if (index > seen.lastIndex || isOther(log.get(index), entry))
        this.#report(
          'LeaderCompleteness',
          seen,
          seen.term,
          `is leader of term ${seen.term} without entry ${index}, which replica ${by} committed in term ${term}`,
        )
    }
    this.#checkedCommits.set(leader, this.#commits.length)
  }
}

/** Converts a replica's status to an observation without log entries, for live clusters. */
export function observationOf(status: ReplicaStatus, position: { readonly incarnation: number; readonly timeMs: number }): RaftObservation {
  const { id, role, term, commitIndex, appliedIndex, lastIndex, hash } = status
  return {
    ...position,
    id,
    role: role === 'pre-candidate' ? 'preCandidate' : role,
    term,
    commit: commitIndex,
    applied: appliedIndex,
    firstIndex: lastIndex + 1,
    lastIndex,
    stateHash: hash,
  }
}

/** Reports whether a known entry differs from `entry`. An unknown entry does not. */
function isOther(known: RaftEntry | undefined, entry: RaftEntry): boolean {
  return known !== undefined && (known.term !== entry.term || known.hash !== entry.hash)
}
