/** The supported part of Karmada's API. definitions.ts has the schemas. */
import type { Condition, LabelSelector } from '../api/types/meta-v1.js'
import { type ApiObject, resourceType } from '../client/resources.js'

export type Fields = Record<string, unknown>

/** Any object: a resource template on the hub, or its copy in a member. */
export interface Manifest extends ApiObject {
  spec?: Fields
  status?: Fields
}

export interface MemberCluster extends ApiObject {
  spec: {
    /** The UID of the member's kube-system namespace. */
    id?: string
    syncMode: 'Push'
    apiEndpoint: string
    secretRef: { namespace: string; name: string }
    insecureSkipTLSVerification?: boolean
  }
  status?: { kubernetesVersion?: string | undefined; conditions?: readonly Condition[] }
}

export interface ResourceSelector {
  apiVersion: string
  kind: string
  namespace?: string
  name?: string
  labelSelector?: LabelSelector
}

export interface ClusterAffinity {
  clusterNames?: string[]
  exclude?: string[]
  labelSelector?: LabelSelector
}

export interface Placement {
  clusterAffinity?: ClusterAffinity
  replicaScheduling?: {
    replicaSchedulingType: 'Duplicated' | 'Divided'
    weightPreference?: { staticWeightList?: { targetCluster: ClusterAffinity; weight: number }[] }
  }
}

interface DispatchOptions {
  conflictResolution: 'Abort' | 'Overwrite'
  preserveResourcesOnDeletion: boolean
}

export interface PropagationPolicy extends ApiObject {
  spec: DispatchOptions & { resourceSelectors: ResourceSelector[]; placement?: Placement; priority: number }
}

type Operator = 'add' | 'remove' | 'replace'

export interface ImageOverrider {
  component: 'Registry' | 'Repository' | 'Tag'
  operator: Operator
  value?: string
}

export interface Overriders {
  imageOverrider?: ImageOverrider[]
  commandOverrider?: { containerName: string; operator: 'add' | 'remove'; value: string[] }[]
  argsOverrider?: Overriders['commandOverrider']
  labelsOverrider?: { operator: Operator; value: Record<string, string> }[]
  annotationsOverrider?: Overriders['labelsOverrider']
  plaintext?: { path: string; operator: Operator; value?: unknown }[]
}

export interface OverridePolicy extends ApiObject {
  spec: { resourceSelectors?: ResourceSelector[]; overrideRules?: { targetCluster?: ClusterAffinity; overriders: Overriders }[] }
}

export interface TargetCluster {
  name: string
  /** Absent for a kind without replicas. */
  replicas?: number | undefined
}

/** Replicas that stay on a member until their replacements elsewhere are healthy. */
export interface EvictionTask {
  fromCluster: string
  replicas?: number | undefined
  creationTimestamp: string
}

export interface Schedule {
  replicas?: number | undefined
  clusters: TargetCluster[]
  gracefulEvictionTasks: EvictionTask[]
}

/** 'Unknown' until the member's controller has seen the current spec, and while the member is down. */
export type Health = 'Healthy' | 'Unhealthy' | 'Unknown'

export interface MemberStatus {
  clusterName: string
  applied: boolean
  appliedMessage?: string | undefined
  health: Health
  status?: Fields | undefined
}

export interface ResourceBinding extends ApiObject {
  spec: Schedule & { resource: { apiVersion: string; kind: string; namespace: string; name: string } }
  status?: { conditions?: readonly Condition[]; aggregatedStatus?: MemberStatus[] }
}

export interface Work extends ApiObject {
  spec: DispatchOptions & {
    /** The template's plural resource name and UID. */
    template: { resource: string; uid: string }
    workload: { manifests: [Manifest] }
  }
  status?: { conditions?: readonly Condition[]; manifestStatuses?: Pick<MemberStatus, 'health' | 'status'>[] }
}

export const clusters = resourceType<MemberCluster>('cluster.karmada.io/v1alpha1', 'clusters', 'Cluster', false)
export const propagationPolicies = resourceType<PropagationPolicy>('policy.karmada.io/v1alpha1', 'propagationpolicies', 'PropagationPolicy')
export const overridePolicies = resourceType<OverridePolicy>('policy.karmada.io/v1alpha1', 'overridepolicies', 'OverridePolicy')
export const resourceBindings = resourceType<ResourceBinding>('work.karmada.io/v1alpha2', 'resourcebindings', 'ResourceBinding')
export const works = resourceType<Work>('work.karmada.io/v1alpha1', 'works', 'Work')
