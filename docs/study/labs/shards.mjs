// Read shards.md, and check your work with: troupe study grade shards.mjs
// api.md describes what this code can call. To cancel a timer: const timer = after(ms, run); timer.cancel()
export const lab = 'shards'

/** The clients are named c1 and c2, and never crash. Each gets one request at a time. `first` is configuration 1. */
export function client({ actor }, first) {
  let { owners } = first
  let resolve
  return {
    /** `config` is like { number: 2, owners: { x: 'g2', y: 'g1', z: 'g2' } }. */
    configure(config) {
      owners = config.owners
    },
    /** `operation` is { shard: 'x', append: 'a' }, or { shard: 'x' } to read. Resolves with the shard's text after the operation. */
    request(operation) {
      actor(owners[operation.shard]).cast('execute', operation)
      return new Promise((done) => (resolve = done))
    },
    reply({ text }) {
      resolve?.(text)
    },
  }
}

/** The groups are named g1 and g2. After a crash this function runs again, with the same `first`. */
export function group({ actor, storage }, first) {
  const state = storage.get('state') ?? { config: first, texts: {} }
  return {
    /** Return without waiting for the shards to move. A crash can make the same configuration arrive again. */
    configure(config) {
      state.config = config
      storage.set('state', state)
    },
    execute({ shard, append = '' }, from) {
      state.texts[shard] = (state.texts[shard] ?? '') + append
      storage.set('state', state)
      actor(from).cast('reply', { text: state.texts[shard] })
    },
  }
}
