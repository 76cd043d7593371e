/**
 * A correct solution in which the new owner pulls its shards. A group adopts one configuration at a time, and detects repeated requests
 * with one table for all shards.
 */
export const lab = 'shards'

export function client({ actor, sleep }, first) {
  let config = first
  let number = 0
  let answer
  return {
    configure(next) {
      config = next
    },
    async request(operation) {
      number++
      const answered = new Promise((resolve) => (answer = resolve))
      for (;;) {
        actor(config.owners[operation.shard]).cast('execute', { ...operation, number })
        const reply = await Promise.race([answered, sleep(300)])
        if (reply) return reply.text
      }
    },
    reply(reply) {
      if (reply.number === number) answer(reply)
    },
  }
}

export function group({ actor, every, name, storage }, first) {
  const other = actor(name === 'g1' ? 'g2' : 'g1')
  const state = storage.get('state') ?? { config: first, queue: [], missing: [], texts: {}, last: {}, frozen: {} }
  const save = () => storage.set('state', state)
  const serves = (shard) => state.config.owners[shard] === name && !state.missing.includes(shard)

  function pull() {
    for (const shard of state.missing) other.cast('pull', { shard, number: state.config.number })
  }

  function adopt(next) {
    for (const [shard, owner] of Object.entries(next.owners)) {
      if (owner === state.config.owners[shard]) continue
      if (owner === name) state.missing.push(shard)
      else state.frozen[shard] = { number: next.number, text: state.texts[shard] ?? '' }
    }
    state.config = next
  }

  function advance() {
    const before = state.config
    while (state.missing.length === 0 && state.queue.length > 0) adopt(state.queue.shift())
    save()
    if (state.config !== before) pull()
  }

  every(250, pull)
  return {
    configure(config) {
      if (config.number > (state.queue.at(-1) ?? state.config).number) state.queue.push(config)
      advance()
    },
    execute({ shard, append = '', number }, from) {
      if (!serves(shard)) return
      if (number > (state.last[from]?.number ?? 0)) {
        state.texts[shard] = (state.texts[shard] ?? '') + append
        state.last[from] = { number, text: state.texts[shard] }
        save()
      }
      actor(from).cast('reply', state.last[from])
    },
    pull({ shard, number }) {
      if (state.frozen[shard]?.number !== number) return
      other.cast('shard', { shard, number, text: state.frozen[shard].text, last: state.last })
    },
    shard({ shard, number, text, last }) {
      if (number !== state.config.number || !state.missing.includes(shard)) return
      state.texts[shard] = text
      for (const [client, entry] of Object.entries(last)) if (entry.number > (state.last[client]?.number ?? 0)) state.last[client] = entry
      state.missing = state.missing.filter((one) => one !== shard)
      advance()
    },
  }
}
