// Read controller.md, and check your work with: troupe study grade controller.mjs
// api.md describes what this code can call. To cancel a timer: const timer = after(ms, run); timer.cancel()
export const lab = 'controller'

/** Runs again after each crash. `cache` is filled by then, but may be old. */
export function controller({ log }, { api, cache }) {
  async function reconcile(name) {
    const database = cache.get('Database', name)
    if (!database) return
    const { uid: owner, spec } = database
    await api.create({ kind: 'Volume', name, owner })
    for (let i = 0; i < spec.replicas; i++) await api.create({ kind: 'Pod', name: `${name}-${i}`, owner, version: spec.version })
  }

  return {
    /** `type` is 'added', 'modified' or 'deleted'. The next event does not wait for this one. */
    changed({ type, object }) {
      if (type === 'added' && object.kind === 'Database') reconcile(object.name).catch((error) => log.warn(error.message))
    },
  }
}
