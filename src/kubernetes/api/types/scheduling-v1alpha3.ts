/** Kubernetes' scheduling/v1alpha3 as TypeScript sees it. Made by test/generators/api-types.mjs; do not edit. */

export interface TopologyConstraint { key: string }
export type WorkloadPodGroupAllDisruptionMode = Record<string, unknown>
export type WorkloadPodGroupBasicSchedulingPolicy = Record<string, unknown>
export interface WorkloadPodGroupDisruptionMode { single?: WorkloadPodGroupSingleDisruptionMode | undefined; all?: WorkloadPodGroupAllDisruptionMode | undefined }
export interface WorkloadPodGroupGangSchedulingPolicy { minCount?: number | undefined }
export interface WorkloadPodGroupResourceClaim { name: string; resourceClaimName?: string | undefined; resourceClaimTemplateName?: string | undefined }
export interface WorkloadPodGroupSchedulingConstraints { topology?: TopologyConstraint[] | undefined }
export interface WorkloadPodGroupSchedulingPolicy { basic?: WorkloadPodGroupBasicSchedulingPolicy | undefined; gang?: WorkloadPodGroupGangSchedulingPolicy | undefined }
export type WorkloadPodGroupSingleDisruptionMode = Record<string, unknown>
