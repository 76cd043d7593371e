/**
 * A small scenario for trying all orders of it: the leader of three replicas crashes, and from the first one that wants to follow it on,
 * the order of what they tell each other is varied. Raft's promises hold after each round of each, and what is written
 * before and afterwards is known to all in the end.
 */
import { createStoreClient } from '../../store/client.js'
import { mustHold, type Scenario } from './scenario.js'
import { watchMembers } from './store/members.js'

export const election: Scenario = {
  name: 'election',
  description: 'crashes the leader of three replicas and waits for an election; supports --strategy exhaustive',
  cast: 'store',
  replicas: 3,
  takesNoPlan: true,
  exhaustible: true,
  async play(hand, { explore }) {
    const { context, replicas, until, raft, leader, kill } = hand
    const members = watchMembers(hand)
    const store = createStoreClient(context, replicas)
    const write = async (key: string): Promise<number> => {
      const value = new TextEncoder().encode(key)
      const put = { type: 'put', key: `k/${key}`, value } as const
      return (await store.txn({ compare: [], success: [put], failure: [] }, { timeoutMs: 500 })).revision
    }
    const played = async (): Promise<void> => {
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
    await Promise.race([played(), members.broken])
    mustHold(members.violations)
  },
}
