/**
 * A scenario small enough for exhaustive exploration. The leader of three replicas crashes, and message order is varied from the moment
 * that a follower starts to campaign. Raft's invariants must hold after every round, and all replicas must end up with the writes made
 * before and after the election.
 */
import { createStoreClient } from '../../../store/client.js'
import { mustHold, type Scenario } from './scenario.js'
import { watchMembers } from './store/members.js'

export const election: Scenario = {
  name: 'election',
  description: 'crashes the leader of three replicas and waits for an election; supports --strategy exhaustive',
  topology: 'store',
  replicas: 3,
  takesNoPlan: true,
  exhaustible: true,
  async run(sim, { explore }) {
    const { context, replicas, until, raft, leader, kill } = sim
    const members = watchMembers(sim)
    const store = createStoreClient(context, replicas)
    const write = async (key: string): Promise<number> => {
      const value = new TextEncoder().encode(key)
      const put = { type: 'put', key: `k/${key}`, value } as const
      return (await store.txn({ compare: [], success: [put], failure: [] }, { timeoutMs: 500 })).revision
    }
    const steps = async (): Promise<void> => {
      const old = await leader()
      await write('before')
      const { term = 0 } = members.views.get(old) ?? {}
      raft.onView((view) => {
        if (view.role === 'preCandidate' || view.role === 'candidate') explore?.()
      })
      kill(old)
      await until('a new leader is elected', async () =>
        [...members.views.values()].some((view) => view.role === 'leader' && view.term > term),
      )
      await until('a write succeeds after the election', async () => (await write('after')) > 0)
      await until(
        'all replicas have caught up',
        async () => new Set([...members.views.values()].map(({ stateHash }) => stateHash)).size === 1,
      )
    }
    await Promise.race([steps(), members.broken])
    mustHold(members.violations)
  },
}
