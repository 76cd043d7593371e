/** Checks of a cluster's current state that compare what objects report with what exists. */

import { conditionIs } from '../../../kubernetes/api/meta/conditions.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isPodTerminal } from '../../../kubernetes/api/pods/phase.js'
import type { Node, Pod, ReplicationController } from '../../../kubernetes/api/types/core-v1.js'
import { type ClusterState, describeObject, uidOf } from './cluster-state.js'
import { isActive, isReady } from './kubernetes/pods.js'
import type { Violation } from './violation.js'

/** The status fields that count a workload's pods, and its ready pods. */
const statusFields: Readonly<Record<string, readonly [string, string]>> = {
  'apps/Deployment': ['replicas', 'readyReplicas'],
  'apps/ReplicaSet': ['replicas', 'readyReplicas'],
  'apps/StatefulSet': ['replicas', 'readyReplicas'],
  ReplicationController: ['replicas', 'readyReplicas'],
  'apps/DaemonSet': ['currentNumberScheduled', 'numberReady'],
  'batch/Job': ['active', 'ready'],
}

export function convergenceProblems(cluster: ClusterState): Violation[] {
  const nodes = cluster
    .all<Node & KubeObject>('Node')
    .filter(({ status }) => !conditionIs(status?.conditions, 'Ready', 'True'))
    .map((node) => ({ invariant: 'NodesReady', objects: [describeObject(node)], message: 'is not Ready' }))
  const workloads = Object.entries(statusFields).flatMap(([kind, fields]) =>
    cluster.all(kind).flatMap((one) => wrongStatus(one, fields, cluster)),
  )
  return [...nodes, ...workloads, ...cluster.all<ReplicationController & KubeObject>('ReplicationController').flatMap(missingReplicas)]
}

/** The invariant Converges does this for the other kinds. */
function missingReplicas(controller: ReplicationController & KubeObject): Violation[] {
  const wanted = controller.spec?.replicas ?? 1
  const available = controller.status?.availableReplicas ?? 0
  if (wanted === available || controller.metadata.deletionTimestamp) return []
  return [{ invariant: 'Converges', objects: [describeObject(controller)], message: `wants ${wanted}, has ${available} available` }]
}

function podsOf(workload: KubeObject, cluster: ClusterState): Pod[] {
  const owners = workload.kind === 'Deployment' ? cluster.dependents(uidOf(workload), 'apps/ReplicaSet') : [workload]
  return owners.flatMap((owner) => cluster.dependents<Pod>(uidOf(owner), 'Pod')).filter((pod) => !isPodTerminal(pod))
}

function wrongStatus(workload: KubeObject, [allField, readyField]: readonly [string, string], cluster: ClusterState): Violation[] {
  if (workload.metadata.deletionTimestamp) return []
  const { [allField]: all = 0, [readyField]: ready = 0, numberMisscheduled = 0 } = (workload['status'] ?? {}) as Record<string, number>
  const pods = podsOf(workload, cluster).filter(isActive)
  const found = pods.filter(isReady).length
  // A DaemonSet leaves its misscheduled pods out of both counts.
  if (pods.length === all + numberMisscheduled && found >= ready && found <= ready + numberMisscheduled) return []
  const message = `status reports ${ready}/${all} pods ready, but ${pods.length} exist and ${found} are ready`
  return [{ invariant: 'StatusMatchesPods', objects: [describeObject(workload)], message }]
}
