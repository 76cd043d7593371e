/** Infers each Raft member's role and term from its messages, so that any trace shows them, simulated or live. */
import type { TraceRecord } from './event.js'

export interface RoleChange {
  /** Index of the first record that shows the role. */
  readonly record: number
  /** 'unknown' lasts from a crash to the member's next Raft message. */
  readonly role: 'leader' | 'candidate' | 'pre-candidate' | 'follower' | 'unknown'
  readonly term: number
}

type RaftState = Omit<RoleChange, 'record'>

/** Parses the summary that describe.ts writes for a batch of Raft messages. A term that was cut off is NaN. */
export function raftMessages({ method, type, detail = '', value }: TraceRecord): { readonly type: string; readonly term: number }[] {
  if (method !== 'raft' || value !== undefined || (type !== 'cast' && type !== 'call')) return []
  return detail.split('; ').map((text) => ({
    type: /^(?:type )?(\w*)/.exec(text)?.[1] ?? '',
    term: Number(/ term (\d+)(?: |$)/.exec(text)?.[1]),
  }))
}

const leaderMessages = new Set(['append', 'heartbeat', 'snapshot'])
const responses = new Set(['appendResponse', 'heartbeatResponse', 'voteResponse'])

function afterMessage(state: RaftState, sent: boolean, type: string, term: number): RaftState {
  if (!(term >= state.term)) return state
  if (leaderMessages.has(type)) return { role: sent ? 'leader' : 'follower', term }
  if (sent && type === 'vote') return { role: 'candidate', term }
  // A pre-vote carries the term that the member would start.
  if (sent && type === 'preVote' && term > state.term) return { role: 'pre-candidate', term: term - 1 }
  return responses.has(type) && term > state.term && (sent || state.role !== 'unknown') ? { role: 'follower', term } : state
}

function afterRecord(state: RaftState, record: TraceRecord): RaftState {
  const { kind, type, detail = '' } = record
  if (kind === 'crashed' || kind === 'stopped' || (kind === 'fault' && detail === 'power failure'))
    return { role: 'unknown', term: state.term }
  const status =
    kind === 'sent' && type === 'result' && record.value === undefined
      ? /\brole (leader|candidate|pre-candidate|follower) term (\d+) /.exec(detail)
      : null
  if (status) return { role: status[1] as RaftState['role'], term: Number(status[2]) }
  return raftMessages(record).reduce((before, message) => afterMessage(before, kind === 'sent', message.type, message.term), state)
}

/** The role changes of each Raft member, by actor name. */
export function raftRoles(records: readonly TraceRecord[]): ReadonlyMap<string, readonly RoleChange[]> {
  const roles = new Map<string, RoleChange[]>()
  for (const [index, record] of records.entries()) {
    const changes = roles.get(record.actor) ?? []
    const before = changes.at(-1) ?? { role: 'unknown', term: 0 }
    const { role, term } = afterRecord(before, record)
    if (role === before.role && term === before.term) continue
    changes.push({ record: index, role, term })
    roles.set(record.actor, changes)
  }
  return roles
}
