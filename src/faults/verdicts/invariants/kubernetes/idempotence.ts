/** Once the cluster has converged, reconciling everything again must cause no writes other than heartbeats. */

import { conditionIs } from '../../../../kubernetes/api/meta/conditions.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { standsForActor } from '../../../../kubernetes/api/pods/actor-pods.js'
import { changedFields } from '../../../../kubernetes/why/changes.js'
import { describeObject, groupKindOf } from '../cluster-state.js'
import type { Invariant } from '../invariant.js'
import { ofKind } from '../kinds.js'
import type { ObjectEvent } from '../observed.js'

export interface Write extends Pick<ObjectEvent, 'type' | 'object'> {
  /** The version before the write. */
  readonly previous: KubeObject | undefined
}

/** The kinds that are written even in an idle cluster. */
const heartbeats = new Set(['coordination.k8s.io/Lease', 'Event', 'events.k8s.io/Event'])

export const idempotence: Invariant = {
  name: 'QuietMeansNoWrites',
  description: "Once the run is declared idle, only Leases, Events and a kubelet's part of the Node status are written.",
  source: 'Kubernetes docs, "Controllers"; Anvil (OSDI 2024), eventually stable reconciliation',
  begin: () => ({
    observe(write, { quietSinceMs, timeMs }) {
      if (quietSinceMs === undefined || isHeartbeat(write)) return undefined
      const message = `${pastTenseOf(write)} ${timeMs - quietSinceMs} ms after the cluster became idle`
      return [{ objects: [describeObject(write.object)], message }]
    },
  }),
}

export const pastTenseOf = ({ type }: Write): string => ({ ADDED: 'created', MODIFIED: 'changed', DELETED: 'deleted' })[type]

/** The paths of the fields that an update changed. Empty for a creation or a deletion. */
export const changedPathsOf = ({ type, object, previous }: Write): string[] =>
  type === 'MODIFIED' && previous ? changedFields(previous, object).changes.map(({ path }) => path) : []

/** Whether an idle cluster makes such a write. That includes the pods of actors, whose status changes when a check restarts them. */
export function isHeartbeat(write: Write): boolean {
  const { type, object } = write
  if (heartbeats.has(groupKindOf(object)) || standsForActor(object)) return true
  if (type !== 'MODIFIED' || !conditionIs(ofKind('Node', object)?.status?.conditions, 'Ready', 'True')) return false
  return changedPathsOf(write).every((path) => path.startsWith('status.') && !path.startsWith('status.volumesAttached'))
}
