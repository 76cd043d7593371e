/** The state in the page's header. */
import { actorsIn } from '../protocol/actors.js'
import type { ClusterApi, ClusterSummary } from '../protocol/cluster.js'
import { faultsInForce, findUnresponsive } from './health.js'
import { type Backend, poll, type Routes } from './route.js'

const periodMs = 500

export function clusterRoutes(backend: Backend): Routes<ClusterApi> {
  const { cluster, parts, clock } = backend
  let unresponsive: ClusterSummary['unresponsive']
  let isChecking = false
  const checkHealth = async (): Promise<void> => {
    isChecking = true
    unresponsive = await findUnresponsive(backend)
    isChecking = false
  }
  const summary = (): ClusterSummary => {
    if (!isChecking) void checkHealth()
    return {
      name: cluster.name,
      runtime: cluster.runtime.name,
      degraded: actorsIn(parts.supervisor.tree()).flatMap(({ name, state, degraded }) => (degraded || state === 'degraded' ? name : [])),
      unresponsive,
      now: cluster.clock.now().getTime(),
      ...cluster.chaos.active(),
      inForce: faultsInForce(backend),
    }
  }
  return {
    calls: {
      async heal({ id }) {
        await (id === undefined ? cluster.chaos.healAll() : cluster.chaos.heal(id))
        return faultsInForce(backend)
      },
    },
    streams: { summary: (_, signal) => poll(clock, periodMs, signal, summary) },
  }
}
