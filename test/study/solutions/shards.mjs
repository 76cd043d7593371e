/**
 * A correct solution in which the old owner pushes a shard. Each shard advances through the configurations on its own, and carries its own
 * table for detecting repeated requests.
 */
export const lab = 'shards'

export function client({ actor, every }, first) {
  let { owners } = first
  let number = 0
  let finish
  return {
    configure(config) {
      owners = config.owners
    },
    request(operation) {
      number++
      const send = () => actor(owners[operation.shard]).cast('execute', { ...operation, number })
      const timer = every(200, send)
      send()
      return new Promise((resolve) => (finish = resolve)).finally(() => timer.cancel())
    },
    reply(reply) {
      if (reply.number === number) finish(reply.text)
    },
  }
}

export function group({ actor, after, name, storage }, first) {
  const other = actor(name === 'g1' ? 'g2' : 'g1')
  const own = Object.keys(first.owners).filter((shard) => first.owners[shard] === name)
  const state = storage.get('state') ?? {
    configs: { 1: first.owners },
    held: Object.fromEntries(own.map((shard) => [shard, { epoch: 1, text: '', last: {} }])),
    installed: {},
    outbox: {},
  }
  const save = () => storage.set('state', state)
  let retry

  function push() {
    retry?.cancel()
    for (const [shard, data] of Object.entries(state.outbox)) other.cast('install', { shard, data })
    if (Object.keys(state.outbox).length > 0) retry = after(200, push)
  }

  function advance() {
    let leaves = false
    for (const [shard, data] of Object.entries(state.held)) {
      while (state.configs[data.epoch + 1]?.[shard] === name) data.epoch++
      if (!state.configs[data.epoch + 1]) continue
      state.outbox[shard] = { ...data, epoch: data.epoch + 1 }
      delete state.held[shard]
      leaves = true
    }
    save()
    if (leaves) push()
  }

  push()
  return {
    configure({ number, owners }) {
      state.configs[number] = owners
      advance()
    },
    execute({ shard, append = '', number }, from) {
      const data = state.held[shard]
      if (!data) return
      if (number > (data.last[from]?.number ?? 0)) {
        data.text += append
        data.last[from] = { number, text: data.text }
        save()
      }
      actor(from).cast('reply', data.last[from])
    },
    install({ shard, data }) {
      const { epoch } = data
      if (epoch > (state.installed[shard] ?? 0)) {
        state.installed[shard] = epoch
        state.held[shard] = data
        advance()
      }
      other.cast('installed', { shard, epoch })
    },
    installed({ shard, epoch }) {
      if (state.outbox[shard]?.epoch !== epoch) return
      delete state.outbox[shard]
      save()
    },
  }
}
