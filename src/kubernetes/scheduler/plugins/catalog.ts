/** The in-tree plugins and their score weights, in the order of kube-scheduler's default profile (apis/config/v1/default_plugins.go). */

import type { PluginFactory } from '../framework/plugin.js'
import { defaultBinder } from './default-binder.js'
import { defaultPreemption } from './default-preemption.js'
import { dynamicResources } from './dynamic-resources.js'
import { gangScheduling } from './gang-scheduling.js'
import { imageLocality } from './image-locality.js'
import { interPodAffinity } from './inter-pod-affinity.js'
import { nodeAffinity } from './node-affinity.js'
import { nodeDeclaredFeatures } from './node-declared-features.js'
import { nodeName } from './node-name.js'
import { nodePorts } from './node-ports.js'
import { nodeResourcesBalancedAllocation } from './node-resources-balanced-allocation.js'
import { nodeResourcesFit } from './node-resources-fit.js'
import { nodeUnschedulable } from './node-unschedulable.js'
import { nodeVolumeLimits } from './node-volume-limits.js'
import { podGroupPodsCount } from './pod-group-pods-count.js'
import { prioritySort } from './priority-sort.js'
import { schedulingGates } from './scheduling-gates.js'
import { taintToleration } from './taint-toleration.js'
import { topologyPlacementGenerator } from './topology-placement-generator.js'
import { topologySpread } from './topology-spread.js'
import { volumeBinding } from './volume-binding.js'
import { volumeRestrictions } from './volume-restrictions.js'
import { volumeZone } from './volume-zone.js'

export interface CatalogEntry {
  readonly factory: PluginFactory
  readonly weight: number
}

const plugins = {
  SchedulingGates: { factory: schedulingGates, weight: 1 },
  PrioritySort: { factory: prioritySort, weight: 1 },
  NodeUnschedulable: { factory: nodeUnschedulable, weight: 1 },
  NodeName: { factory: nodeName, weight: 1 },
  TaintToleration: { factory: taintToleration, weight: 3 },
  NodeAffinity: { factory: nodeAffinity, weight: 2 },
  NodePorts: { factory: nodePorts, weight: 1 },
  NodeResourcesFit: { factory: nodeResourcesFit, weight: 1 },
  VolumeRestrictions: { factory: volumeRestrictions, weight: 1 },
  NodeVolumeLimits: { factory: nodeVolumeLimits, weight: 1 },
  VolumeBinding: { factory: volumeBinding, weight: 1 },
  VolumeZone: { factory: volumeZone, weight: 1 },
  PodTopologySpread: { factory: topologySpread, weight: 2 },
  InterPodAffinity: { factory: interPodAffinity, weight: 2 },
  // Runs before preemption, because deallocating an unused claim is better than evicting a pod.
  DynamicResources: { factory: dynamicResources, weight: 2 },
  DefaultPreemption: { factory: defaultPreemption, weight: 1 },
  NodeResourcesBalancedAllocation: { factory: nodeResourcesBalancedAllocation, weight: 1 },
  ImageLocality: { factory: imageLocality, weight: 1 },
  DefaultBinder: { factory: defaultBinder, weight: 1 },
  NodeDeclaredFeatures: { factory: nodeDeclaredFeatures, weight: 1 },
} as const satisfies Record<string, CatalogEntry>

export type PluginName = keyof typeof plugins

/** The plugins by name, in the order in which they run. */
export const pluginCatalog: Readonly<Record<PluginName, CatalogEntry>> = plugins

/** Returns the PodGroup plugins that the feature gates enable. */
export const groupPlugins = (gatesOn: readonly string[]): readonly CatalogEntry[] => [
  ...(gatesOn.includes('GangScheduling') ? [{ factory: gangScheduling, weight: 1 }] : []),
  ...(gatesOn.includes('TopologyAwareWorkloadScheduling')
    ? [
        { factory: topologyPlacementGenerator, weight: 1 },
        { factory: podGroupPodsCount, weight: 1 },
      ]
    : []),
]
