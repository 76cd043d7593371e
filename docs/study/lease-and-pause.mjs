import { defineSystem, supervisor, worker } from 'troupe/actors'

const leaseMs = 2000

/** Grants the lease to one holder at a time, and counts the holders. */
function leases({ actor, expose, now }) {
  const lease = { holder: null, transitions: 0 }
  let expires = 0
  expose(() => lease)
  return {
    acquire(_, from) {
      if (now() < expires) return actor(from).cast('taken')
      expires = now() + leaseMs
      Object.assign(lease, { holder: from, transitions: lease.transitions + 1 })
      actor(from).cast('granted', { transitions: lease.transitions })
    },
  }
}

function writer({ actor, after, expose }) {
  let turn = null
  expose(() => ({ turn }))
  const acquire = () => actor('leases').cast('acquire')
  return {
    work: acquire,
    taken: () => after(leaseMs, acquire),
    granted({ transitions }) {
      turn = transitions
      actor('ledger').cast('write')
    },
  }
}

function ledger({ expose }) {
  const state = { writers: [] }
  expose(() => state)
  return {
    write(_, from) {
      state.writers.push(from)
    },
  }
}

export default defineSystem({
  title: 'Leases and process pauses',
  root: supervisor({ slow: worker(writer), leases: worker(leases), ledger: worker(ledger), quick: worker(writer) }),
  faults: { delays: 1, longestMs: 5000 },
  async scenario(system) {
    system.actor('slow').cast('work')
    await system.sleep(3000)
    system.actor('quick').cast('work')
  },
  invariants: {
    OneHolderWrites: (actors) => actors.ledger.writers.map((name) => actors[name].turn).every((turn, i, all) => i === 0 || all[i - 1] < turn),
  },
  eventually: {
    LastHolderWrites: ({ leases, ledger }) => leases.transitions === 2 && ledger.writers.at(-1) === leases.holder,
  },
})
