/**
 * What an operator does with the members: looks at them, takes one out, takes a replica in again, makes a learner a voter. Any replica can be
 * asked; the leader does it.
 */
import { CodedError } from '../../base/errors.js'
import type { Context } from '../../kernel/context.js'
import { type ConfigChange, isVoter, memberIds } from '../../raft/membership.js'
import { type ConfState, noNode } from '../../raft/types.js'
import type { ReplicaSettings } from '../config.js'
import type { MemberStatus, StoreProtocol } from '../protocol.js'
import type { Replica } from '../replica.js'
import { memberAt, memberId, placeOf } from './member-id.js'

type ChangeMember = StoreProtocol['calls']['changeMember']

export interface MemberOperations {
  members(): Promise<{ readonly members: readonly MemberStatus[] }>
  changeMember(params: ChangeMember['params']): Promise<ChangeMember['result']>
}

interface Wanted {
  readonly change: ConfigChange
  /** The id of the member that was changed, when these members show that it was. */
  readonly changed: (members: ConfState) => number | undefined
}

export function createMemberOperations(context: Context, settings: ReplicaSettings, replica: Replica): MemberOperations {
  const nameOf = (id: number): string => settings.peers.find((peer) => peer.id === placeOf(id))?.name ?? `member ${id}`

  /** Asks the leader, if this replica does not lead; undefined when it does. */
  function leader() {
    if (replica.leader === noNode) throw new CodedError('NoLeader', 'Cannot read the membership: no leader is known')
    return replica.leader === replica.member ? undefined : replica.peer(replica.leader)
  }

  /** Resolves with the member's id once the change has come about. */
  function propose({ change, changed }: Wanted): Promise<number> {
    return new Promise((resolve, reject) => {
      const end = context.clock.monotonic() + settings.noLeaderMs * 2
      const look = context.clock.every(settings.tickMs, () => {
        const id = changed(replica.raftStatus().members)
        if (id === undefined && context.clock.monotonic() < end) return
        look.cancel()
        if (id !== undefined) resolve(id)
        else reject(new CodedError('NoLeader', 'The membership change timed out; its outcome is unknown'))
      })
      replica.proposeMembers(change)
    })
  }

  /** What is asked for, as a change of the configuration; throws 'MemberRefused'. */
  function changeFor({ action, name }: ChangeMember['params']): Wanted {
    const place = settings.peers.find((peer) => peer.name === name)?.id
    if (place === undefined)
      throw refused('NotFound', `unknown replica "${name}"; available replicas: ${settings.peers.map((peer) => peer.name).join(', ')}`)
    const { members, lastIndex } = replica.raftStatus()
    const present = memberAt(members, place)
    if (action === 'add') {
      if (present !== undefined) throw refused('Exists', `"${name}" is already a member`)
      // It may be there under a newer id by then: a replica that begins its log anew just now is taken in once more.
      return { change: auto({ type: 'addLearner', id: memberId(place, lastIndex + 1) }), changed: (now) => memberAt(now, place) }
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
      if (other) return other.call('members', {})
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
      const other = leader()
      if (other) return other.call('changeMember', params)
      return { id: await propose(changeFor(params)) }
    },
  }
}

const auto = (change: ConfigChange['changes'][number]): ConfigChange => ({ transition: 'auto', changes: [change] })

function refused(reason: string, why: string): CodedError {
  return new CodedError('MemberRefused', `Cannot change the membership: ${why}`, { details: { reason } })
}
