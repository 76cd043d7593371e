/** The back end of each view, by the GROUP in /api/GROUP/NAME. */
import { clusterRoutes } from '../routes/cluster.js'
import type { Backend } from '../routes/route.js'
import type { RouteTable } from './server.js'

export function createRouteTable(backend: Backend): RouteTable {
  return {
    cluster: clusterRoutes(backend),
  }
}
