/**
 * Cluster events that can make a waiting pod schedulable (kube-scheduler framework/events.go, KEP-4247). A plugin registers for the events
 * that could undo its rejections, optionally with a queueing hint that inspects the change.
 */
import { exactJson } from '../../api/codec/exact-json.js'
import { podRequests } from '../../api/scheduling/resources.js'
import type { Node, Pod } from '../../api/types/core-v1.js'
import type { ResourceClaim } from '../../api/types/resource-v1.js'

/** 'Wildcard' matches every plugin. It stands for a timeout or an unclassified change. */
export type ClusterEvent =
  | { readonly type: 'Wildcard' }
  | { readonly type: 'Node'; readonly action: NodeAction; readonly old?: Node; readonly node?: Node }
  /** A pod that is bound to a node. */
  | { readonly type: 'AssignedPod'; readonly action: PodAction; readonly old?: Pod; readonly pod?: Pod }
  /** A pod without a node, which is usually the waiting pod itself. */
  | { readonly type: 'UnscheduledPod'; readonly action: PodAction; readonly old?: Pod; readonly pod?: Pod }
  | { readonly type: 'Namespace'; readonly action: 'Add' | 'UpdateLabel' }
  /** `key` is the object's `namespace/name`, or its name if it is cluster-scoped. */
  | {
      readonly type: StorageKind
      readonly action: 'Add' | 'Update' | 'Delete'
      readonly key: string
    }
  | { readonly type: 'PodGroup'; readonly action: 'Add'; readonly key: string }
  | { readonly type: 'ResourceClaim'; readonly action: 'Add' | 'Update'; readonly old?: ResourceClaim; readonly claim: ResourceClaim }
  | { readonly type: 'ResourceSlice' | 'DeviceClass'; readonly action: 'Add' | 'Update' }

export type StorageKind =
  'PersistentVolumeClaim' | 'PersistentVolume' | 'StorageClass' | 'CSINode' | 'CSIDriver' | 'CSIStorageCapacity' | 'VolumeAttachment'
export type NodeAction =
  'Add' | 'Delete' | 'UpdateAllocatable' | 'UpdateLabel' | 'UpdateTaint' | 'UpdateCondition' | 'UpdateAnnotation' | 'UpdateDeclaredFeature'
export type PodAction =
  | 'Add'
  | 'Delete'
  | 'UpdateLabel'
  | 'UpdateScaleDown'
  | 'UpdateTerminating'
  | 'UpdateGatesEliminated'
  | 'UpdateToleration'
  | 'UpdateGeneratedResourceClaim'
  | 'Update'

/** Classifies a node update into the actions that plugins can register for. */
export function nodeChanges(old: Node, node: Node): NodeAction[] {
  const changes: NodeAction[] = []
  if (differ(old.status?.allocatable, node.status?.allocatable)) changes.push('UpdateAllocatable')
  if (differ(old.metadata.labels, node.metadata.labels)) changes.push('UpdateLabel')
  if (differ(old.spec?.taints, node.spec?.taints) || (old.spec?.unschedulable ?? false) !== (node.spec?.unschedulable ?? false))
    changes.push('UpdateTaint')
  if (differ(conditionsOf(old), conditionsOf(node))) changes.push('UpdateCondition')
  if (differ(old.metadata.annotations, node.metadata.annotations)) changes.push('UpdateAnnotation')
  if (differ(old.status?.declaredFeatures, node.status?.declaredFeatures)) changes.push('UpdateDeclaredFeature')
  return changes
}

/** Classifies a pod update into the actions that plugins can register for. */
export function podChanges(old: Pod, pod: Pod): PodAction[] {
  const changes: PodAction[] = []
  if (differ(old.metadata.labels, pod.metadata.labels)) changes.push('UpdateLabel')
  if (!old.metadata.deletionTimestamp && pod.metadata.deletionTimestamp) changes.push('UpdateTerminating')
  const before = podRequests(old)
  for (const [name, amount] of podRequests(pod)) if (amount < (before.get(name) ?? 0)) before.set('', 1)
  if (before.get('') === 1) changes.push('UpdateScaleDown')
  if ((old.spec?.schedulingGates ?? []).length > 0 && (pod.spec?.schedulingGates ?? []).length === 0) changes.push('UpdateGatesEliminated')
  if (differ(old.spec?.tolerations, pod.spec?.tolerations)) changes.push('UpdateToleration')
  if (differ(old.status?.resourceClaimStatuses, pod.status?.resourceClaimStatuses)) changes.push('UpdateGeneratedResourceClaim')
  return changes
}

/** Keeps only type and status, so that a heartbeat does not count as a change. */
function conditionsOf(node: Node): unknown {
  return (node.status?.conditions ?? []).map(({ type, status }) => [type, status])
}

function differ(a: unknown, b: unknown): boolean {
  return a !== b && exactJson(a) !== exactJson(b)
}
