/** The `pluginConfig` of a profile. The cluster validates it when it reads the configuration file; each plugin applies its own defaults. */
import type { NodeAffinity, TopologySpreadConstraint } from '../../api/types/core-v1.js'

export interface ResourceWeight {
  readonly name: string
  readonly weight?: number
}

/** A point of the function from utilization (0 to 100) to score (0 to 10). */
export interface ShapePoint {
  readonly utilization: number
  readonly score: number
}

export interface ScoringStrategy {
  readonly type?: 'LeastAllocated' | 'MostAllocated' | 'RequestedToCapacityRatio'
  readonly resources?: readonly ResourceWeight[]
  readonly requestedToCapacityRatio?: { readonly shape: readonly ShapePoint[] }
}

export interface PluginArgs {
  readonly DefaultPreemption?: { readonly minCandidateNodesPercentage?: number; readonly minCandidateNodesAbsolute?: number }
  /** In milliseconds. A filterTimeout of 0 means no limit. */
  readonly DynamicResources?: { readonly filterTimeout?: number; readonly bindingTimeout?: number }
  readonly InterPodAffinity?: { readonly hardPodAffinityWeight?: number; readonly ignorePreferredTermsOfExistingPods?: boolean }
  readonly NodeAffinity?: { readonly addedAffinity?: NodeAffinity }
  readonly NodeResourcesBalancedAllocation?: { readonly resources?: readonly ResourceWeight[] }
  readonly NodeResourcesFit?: {
    readonly ignoredResources?: readonly string[]
    readonly ignoredResourceGroups?: readonly string[]
    readonly scoringStrategy?: ScoringStrategy
  }
  readonly PodTopologySpread?: {
    readonly defaultingType?: 'System' | 'List'
    readonly defaultConstraints?: readonly TopologySpreadConstraint[]
  }
  readonly VolumeBinding?: { readonly bindTimeoutSeconds?: number; readonly shape?: readonly ShapePoint[] }
}
