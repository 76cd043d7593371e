/** Protocols with heartbeats whose bugs give long counterexamples. Each function takes a flag that turns the protocol's bug on. */
import { systemOf } from './protocols.js'

/** With the bug, a router accepts only cheaper routes, so it keeps a route that has been withdrawn. */
function distanceVector(bug: boolean) {
  const neighbours = { r1: ['r2'], r2: ['r1', 'r3'], r3: ['r2', 'r4'], r4: ['r3'] }
  const unreachable = 8
  function router({ name, actor, expose, every, now, random }) {
    const route = { cost: name === 'r1' ? 0 : unreachable, via: null, heardAt: 0 }
    expose(() => route)
    every(random.pick([230, 250, 290]), () => {
      for (const other of neighbours[name]) actor(other).cast('advertise', route.cost)
    })
    return {
      withdraw: () => void (route.cost = unreachable),
      advertise(cost, from) {
        route.heardAt = now()
        if (cost + 1 < route.cost || (!bug && from === route.via))
          Object.assign(route, { cost: Math.min(unreachable, cost + 1), via: from })
      },
    }
  }
  return systemOf(
    { r1: router, r2: router, r3: router, r4: router },
    {
      faults: { drops: 2 },
      scenario: ({ sleep, actor }) => sleep(1_500).then(() => actor('r1').cast('withdraw')),
      eventually: { forgotten: (all) => Object.values(all).every(({ cost }) => cost === unreachable) },
    },
  )
}

/** With the bug, a client counts its lease from the grant's arrival, and not from its request. */
function leasedLock(bug: boolean) {
  function server({ actor, expose, now }) {
    const lease = { holder: null, until: 0 }
    expose(() => lease)
    return {
      keepAlive(sentAt, from) {
        if (lease.holder !== from && now() < lease.until) return
        Object.assign(lease, { holder: from, until: now() + 600 })
        actor(from).cast('granted', sentAt)
      },
    }
  }
  function client({ actor, expose, every, after, now }) {
    let [holds, expiry] = [false, undefined]
    expose(() => ({ holds }))
    every(100, () => actor('server').cast('keepAlive', now()))
    return {
      granted(sentAt) {
        const leftMs = bug ? 550 : sentAt + 550 - now()
        if (leftMs <= 0) return
        holds = true
        expiry?.cancel()
        expiry = after(leftMs, () => (holds = false))
      },
    }
  }
  return systemOf(
    { server, c1: client, c2: client, c3: client },
    {
      faults: { partitions: 1, delays: 1 },
      scenario: ({ sleep }) => sleep(1_000),
      invariants: { oneHolder: ({ c1, c2, c3 }) => [c1, c2, c3].filter(({ holds }) => holds).length < 2 },
    },
  )
}

/** With the bug, a restarted member counts its heartbeats from 0, and the others ignore it for ever once they have removed it. */
function gossipDetector(bug: boolean) {
  const names = ['m1', 'm2', 'm3', 'm4']
  function member({ name, actor, expose, after, now, random }) {
    const table = Object.fromEntries(names.map((one) => [one, { beat: 0, seenAt: now(), isUp: true }]))
    expose(() => table)
    function round() {
      Object.assign(table[name], { beat: bug ? table[name].beat + 1 : now(), seenAt: now() })
      for (const entry of Object.values(table)) if (now() - entry.seenAt > 900) entry.isUp = false
      for (const other of names) if (other !== name) actor(other).cast('gossip', table[name].beat)
      after(random.between(200, 400), round)
    }
    round()
    return {
      gossip(beat, from) {
        if (beat > table[from].beat && (!bug || table[from].isUp)) table[from] = { beat, seenAt: now(), isUp: true }
      },
    }
  }
  return systemOf(Object.fromEntries(names.map((name) => [name, member])), {
    faults: { crashes: 1 },
    scenario: ({ sleep }) => sleep(1_500),
    eventually: { allUp: (all) => names.every((one) => names.every((other) => all[one][other].isUp)) },
  })
}

export const longFailures = {
  'Distance-vector routing': distanceVector,
  'A leased lock': leasedLock,
  'A heartbeat failure detector': gossipDetector,
}
