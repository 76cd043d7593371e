/** The state in the page's header. */
import type { ClusterApi } from '../protocol/cluster.js'
import { type Backend, poll, type Routes } from './route.js'

const periodMs = 500
const healthTimeoutMs = 2_000

export function clusterRoutes({ cluster, parts, clock }: Backend): Routes<ClusterApi> {
  let health = { apiResponds: true, storeResponds: true }
  let isChecking = false
  const checkApi = async (): Promise<void> => {
    isChecking = true
    const signal = AbortSignal.timeout(healthTimeoutMs)
    const check = (name: string) => parts.https.request({ method: 'GET', path: `/livez/${name}` }, { signal }).catch(() => undefined)
    const [api, store] = await Promise.all([check('ping'), check('etcd')])
    health = { apiResponds: api !== undefined, storeResponds: store !== undefined && store.status !== 500 }
    isChecking = false
  }
  const summary = () => {
    if (!isChecking) void checkApi()
    const { name, runtime, state, chaos } = cluster
    return {
      name,
      runtime: runtime.name,
      degraded: state === 'degraded',
      ...health,
      now: cluster.clock.now().getTime(),
      ...chaos.active(),
    }
  }
  return {
    calls: { heal: async ({ id }) => void (await (id === undefined ? cluster.chaos.healAll() : cluster.chaos.heal(id))) },
    streams: { summary: (_, signal) => poll(clock, periodMs, signal, summary) },
  }
}
