/** The back end of the Raft view. It reads each replica's own state, so it also works without a quorum. */
import type { RoleChange } from '../../../store/protocol.js'
import { actorsIn } from '../protocol/actors.js'
import type { RaftApi, RaftEvent, RaftState, Replica } from '../protocol/raft.js'
import { createPoller, createTrafficPoller } from './poller.js'
import { type Backend, poll, type Routes, requireText } from './route.js'

const periodMs = 150
const eventsMax = 60

export function raftRoutes({ cluster, parts: { supervisor }, clock }: Backend): Routes<RaftApi> {
  const names = actorsIn(supervisor.tree()).flatMap(({ name, role }) => (role === 'store-replica' ? [name] : []))
  const inspect = createPoller(clock, periodMs / 2, (actor) => actor.inspect() as Promise<Replica['status']>)
  const traffic = createTrafficPoller(clock)
  const lastKnown = new Map<string, Replica['status']>()
  let events: readonly RaftEvent[] = []

  const readReplica = (name: string): Replica => {
    const actor = supervisor.incarnation(name)
    if (!actor?.isReady) return { name, responds: false, status: lastKnown.get(name), inflow: {} }
    const { value, responds } = inspect(actor)
    if (value) lastKnown.set(name, value)
    return { name, responds: responds && Boolean(value), status: lastKnown.get(name), inflow: traffic(actor).value?.inflow ?? {} }
  }
  const readState = async (): Promise<RaftState> => {
    const replicas = names.map(readReplica)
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
