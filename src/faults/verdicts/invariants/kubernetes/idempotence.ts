/** Once the cluster has converged, reconciling everything again must cause no writes other than heartbeats. */

import { conditionIs } from '../../../../kubernetes/api/meta/conditions.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { standsForActor } from '../../../../kubernetes/api/pods/actor-pods.js'
import { describeObject, groupKindOf } from '../cluster-state.js'
import type { Invariant } from '../invariant.js'
import { ofKind } from '../kinds.js'

/** The kinds that are written even in an idle cluster. */
const heartbeats = new Set(['coordination.k8s.io/Lease', 'Event', 'events.k8s.io/Event'])

export const idempotence: Invariant = {
  name: 'QuietMeansNoWrites',
  description: 'Once the run is declared idle, only Leases, Events and Node status are written.',
  source: 'Kubernetes docs, "Controllers"; Anvil (OSDI 2024), eventually stable reconciliation',
  begin: () => ({
    observe({ type, object }, { quietSinceMs, timeMs }) {
      if (quietSinceMs === undefined || heartbeats.has(groupKindOf(object)) || isHealthyNode(object)) return undefined
      // This check restarts controllers, which changes the status of their pod.
      if (standsForActor(object)) return undefined
      const did = { ADDED: 'created', MODIFIED: 'changed', DELETED: 'deleted' }[type]
      return [{ objects: [describeObject(object)], message: `${did} ${timeMs - quietSinceMs} ms after the cluster became idle` }]
    },
  }),
}

function isHealthyNode(object: KubeObject): boolean {
  return conditionIs(ofKind('Node', object)?.status?.conditions, 'Ready', 'True')
}
