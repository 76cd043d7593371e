/** The store's Raft on a network that the user controls. */
import type { Demo } from '../demo.js'
import { perform } from './actions.js'
import { RaftCluster } from './cluster.js'
import { type RaftView, viewOf } from './view.js'

export const raftDemo: Demo<RaftView> = {
  // The defaults are those of the Raft paper. The store turns both extensions on.
  settings: {
    servers: { label: 'Servers', values: ['5', '3'] },
    preVote: { label: 'Pre-vote', values: ['off', 'on'] },
    checkQuorum: { label: 'Check quorum', values: ['off', 'on'] },
  },
  virtualMsMax: 120_000,
  start(seed, { servers, preVote, checkQuorum }) {
    const cluster = new RaftCluster(seed, Number(servers), { preVote: preVote === 'on', checkQuorum: checkQuorum === 'on' })
    return {
      events: cluster.events,
      get at() {
        return cluster.at
      },
      get changes() {
        return cluster.events.length + cluster.network.changes
      },
      get nextAt() {
        return cluster.servers.some(({ node }) => node) ? cluster.at + 1 : Number.POSITIVE_INFINITY
      },
      advance: (to) => cluster.advance(to),
      perform(action) {
        cluster.report({ actor: 'you', tone: 'accent', text: perform(cluster, action) })
        cluster.settle()
      },
      view: () => viewOf(cluster),
    }
  },
}
