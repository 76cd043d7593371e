/**
 * A slice is a small cluster: one replica, real API servers, and only the controllers and nodes that its workload needs. A run of a slice
 * costs a fraction of a whole cluster's, and all its faults hit the components that have work.
 */
import type { ControllerName } from '../../../../kubernetes/controllers/catalog.js'
import { workloadTasks } from '../controllers/workloads.js'
import { lifecycleTasks } from './tasks/lifecycles.js'
import { ownershipTasks } from './tasks/ownership.js'
import { evictionTask, requestTasks } from './tasks/requests.js'
import { newNamespaceTask, scopedQuotaTask, sequenceTasks } from './tasks/sequences.js'
import { passingSelectors, serviceTasks, twoQuotas } from './tasks/services.js'
import { volumeTasks } from './tasks/volumes.js'
import type { Task } from './workloads.js'

export interface Slice {
  readonly name: string
  /** The controllers that the workload keeps busy. */
  readonly controllers: readonly ControllerName[]
  /** Whether it has a scheduler and kubelets. */
  readonly hasNodes: boolean
  /** The names of the contests that its controllers make possible. */
  readonly contests: readonly string[]
  readonly tasks: readonly Task[]
}

const policyTasks: readonly Task[] = [twoQuotas, scopedQuotaTask, evictionTask, newNamespaceTask]

const api: Slice = {
  name: 'API servers',
  controllers: [],
  hasNodes: false,
  contests: [
    ...['counters', 'creates and deletes', 'JSON patches', 'finalizers', 'server-side apply', 'paged lists'],
    ...['Leases', 'pod bindings', 'node ports', 'cluster addresses'],
  ],
  tasks: [...requestTasks, ...sequenceTasks, ...serviceTasks].filter((task) => !policyTasks.includes(task)),
}

const volumes: Slice = {
  name: 'volumes',
  controllers: [
    'persistentvolume-binder-controller',
    'persistentvolume-protection-controller',
    'persistentvolumeclaim-protection-controller',
  ],
  hasNodes: false,
  contests: ['volumes'],
  tasks: volumeTasks,
}

const policies: Slice = {
  name: 'quotas and evictions',
  controllers: ['resourcequota-controller', 'disruption-controller', 'namespace-controller'],
  hasNodes: false,
  contests: ['quotas', 'evictions'],
  tasks: policyTasks,
}

const owners: Slice = {
  name: 'owners',
  controllers: ['replicaset-controller', 'garbage-collector-controller', 'job-controller', 'endpointslice-controller'],
  hasNodes: true,
  contests: ['replicas'],
  tasks: [...ownershipTasks, passingSelectors],
}

const workloads: Slice = {
  name: 'workloads',
  controllers: [
    ...(['deployment-controller', 'replicaset-controller', 'statefulset-controller', 'daemonset-controller'] as const),
    ...(['replicationcontroller-controller', 'job-controller', 'cronjob-controller', 'ttl-after-finished-controller'] as const),
    ...(['endpoints-controller', 'endpointslice-controller', 'endpointslice-mirroring-controller'] as const),
    ...(['horizontal-pod-autoscaler-controller', 'disruption-controller', 'garbage-collector-controller'] as const),
    'taint-eviction-controller',
  ],
  hasNodes: true,
  contests: [],
  tasks: [...workloadTasks, ...lifecycleTasks],
}

/** The order in which the slices take turns. */
export const slices: readonly Slice[] = [api, owners, volumes, api, policies, workloads]

/** Returns all controllers that run in a slice. Pods need a ServiceAccount, and a node needs its first taint removed. */
export function controllersOf({ controllers, hasNodes }: Slice): readonly ControllerName[] {
  if (controllers.length === 0) return []
  return [...controllers, 'serviceaccount-controller', ...(hasNodes ? (['node-lifecycle-controller'] as const) : [])]
}
