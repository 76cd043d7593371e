import './raft.css'
import { leaderOf, type RaftApi, type RaftEvent, type RaftState, type Replica } from '../../../protocol/raft.js'
import { Action } from '../../components/action.js'
import { Badge, Card, Empty, Facts, Loaded } from '../../components/basics.js'
import { apiClient } from '../../lib/api.js'
import { count, timeOfDay } from '../../lib/format.js'
import { FaultButtons } from '../actors/fault-buttons.js'
import { actorsApi, faultLabel } from '../actors/model.js'
import { LogGrid } from './log-grid.js'
import { identityOf, roleOf, roleTones } from './model.js'
import { Ring } from './ring.js'

const raftApi = apiClient<RaftApi>('raft')

export function RaftView() {
  return <Loaded remote={raftApi.useStream('state', {})}>{(state) => <Panels {...state} />}</Loaded>
}

function Panels({ replicas, events }: RaftState) {
  if (replicas.length === 0) return <Empty title="No Raft replicas">This cluster stores its data in an external etcd.</Empty>
  const name = leaderOf(replicas)?.name ?? ''
  const tools = (
    <>
      <Badge tone={name ? 'accent' : 'bad'}>{name ? `Leader: ${name}` : 'No leader'}</Badge>
      <Action class="danger" disabled={!name} done={`Killed ${name}`} run={() => actorsApi.call('act', { name, action: 'kill' })}>
        Kill the leader
      </Action>
    </>
  )
  return (
    <>
      <div class="raft-top">
        <Card title="Replication" tools={tools}>
          <Ring replicas={replicas} />
        </Card>
        <Elections events={events} />
      </div>
      <LogGrid replicas={replicas} />
      <div class="raft-replicas">
        {replicas.map((replica) => (
          <ReplicaCard key={replica.name} replica={replica} replicas={replicas} />
        ))}
      </div>
    </>
  )
}

function ReplicaCard({ replica, replicas }: { replica: Replica; replicas: readonly Replica[] }) {
  const { name, status } = replica
  const role = roleOf(replica)
  const fault = faultLabel(identityOf(replica))
  const shown = (value: number | undefined) => (value === undefined ? '–' : count(value))
  const facts = {
    Term: shown(status?.term),
    'Last index': shown(status?.lastIndex),
    Commit: shown(status?.commitIndex),
    Applied: shown(status?.appliedIndex),
    'Voted for': replicas.find((one) => status && one.status?.id === status.vote)?.name ?? '–',
  }
  return (
    <Card
      title={name}
      tools={
        <>
          {fault && <Badge tone="warn">{fault}</Badge>}
          <Badge tone={roleTones[role]}>{role}</Badge>
        </>
      }
    >
      <div class="pad stack">
        <Facts class="stats" of={facts} />
        <div class="row tight">
          <FaultButtons actor={identityOf(replica)} />
          <Action
            disabled={role !== 'follower'}
            done={`${name} is the leader`}
            run={() => raftApi.call('transferLeadership', { to: name })}
          >
            Make leader
          </Action>
        </div>
      </div>
    </Card>
  )
}

function Elections({ events }: { events: readonly RaftEvent[] }) {
  return (
    <Card title="Elections" tools={<span class="muted">Newest first</span>}>
      <div class="scroll">
        <table class="table">
          <thead>
            <tr>
              <th>Time</th>
              <th>Term</th>
              <th>Replica</th>
              <th>Role</th>
              <th>Event</th>
            </tr>
          </thead>
          <tbody>
            {events.map(({ at, term, replica, role, text }) => (
              <tr key={`${at} ${replica} ${role}`}>
                <td class="mono muted">{timeOfDay(at)}</td>
                <td>{term}</td>
                <td class="clip">{replica}</td>
                <td>
                  <Badge tone={roleTones[role]}>{role}</Badge>
                </td>
                <td>{text}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </Card>
  )
}
