/** The back end of the Raft view. */
import type { RoleChange } from '../../../store/protocol.js'
import type { RaftApi, RaftEvent, RaftState, Replica } from '../protocol/raft.js'
import { createTrafficPoller } from './poller.js'
import { createReplicaReader } from './replicas.js'
import { type Backend, poll, type Routes, requireText } from './route.js'

const periodMs = 150
const eventsMax = 60

export function raftRoutes(backend: Backend): Routes<RaftApi> {
  const { cluster, parts, clock } = backend
  const readReplicas = createReplicaReader(backend, periodMs / 2)
  const traffic = createTrafficPoller(clock)
  let events: readonly RaftEvent[] = []

  const inflowOf = (name: string): Replica['inflow'] => {
    const actor = parts.supervisor.incarnation(name)
    return (actor?.isReady && traffic(actor).value?.inflow) || {}
  }
  const readState = async (): Promise<RaftState> => {
    const replicas = readReplicas().map((replica) => ({ ...replica, inflow: inflowOf(replica.name) }))
    const found = replicas.flatMap(({ name, status }) =>
      (status?.changes ?? []).map((change): RaftEvent => ({ ...change, replica: name, text: describe(change, replicas) })),
    )
    for await (const { type, at, actor, message } of cluster.journal({ actor: 'store-*', kind: 'event', tail: eventsMax }))
      if (type === 'ended') found.push({ at, replica: actor, role: 'down', text: message })
    const unique = new Map([...events, ...found].map((event) => [`${event.at} ${event.replica} ${event.role}`, event]))
    events = [...unique.values()].sort((a, b) => a.at - b.at).slice(-eventsMax)
    return { replicas, events: events.toReversed() }
  }
  return {
    calls: { transferLeadership: async ({ to }) => void (await cluster.store.moveLeader(requireText(to, 'to'))) },
    streams: {
      async *state(_, signal) {
        // The first state has the readings from before this page opened.
        const states = poll(clock, periodMs, signal, readState)
        await states.next()
        yield* states
      },
    },
  }
}

function describe({ role, leader }: RoleChange, replicas: readonly Replica[]): string {
  if (role === 'leader') return 'won the election'
  if (role === 'candidate') return 'requested votes'
  if (role === 'pre-candidate') return 'started a pre-vote'
  return leader ? `follows ${replicas.find(({ status }) => status?.id === leader)?.name ?? `member ${leader}`}` : 'has no leader'
}
