// A correct solution in which a proposer repeats its request every 25 ms, and abandons a ballot only when it learns of a higher ballot.
// Acceptors reply with their whole state.
export const lab = 'paxos'

export function proposer({ actor, sleep, random }, { id, proposers, acceptors }) {
  const states = new Map()
  let highest = 0
  async function ask(request, agrees) {
    while (highest <= request.ballot) {
      const missing = acceptors.filter((name) => !(states.has(name) && agrees(states.get(name))))
      if (missing.length <= 1) return true
      for (const name of missing) actor(name).cast('request', request)
      await sleep(25)
    }
    return false
  }
  return {
    async propose(own) {
      for (;;) {
        await sleep(random.between(0, 1500))
        const ballot = Math.ceil(highest / proposers) * proposers + id
        if (!(await ask({ ballot }, ({ promised }) => promised === ballot))) continue
        const value = [...states.values()].sort((a, b) => b.voted - a.voted)[0].value ?? own
        if (await ask({ ballot, value }, ({ voted }) => voted === ballot)) return value
      }
    },
    state(state, from) {
      highest = Math.max(highest, state.promised)
      states.set(from, state)
    },
  }
}

export function acceptor({ actor, storage }) {
  let state = storage.get('state') ?? { promised: 0, voted: 0 }
  return {
    request({ ballot, value }, from) {
      if (ballot >= state.promised) state = value ? { promised: ballot, voted: ballot, value } : { ...state, promised: ballot }
      storage.set('state', state)
      actor(from).cast('state', state)
    },
  }
}
