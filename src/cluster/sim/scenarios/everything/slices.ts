/**
 * A slice is a small cluster: one replica, real API servers, and only the controllers and nodes that its workload needs. A run of a slice
 * costs a fraction of a whole cluster's, and all its faults hit the components that have work.
 */
import { type ControllerName, controllerNames } from '../../../../kubernetes/controllers/catalog.js'
import type { ComponentSettings } from '../../../config/options.js'
import { controllerComponents } from '../controllers/components.js'
import type { User } from '../controllers/user.js'
import { controllersOf, type ThemeName, themes } from './generated/themes.js'
import { twoQuotas } from './quota-task.js'

export type Task = (user: User) => Promise<void>

export interface Slice {
  readonly name: string
  /** The themes of its generated workload. They decide whether it has nodes, and add the controllers that their kinds can trigger. */
  readonly themes: readonly ThemeName[]
  /** The controllers that the workload keeps busy. Most faults are aimed at these. */
  readonly controllers: readonly ControllerName[]
  /** The names of the contests that its controllers make possible. */
  readonly contests: readonly string[]
  readonly tasks: readonly Task[]
}

const api: Slice = {
  name: 'API servers',
  themes: [],
  controllers: [],
  contests: [
    ...['counters', 'creates and deletes', 'JSON patches', 'finalizers', 'server-side apply', 'paged lists'],
    ...['Leases', 'pod bindings', 'node ports', 'cluster addresses'],
  ],
  tasks: [],
}

const services: Slice = {
  name: 'Services',
  themes: ['services'],
  controllers: ['endpoints-controller', 'endpointslice-controller', 'endpointslice-mirroring-controller'],
  contests: [],
  tasks: [],
}

const workloads: Slice = {
  name: 'Deployments and ReplicaSets',
  themes: ['workloads'],
  controllers: ['deployment-controller', 'replicaset-controller', 'garbage-collector-controller'],
  contests: ['replicas'],
  tasks: [],
}

const volumes: Slice = {
  name: 'volumes',
  themes: ['volumes'],
  controllers: [
    'persistentvolume-binder-controller',
    'persistentvolume-protection-controller',
    'persistentvolumeclaim-protection-controller',
  ],
  contests: ['volumes'],
  tasks: [],
}

const stateful: Slice = {
  name: 'StatefulSets and DaemonSets',
  themes: ['stateful'],
  controllers: ['statefulset-controller', 'daemonset-controller'],
  contests: [],
  tasks: [],
}

const batch: Slice = {
  name: 'Jobs and CronJobs',
  themes: ['batch'],
  controllers: ['job-controller', 'cronjob-controller'],
  contests: [],
  tasks: [],
}

const limits: Slice = {
  name: 'quotas and evictions',
  themes: ['limits'],
  controllers: ['resourcequota-controller', 'disruption-controller', 'namespace-controller'],
  contests: ['quotas', 'evictions'],
  tasks: [twoQuotas],
}

const scheduling: Slice = {
  name: 'scheduling and nodes',
  themes: ['scheduling', 'nodes'],
  controllers: ['replicaset-controller', 'daemonset-controller', 'taint-eviction-controller'],
  contests: [],
  tasks: [],
}

const mounts: Slice = {
  name: 'pods with volumes',
  themes: ['mounts'],
  controllers: ['persistentvolume-binder-controller', 'persistentvolumeclaim-protection-controller', 'statefulset-controller'],
  contests: [],
  tasks: [],
}

const devices: Slice = {
  name: 'pods with devices',
  themes: ['devices'],
  controllers: ['resourceclaim-controller'],
  contests: [],
  tasks: [],
}

/** The order in which the slices take turns. */
export const slices: readonly Slice[] = [api, services, workloads, volumes, batch, stateful, scheduling, mounts, devices, limits, api, api]

/** Whether the slice has a scheduler and kubelets. */
export const hasNodes = (slice: Slice): boolean => slice.themes.some((name) => themes[name].needsNodes)

/** Returns the settings that turn off all components that the slice does not need. */
export function componentsOf(slice: Slice): ComponentSettings {
  const running: readonly ControllerName[] = [
    ...slice.controllers,
    ...(slice.themes.length > 0 ? controllersOf(slice.themes) : []),
    // A new node has a taint until this controller removes it.
    ...(hasNodes(slice) ? (['node-lifecycle-controller'] as const) : []),
  ]
  const controllersOff = controllerNames.filter((name) => !running.includes(name))
  return { ...controllerComponents(), hasScheduler: hasNodes(slice), hasKubelets: hasNodes(slice), controllersOff }
}
