/**
 * A correct solution with a single worker. Before it acts, it records its intent in the Database's status: the Volume's random name, and
 * how many Pods may exist.
 */
export const lab = 'controller'

export function controller({ random, sleep }, { api, cache }) {
  let running = false

  function needsWork({ uid, name, spec, status, deleting, finalizers }) {
    if (deleting) return finalizers.includes('journal')
    const pods = cache.list('Pod').filter(({ owner }) => owner === uid)
    const isWanted = (pod) => pod.version === spec.version && Number(pod.name.slice(name.length + 1)) < spec.replicas
    return !status.provisioned || pods.length !== spec.replicas || !pods.every(isWanted)
  }

  async function remove(kind, name) {
    const object = await api.get(kind, name)
    if (object) await api.delete(kind, name, { resourceVersion: object.resourceVersion })
  }

  function recordIntent(database) {
    const { spec, status, finalizers } = database
    status.volume ??= `volume-${random.uint32()}`
    status.pods = Math.max(status.pods ?? 0, spec.replicas)
    if (!finalizers.includes('journal')) finalizers.push('journal')
    return api.update(database)
  }

  async function reconcile(cached) {
    const database = await recordIntent(cached)
    const { name, uid: owner, spec, status, deleting, finalizers } = database
    const replicas = deleting ? 0 : spec.replicas
    for (let i = replicas; i < status.pods; i++) await remove('Pod', `${name}-${i}`)
    if (deleting) {
      await remove('Volume', status.volume)
      return api.update({ ...database, finalizers: finalizers.filter((one) => one !== 'journal') })
    }
    if (!status.provisioned && !(await api.get('Volume', status.volume))) await api.create({ kind: 'Volume', name: status.volume, owner })
    for (let i = 0; i < replicas; i++) {
      const pod = await api.get('Pod', `${name}-${i}`)
      if (pod?.version === spec.version) continue
      if (pod) await api.delete('Pod', pod.name)
      await api.create({ kind: 'Pod', name: `${name}-${i}`, owner, version: spec.version })
    }
    await api.update({ ...database, status: { ...status, pods: replicas, provisioned: true } })
  }

  return {
    async changed() {
      if (running) return
      running = true
      for (let pauseMs = 100; cache.list('Database').some(needsWork); pauseMs = Math.min(500, 2 * pauseMs)) {
        for (const database of cache.list('Database').filter(needsWork)) await reconcile(database).catch(() => {})
        await sleep(pauseMs)
      }
      running = false
    },
  }
}
