/** Membership operations for operators: list, remove, add and promote. Any replica accepts them, and forwards them to the leader. */
import { CodedError } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import { awaitLeader } from '../await-leader.js'
import type { ReplicaSettings } from '../config.js'
import type { MemberStatus, StoreProtocol } from '../protocol.js'
import { type ConfigChange, isVoter, memberIds } from '../raft/membership.js'
import { type ConfState, noNode } from '../raft/types.js'
import type { Replica } from '../replica.js'
import { memberAt, memberId, ordinalOf } from './member-id.js'

type ChangeMember = StoreProtocol['calls']['changeMember']

export interface MemberOperations {
  members(): Promise<{ readonly members: readonly MemberStatus[] }>
  changeMember(params: ChangeMember['params']): Promise<ChangeMember['result']>
}

interface MemberChange {
  readonly change: ConfigChange
  /** Returns the affected member's id if `members` reflects the change. */
  readonly changed: (members: ConfState) => number | undefined
}

export function createMemberOperations(context: Context, settings: ReplicaSettings, replica: Replica): MemberOperations {
  const nameOf = (id: number): string => settings.peers.find((peer) => peer.id === ordinalOf(id))?.name ?? `member ${id}`
  /** The change in progress. Raft drops a second one, which would then take the first one's effect for its own. */
  let pending: Promise<number> | undefined

  /** Returns a reference to the leader, or undefined if this replica leads. */
  function leader() {
    if (replica.leader === noNode) throw new CodedError('NoLeader', 'Cannot read the membership: no leader is known')
    return replica.leader === replica.member ? undefined : replica.peer(replica.leader)
  }

  /** Resolves with the member's id once the change is applied. */
  function propose({ change, changed }: MemberChange): Promise<number> {
    return new Promise((resolve, reject) => {
      const end = context.clock.monotonic() + settings.noLeaderMs * 2
      const poll = context.clock.every(settings.tickMs, () => {
        const id = changed(replica.raftStatus().members)
        if (id === undefined && context.clock.monotonic() < end) return
        poll.cancel()
        if (id !== undefined) resolve(id)
        else reject(new CodedError('LeaderChanged', 'The membership change timed out; its outcome is unknown'))
      })
      replica.proposeMembers(change)
    })
  }

  /** Converts a request to a configuration change. Throws 'MemberRefused'. */
  function changeFor({ action, name }: ChangeMember['params']): MemberChange {
    const ordinal = settings.peers.find((peer) => peer.name === name)?.id
    if (ordinal === undefined)
      throw refused('NotFound', `unknown replica "${name}"; available replicas: ${settings.peers.map((peer) => peer.name).join(', ')}`)
    const { members, lastIndex } = replica.raftStatus()
    const present = memberAt(members, ordinal)
    if (action === 'add') {
      if (present !== undefined) throw refused('Exists', `"${name}" is already a member`)
      // Accept any id at this ordinal: a replica that is rejoining at this moment is admitted again under a newer one.
      return { change: auto({ type: 'addLearner', id: memberId(ordinal, lastIndex + 1) }), changed: (now) => memberAt(now, ordinal) }
    }
    if (present === undefined) throw refused('NotFound', `"${name}" is not a member`)
    if (action === 'promote') {
      if (members.voters.includes(present)) throw refused('NotLearner', `"${name}" is already a voter`)
      return { change: auto({ type: 'addVoter', id: present }), changed: (now) => now.voters.find((id) => id === present) }
    }
    if (members.voters.includes(present) && members.voters.length <= 2)
      throw refused('TooFew', `removing "${name}" would leave ${members.voters.length - 1} voter; at least 2 are required`)
    if (present === replica.member) throw refused('Leads', `"${name}" is the leader; run "troupe store move-leader" first`)
    return { change: auto({ type: 'remove', id: present }), changed: (now) => (memberIds(now).includes(present) ? undefined : present) }
  }

  return {
    async members() {
      const other = leader()
      if (other) return awaitLeader(context.clock, replica, other.call('members', {}))
      const { members, progress } = replica.raftStatus()
      return {
        members: memberIds(members).map((id) => {
          const role = members.voters.includes(id) ? 'voter' : isVoter(members, id) ? 'joint' : 'learner'
          const { match = 0, recentActive = false } = progress.get(id) ?? {}
          return { id, name: nameOf(id), role, matchIndex: match, active: recentActive || id === replica.member }
        }),
      }
    },
    async changeMember(params) {
      while (pending) await pending.catch(() => {})
      const other = leader()
      if (other) return other.call('changeMember', params)
      pending = propose(changeFor(params)).finally(() => {
        pending = undefined
      })
      return { id: await pending }
    },
  }
}

const auto = (change: ConfigChange['changes'][number]): ConfigChange => ({ transition: 'auto', changes: [change] })

function refused(reason: string, why: string): CodedError {
  return new CodedError('MemberRefused', `Cannot change the membership: ${why}`, { details: { reason } })
}
