/** Helpers that create and inspect PodGroups and their pods in scheduler tests. */
import type { Loose } from '../support/memory-api.js'
import type { SchedulerWorld } from './world.js'

export const addGroup = (world: SchedulerWorld, name: string, schedulingPolicy: Loose, spec: Loose = {}) =>
  world.api.put('podgroups.scheduling.k8s.io', {
    apiVersion: 'scheduling.k8s.io/v1alpha2',
    kind: 'PodGroup',
    metadata: { name, namespace: 'default' },
    spec: { schedulingPolicy, ...spec },
  })
/** Returns the group's PodGroupScheduled condition. */
export const scheduled = (world: SchedulerWorld, name: string) =>
  (world.api.get('podgroups.scheduling.k8s.io', `default/${name}`) as Loose).status?.conditions?.find(
    ({ type }: Loose) => type === 'PodGroupScheduled',
  )
/** Adds a pod of the group that requests most of a node. */
export const addMember = (world: SchedulerWorld, name: string, group: string, more: Loose = {}) =>
  world.addPod(name, { cpu: '3', schedulingGroup: { podGroupName: group }, ...more })
export const bound = (world: SchedulerWorld, ...names: string[]) => names.filter((name) => world.nodeOf(name) !== undefined)
