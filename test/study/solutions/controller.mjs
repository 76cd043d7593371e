/**
 * A correct solution with one worker for each Database. It uses the cache only to notice that there is work, and reads from the API server
 * before each decision.
 */
export const lab = 'controller'

const finalizer = 'cleanup'
const ordinals = [0, 1, 2]

export function controller({ sleep }, { api, cache }) {
  const active = new Set()
  const versionOf = ({ deleting, spec }, i) => (!deleting && i < spec.replicas ? spec.version : undefined)

  function looksDone(name) {
    const database = cache.get('Database', name)
    if (!database) return true
    if (database.deleting) return !database.finalizers.includes(finalizer)
    if (cache.get('Volume', name)?.owner !== database.uid) return false
    return ordinals.every((i) => cache.get('Pod', `${name}-${i}`)?.version === versionOf(database, i))
  }

  async function syncPod(database, i) {
    const name = `${database.name}-${i}`
    const version = versionOf(database, i)
    const pod = await api.get('Pod', name)
    if (pod?.version === version) return
    if (pod) await api.delete('Pod', name)
    if (version) await api.create({ kind: 'Pod', name, owner: database.uid, version })
  }

  async function setUp(database) {
    const { name, uid, finalizers } = database
    if (!finalizers.includes(finalizer)) await api.update({ ...database, finalizers: [...finalizers, finalizer] })
    if (!(await api.get('Volume', name))) await api.create({ kind: 'Volume', name, owner: uid })
    for (const i of ordinals) await syncPod(database, i)
  }

  async function tearDown(database) {
    const { name, finalizers } = database
    for (const ordinal of ordinals) await syncPod(database, ordinal)
    if (await api.get('Volume', name)) await api.delete('Volume', name)
    await api.update({ ...database, finalizers: finalizers.filter((one) => one !== finalizer) })
  }

  async function reconcile(name) {
    const database = await api.get('Database', name)
    if (database) await (database.deleting ? tearDown(database) : setUp(database))
  }

  async function work(name) {
    if (active.has(name)) return
    active.add(name)
    while (!looksDone(name)) {
      await reconcile(name).catch(() => {})
      await sleep(300)
    }
    active.delete(name)
  }

  return {
    changed({ object }) {
      work(object.kind === 'Pod' ? object.name.slice(0, -2) : object.name)
    },
  }
}
