/** Helpers that create and inspect PodGroups and their pods in scheduler tests. */
import type { Loose } from '../../support/resource-harness.js'
import type { SchedulerHarness } from './harness.js'

export const addGroup = (harness: SchedulerHarness, name: string, schedulingPolicy: Loose, spec: Loose = {}) =>
  harness.api.put('podgroups.scheduling.k8s.io', {
    apiVersion: 'scheduling.k8s.io/v1alpha2',
    kind: 'PodGroup',
    metadata: { name, namespace: 'default' },
    spec: { schedulingPolicy, ...spec },
  })
/** Returns the group's PodGroupScheduled condition. */
export const scheduled = (harness: SchedulerHarness, name: string) =>
  (harness.api.get('podgroups.scheduling.k8s.io', `default/${name}`) as Loose).status?.conditions?.find(
    ({ type }: Loose) => type === 'PodGroupScheduled',
  )
/** Adds a pod of the group that requests most of a node. */
export const addMember = (harness: SchedulerHarness, name: string, group: string, more: Loose = {}) =>
  harness.addPod(name, { cpu: '3', schedulingGroup: { podGroupName: group }, ...more })
export const bound = (harness: SchedulerHarness, ...names: string[]) => names.filter((name) => harness.nodeOf(name) !== undefined)
