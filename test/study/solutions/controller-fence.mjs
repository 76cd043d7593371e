/**
 * A correct solution that never reads from the API server. A periodic pass plans its work from the cache. Before it acts, a conditional
 * update of the Database proves that the cached copy is current.
 */
export const lab = 'controller'

const finalizer = 'example.com/database'

const ignoring = (code, request) =>
  request.catch((error) => {
    if (error.code !== code) throw error
  })

export function controller({ every }, { api, cache }) {
  const owned = (kind, { uid }) => cache.list(kind).filter(({ owner }) => owner === uid)
  let busy = false

  async function finalize(database) {
    if (!database.finalizers.includes(finalizer)) return
    await api.update(database)
    for (let i = 0; i < 3; i++) await ignoring('NotFound', api.delete('Pod', `${database.name}-${i}`))
    await ignoring('NotFound', api.delete('Volume', `data-${database.uid}`))
    await api.update({ ...database, finalizers: database.finalizers.filter((one) => one !== finalizer) })
  }

  async function converge(database) {
    const { uid: owner, spec } = database
    const wanted = Array.from({ length: spec.replicas }, (_, i) => `${database.name}-${i}`)
    const pods = owned('Pod', database)
    const extra = pods.filter(({ name, version }) => !wanted.includes(name) || version !== spec.version)
    const missing = wanted.filter((name) => !pods.some((pod) => pod.name === name))
    const hasVolume = owned('Volume', database).length > 0
    if (hasVolume && extra.length + missing.length === 0) return
    await api.update({ ...database, finalizers: [...new Set([...database.finalizers, finalizer])] })
    if (!hasVolume) await ignoring('AlreadyExists', api.create({ kind: 'Volume', name: `data-${owner}`, owner }))
    await Promise.allSettled([
      ...extra.map(({ name, uid }) => api.delete('Pod', name, { uid })),
      ...missing.map((name) => api.create({ kind: 'Pod', name, owner, version: spec.version })),
    ])
  }

  every(250, async () => {
    if (busy) return
    busy = true
    await Promise.allSettled(cache.list('Database').map((database) => (database.deleting ? finalize(database) : converge(database))))
    busy = false
  })
  return { changed() {} }
}
