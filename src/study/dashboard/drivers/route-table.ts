/** The back end of each view, by the GROUP in /api/GROUP/NAME. */
import { actorRoutes } from '../routes/actors.js'
import { chaosRoutes } from '../routes/chaos.js'
import { clusterRoutes } from '../routes/cluster.js'
import { logRoutes } from '../routes/logs.js'
import { raftRoutes } from '../routes/raft.js'
import { resourceRoutes } from '../routes/resources/resources.js'
import type { Backend } from '../routes/route.js'
import { traceRoutes } from '../routes/trace.js'
import { podRoutes } from './pods.js'
import type { RouteTable } from './server.js'
import { studyRoutes } from './study.js'

export function createRouteTable(backend: Backend): RouteTable {
  return {
    actors: actorRoutes(backend),
    raft: raftRoutes(backend),
    resources: resourceRoutes(backend),
    pods: podRoutes(backend),
    chaos: chaosRoutes(backend),
    logs: logRoutes(backend),
    cluster: clusterRoutes(backend),
    study: studyRoutes(),
    trace: traceRoutes(backend),
  }
}
