/** The state in the page's header. */
import type { ClusterApi } from '../protocol/cluster.js'
import { type Backend, poll, type Routes } from './route.js'

const periodMs = 500
const healthTimeoutMs = 2_000

export function clusterRoutes({ cluster, parts, clock }: Backend): Routes<ClusterApi> {
  let apiResponds = true
  let isChecking = false
  const checkApi = async (): Promise<void> => {
    isChecking = true
    const signal = AbortSignal.timeout(healthTimeoutMs)
    apiResponds = await parts.https.request({ method: 'GET', path: '/livez/ping' }, { signal }).then(Boolean, () => false)
    isChecking = false
  }
  const summary = () => {
    if (!isChecking) void checkApi()
    const { name, runtime, state, chaos } = cluster
    return {
      name,
      runtime: runtime.name,
      degraded: state === 'degraded',
      apiResponds,
      now: cluster.clock.now().getTime(),
      ...chaos.active(),
    }
  }
  return {
    calls: { heal: async ({ id }) => void (await (id === undefined ? cluster.chaos.healAll() : cluster.chaos.heal(id))) },
    streams: { summary: (_, signal) => poll(clock, periodMs, signal, summary) },
  }
}
