/**
 * A correct solution in which a shard is a token that carries its own log, and is sent straight to its latest owner. The groups resend
 * tokens periodically, without acknowledgements. Clients send each request to both groups.
 */
export const lab = 'shards'

export function client({ actor, after, name }) {
  const waiting = new Map()
  let count = 0
  function send(request, pauseMs) {
    if (!waiting.has(request.id)) return
    for (const group of ['g1', 'g2']) actor(group).cast('run', request)
    after(pauseMs, () => send(request, Math.min(500, 2 * pauseMs)))
  }
  return {
    configure() {},
    request: (operation) =>
      new Promise((resolve) => {
        const id = `${name}/${++count}`
        waiting.set(id, resolve)
        send({ ...operation, id }, 100)
      }),
    result({ id, text }) {
      waiting.get(id)?.(text)
      waiting.delete(id)
    },
  }
}

export function group({ actor, every, name, storage }, first) {
  const other = name === 'g1' ? 'g2' : 'g1'
  const shards = Object.keys(first.owners)
  const tokenOf = (shard) => storage.get(shard) ?? { shard, holder: first.owners[shard], since: 1, log: [] }

  function gossip() {
    const { number, owners } = storage.get('config') ?? first
    const tokens = shards.map(tokenOf)
    for (const token of tokens)
      if (token.holder === name && owners[token.shard] === other && number > token.since)
        storage.set(token.shard, Object.assign(token, { holder: other, since: number }))
    const given = tokens.filter(({ holder, since }) => holder === other && since > 1)
    if (given.length > 0) actor(other).cast('tokens', given)
  }

  every(500, gossip)
  return {
    configure(config) {
      storage.set('config', config)
    },
    tokens(tokens) {
      for (const token of tokens) if (token.since > tokenOf(token.shard).since) storage.set(token.shard, token)
    },
    run({ shard, append, id }, from) {
      const token = tokenOf(shard)
      if (token.holder !== name) return
      if (append && !token.log.some((entry) => entry.id === id)) {
        token.log.push({ id, append })
        storage.set(shard, token)
      }
      const seen = append ? token.log.slice(0, token.log.findIndex((entry) => entry.id === id) + 1) : token.log
      actor(from).cast('result', { id, text: seen.map((entry) => entry.append).join('') })
    },
  }
}
