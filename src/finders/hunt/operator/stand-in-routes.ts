/** The addresses of pods and Services at which a stand-in answers now. */
import type { Pod, Service } from '../../../kubernetes/api/types/core-v1.js'
import type { StandIn } from '../../../kubernetes/node/stand-ins/config.js'
import { standInForPort } from '../../../kubernetes/node/stand-ins/match.js'
import type { ClusterView } from './cluster-view.js'

export interface Route {
  readonly standIn: StandIn
  /** The uid of the pod. */
  readonly pod: string | undefined
  /** The pod's own IP:PORT. */
  readonly target: string
}

/** By IP:PORT. A Service leads to the first of its ready pods by name, so that all runs agree. */
export function standInRoutes(view: ClusterView, list: readonly StandIn[]): Map<string, Route> {
  const routes = new Map<string, Route>()
  for (const { metadata, spec, status } of view.list<Pod>('v1', 'Pod')) {
    const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]
    const running = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
      .filter(({ name }) => status?.podIP && statuses.some((one) => one.name === name && one.state?.running))
      .map(({ name, image = '' }) => ({ namespace: metadata.namespace ?? '', pod: metadata.name, container: name, image }))
    for (const port of list.flatMap(({ ports = [] }) => ports)) {
      const standIn = standInForPort(list, running, port)
      const target = `${status?.podIP}:${port}`
      if (standIn) routes.set(target, { standIn, pod: metadata.uid, target })
    }
  }
  for (const { metadata, spec } of view.list<Service>('v1', 'Service')) {
    if (!spec?.clusterIP?.includes('.')) continue
    const ready = view.zone
      .slices(metadata.namespace ?? '', metadata.name)
      .flatMap(({ endpoints, ports }) => (endpoints ?? []).map((endpoint) => ({ ...endpoint, ports })))
      .filter(({ conditions }) => conditions?.ready !== false)
      .sort((a, b) => (a.targetRef?.name ?? '').localeCompare(b.targetRef?.name ?? '', 'en'))
    for (const { name = '', port, protocol = 'TCP' } of spec.ports ?? []) {
      const [route] = ready.flatMap(
        ({ addresses, ports }) => routes.get(`${addresses[0]}:${ports?.find((one) => (one.name ?? '') === name)?.port}`) ?? [],
      )
      if (route && protocol === 'TCP') routes.set(`${spec.clusterIP}:${port}`, route)
    }
  }
  return routes
}
