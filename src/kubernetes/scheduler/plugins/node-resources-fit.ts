/**
 * NodeResourcesFit rejects nodes that lack the resources that the pod requests, and by default favours those with the most free CPU and
 * memory (LeastAllocated). For a PodGroup it favours the fullest placement (MostAllocated), which keeps large ones free for large groups.
 * See plugins/noderesources/fit.go, least_allocated.go and most_allocated.go.
 */

import { classOfResource } from '../../api/devices/extended-resources.js'
import type { NodeView } from '../../api/scheduling/node-info.js'
import type { PodInfo } from '../../api/scheduling/pod-info.js'
import { type Resources, resourcesOf } from '../../api/scheduling/resources.js'
import type { Node } from '../../api/types/core-v1.js'
import { type PluginFactory, scoreMax } from '../framework/plugin.js'
import { resourceScorer, resourcesOrDefault } from '../framework/resource-scores.js'
import { type Status, success } from '../framework/status.js'

/** Whether a resource is left to an extender, or to DynamicResources because the node offers it as devices. */
type IsDelegated = (name: string, capacity: number) => boolean

export const nodeResourcesFit: PluginFactory = (handle) => {
  const { ignoredResources = [], ignoredResourceGroups = [], scoringStrategy } = handle.args?.NodeResourcesFit ?? {}
  const scorer = resourceScorer(scoringStrategy)
  const isIgnored = (name: string) =>
    name.includes('/') && (ignoredResources.includes(name) || ignoredResourceGroups.some((group) => name.startsWith(`${group}/`)))
  const isDelegated: IsDelegated = (name, capacity) =>
    isIgnored(name) || (capacity === 0 && classOfResource(name, handle.devices().deviceClasses()) !== undefined)
  return {
    name: 'NodeResourcesFit',
    events: [
      { type: 'AssignedPod', actions: ['Delete', 'UpdateScaleDown'] },
      { type: 'UnscheduledPod', actions: ['UpdateScaleDown'] },
      { type: 'DeviceClass', actions: ['Add', 'Update'] },
      {
        type: 'Node',
        actions: ['Add', 'UpdateAllocatable'],
        hint: (pod, event) =>
          event.type === 'Node' &&
          event.node !== undefined &&
          couldHold(event.node, pod, isDelegated) &&
          !(event.old && hasNoMoreCapacity(event.old, event.node, pod)),
      },
    ],
    filter: (_state, pod, node) => fits(pod, node, isDelegated),
    score: (_state, pod, node) => scorer(node.allocatable, node.nonZeroRequested, pod.nonZeroRequests),
    scorePlacement(_group, { nodes, pods }) {
      let sum = 0
      let weights = 0
      for (const { name, weight = 1 } of resourcesOrDefault(scoringStrategy?.resources)) {
        const total = (amounts: readonly Resources[]) => amounts.reduce((all, one) => all + (one.get(name) ?? 0), 0)
        const capacity = total(nodes.map(({ allocatable }) => allocatable))
        if (capacity === 0) continue
        const wanted =
          total(nodes.map(({ nonZeroRequested }) => nonZeroRequested)) + total(pods.map(({ nonZeroRequests }) => nonZeroRequests))
        sum += Math.floor((Math.min(wanted, capacity) * scoreMax) / capacity) * weight
        weights += weight
      }
      return weights === 0 ? 0 : Math.floor(sum / weights)
    },
  }
}

/** Reports every insufficient resource. The status is unresolvable if the pod would not fit even on the empty node. */
function fits({ requests }: PodInfo, { allocatable, requested, pods }: NodeView, isDelegated: IsDelegated): Status {
  const reasons: string[] = []
  let exceedsCapacity = false
  if (pods.size + 1 > (allocatable.get('pods') ?? 0)) reasons.push('Too many pods')
  for (const [name, wanted] of requests) {
    if (wanted === 0) continue
    const capacity = allocatable.get(name) ?? 0
    if (wanted <= capacity - (requested.get(name) ?? 0) || isDelegated(name, capacity)) continue
    reasons.push(`Insufficient ${name}`)
    if (wanted > capacity) exceedsCapacity = true
  }
  return reasons.length === 0 ? success : { code: exceedsCapacity ? 'UnschedulableAndUnresolvable' : 'Unschedulable', reasons }
}

/** Whether the node could hold the pod if it were empty. */
function couldHold(node: Node, { requests }: PodInfo, isDelegated: IsDelegated): boolean {
  const allocatable = resourcesOf(node.status?.allocatable)
  return (
    (allocatable.get('pods') ?? 0) > 0 &&
    [...requests].every(([name, wanted]) => {
      const capacity = allocatable.get(name) ?? 0
      return wanted <= capacity || isDelegated(name, capacity)
    })
  )
}

/** Reports whether no resource that the pod needs has increased. */
function hasNoMoreCapacity(old: Node, node: Node, { requests }: PodInfo): boolean {
  const before = resourcesOf(old.status?.allocatable)
  const now = resourcesOf(node.status?.allocatable)
  return ['pods', ...requests.keys()].every((name) => (now.get(name) ?? 0) <= (before.get(name) ?? 0))
}
