/** Reads each store replica's own state, so it also works without a quorum. */
import { actorsIn } from '../protocol/actors.js'
import type { Replica } from '../protocol/raft.js'
import { createPoller } from './poller.js'
import type { Backend } from './route.js'

type ReplicaReading = Omit<Replica, 'inflow'>

/** The reader returns the last readings, and requests new ones if those are older than `ageMsMax`. */
export function createReplicaReader({ parts: { supervisor }, clock }: Backend, ageMsMax: number): () => ReplicaReading[] {
  const names = actorsIn(supervisor.tree()).flatMap(({ name, role }) => (role === 'store-replica' ? [name] : []))
  const inspect = createPoller(clock, ageMsMax, (actor) => actor.inspect() as Promise<Replica['status']>)
  const lastKnown = new Map<string, Replica['status']>()
  const read = (name: string): ReplicaReading => {
    const actor = supervisor.incarnation(name)
    if (!actor?.isReady) return { name, responds: false, status: lastKnown.get(name) }
    const { value, responds } = inspect(actor)
    if (value) lastKnown.set(name, value)
    return { name, responds: responds && Boolean(value), status: lastKnown.get(name) }
  }
  return () => names.map(read)
}
