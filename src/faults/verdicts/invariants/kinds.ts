/** Narrows an object of any kind to the type of a built-in kind. */
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { DaemonSet, Deployment, ReplicaSet, StatefulSet } from '../../../kubernetes/api/types/apps-v1.js'
import type { HorizontalPodAutoscaler } from '../../../kubernetes/api/types/autoscaling-v2.js'
import type { CronJob, Job } from '../../../kubernetes/api/types/batch-v1.js'
import type { Lease } from '../../../kubernetes/api/types/coordination-v1.js'
import type { Node, Pod, Service } from '../../../kubernetes/api/types/core-v1.js'
import type { EndpointSlice } from '../../../kubernetes/api/types/discovery-v1.js'
import type { PodDisruptionBudget } from '../../../kubernetes/api/types/policy-v1.js'
import { groupKindOf } from './cluster-state.js'

/** The kinds that the checkers read, keyed as by groupKindOf(). */
export interface Kinds {
  Node: Node
  Pod: Pod
  Service: Service
  'apps/DaemonSet': DaemonSet
  'apps/Deployment': Deployment
  'apps/ReplicaSet': ReplicaSet
  'apps/StatefulSet': StatefulSet
  'autoscaling/HorizontalPodAutoscaler': HorizontalPodAutoscaler
  'batch/CronJob': CronJob
  'batch/Job': Job
  'coordination.k8s.io/Lease': Lease
  'discovery.k8s.io/EndpointSlice': EndpointSlice
  'policy/PodDisruptionBudget': PodDisruptionBudget
}

/** Returns the object with the type of this kind, or undefined if it is absent or of another kind. */
export function ofKind<K extends keyof Kinds>(groupKind: K, object: KubeObject | undefined): (KubeObject & Kinds[K]) | undefined {
  return object && groupKindOf(object) === groupKind ? (object as KubeObject & Kinds[K]) : undefined
}
