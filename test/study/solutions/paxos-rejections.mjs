// Another design: async phases, ballots as pairs, rejections, growing pauses, and one stored key for each variable.
export const lab = 'paxos'

const compare = (a, b) => a[0] - b[0] || a[1] - b[1]

export function proposer({ actor, after, sleep, random }, { id, acceptors }) {
  let round = 0
  let listen
  const ask = (request) =>
    new Promise((resolve) => {
      const replies = new Map()
      after(500, () => resolve(undefined))
      listen = (reply, from) => {
        if (reply.phase !== request.phase || compare(reply.ballot, request.ballot) !== 0) return
        if (!reply.ok) resolve(undefined)
        else if (replies.set(from, reply).size > acceptors.length / 2) resolve([...replies.values()])
      }
      for (const name of acceptors) actor(name).cast('request', request)
    })
  return {
    async propose(own) {
      for (let pause = 50; ; pause = Math.min(800, pause * 2)) {
        const ballot = [++round, id]
        const promises = await ask({ phase: 1, ballot })
        const votes = promises?.flatMap(({ vote }) => vote ?? []).sort((a, b) => compare(b.ballot, a.ballot))
        const value = votes?.[0]?.value ?? own
        if (promises && (await ask({ phase: 2, ballot, value }))) return value
        await sleep(random.between(1, pause))
      }
    },
    reply(reply, from) {
      round = Math.max(round, reply.promised[0])
      listen(reply, from)
    },
  }
}

export function acceptor({ actor, storage }) {
  return {
    request({ phase, ballot, value }, from) {
      const ok = compare(ballot, storage.get('promised') ?? [0, 0]) >= 0
      if (ok) storage.set('promised', ballot)
      if (ok && phase === 2) storage.set('vote', { ballot, value })
      actor(from).cast('reply', { phase, ballot, ok, promised: storage.get('promised') ?? ballot, vote: storage.get('vote') })
    },
  }
}
