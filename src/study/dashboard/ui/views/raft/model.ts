import type { RaftEvent, Replica } from '../../../protocol/raft.js'
import type { Tone } from '../../components/basics.js'

export const identityOf = ({ name }: Replica) => ({ name, role: 'store-replica' })

export const roleOf = ({ responds, status }: Replica): RaftEvent['role'] => (responds && status ? status.role : 'down')

export const roleTones: Readonly<Record<RaftEvent['role'], Tone>> = {
  leader: 'accent',
  follower: 'neutral',
  learner: 'neutral',
  candidate: 'warn',
  'pre-candidate': 'warn',
  down: 'bad',
}
