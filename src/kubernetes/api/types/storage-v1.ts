/** Kubernetes' storage/v1 as TypeScript sees it. Made by test/generators/api-types.mjs; do not edit. */

import type { PersistentVolumeSpec, TopologySelectorTerm } from './core-v1.js'
import type { LabelSelector, ListMeta, ObjectMeta } from './meta-v1.js'

export interface CSIDriver { apiVersion: string; kind: string; metadata: ObjectMeta; spec: CSIDriverSpec }
export interface CSIDriverList { apiVersion: string; items: CSIDriver[]; kind: string; metadata: ListMeta }
export interface CSIDriverSpec { attachRequired?: boolean | undefined; fsGroupPolicy?: string | undefined; nodeAllocatableUpdatePeriodSeconds?: number | bigint | undefined; podInfoOnMount?: boolean | undefined; preventPodSchedulingIfMissing?: boolean | undefined; requiresRepublish?: boolean | undefined; seLinuxMount?: boolean | undefined; serviceAccountTokenInSecrets?: boolean | undefined; storageCapacity?: boolean | undefined; tokenRequests?: TokenRequest[] | undefined; volumeLifecycleModes?: string[] | undefined }
export interface CSINode { apiVersion: string; kind: string; metadata: ObjectMeta; spec: CSINodeSpec; status?: CSINodeStatus | undefined }
export interface CSINodeDriver { allocatable?: VolumeNodeResources | undefined; name: string; nodeID: string; topologyKeys?: string[] | undefined }
export interface CSINodeList { apiVersion: string; items: CSINode[]; kind: string; metadata: ListMeta }
export interface CSINodeSpec { drivers: CSINodeDriver[] }
export interface CSINodeStatus { storageHealth?: StorageHealth[] | undefined }
export interface CSIStorageCapacity { apiVersion: string; capacity?: string | undefined; kind: string; maximumVolumeSize?: string | undefined; metadata: ObjectMeta; nodeTopology?: LabelSelector | undefined; storageClassName: string }
export interface CSIStorageCapacityList { apiVersion: string; items: CSIStorageCapacity[]; kind: string; metadata: ListMeta }
export interface StorageClass { allowVolumeExpansion?: boolean | undefined; allowedTopologies?: TopologySelectorTerm[] | undefined; apiVersion: string; kind: string; metadata: ObjectMeta; mountOptions?: string[] | undefined; parameters?: Record<string, string> | undefined; provisioner: string; reclaimPolicy?: string | undefined; volumeBindingMode?: string | undefined }
export interface StorageClassList { apiVersion: string; items: StorageClass[]; kind: string; metadata: ListMeta }
export interface StorageHealth { name: string; healthConditions?: StorageHealthCondition[] | undefined }
export interface StorageHealthCondition { status: string; reason: string; message?: string | undefined; accessMode?: string | undefined; volumeMode?: string | undefined; lastTransitionTime?: string | undefined }
export interface TokenRequest { audience: string; expirationSeconds?: number | undefined }
export interface VolumeAttachment { apiVersion: string; kind: string; metadata: ObjectMeta; spec: VolumeAttachmentSpec; status?: VolumeAttachmentStatus | undefined }
export interface VolumeAttachmentList { apiVersion: string; items: VolumeAttachment[]; kind: string; metadata: ListMeta }
export interface VolumeAttachmentSource { inlineVolumeSpec?: PersistentVolumeSpec | undefined; persistentVolumeName?: string | undefined }
export interface VolumeAttachmentSpec { attacher: string; nodeName: string; source: VolumeAttachmentSource }
export interface VolumeAttachmentStatus { attachError?: VolumeError | undefined; attached: boolean; attachmentMetadata?: Record<string, string> | undefined; detachError?: VolumeError | undefined }
export interface VolumeAttributesClass { apiVersion: string; driverName: string; kind: string; metadata: ObjectMeta; parameters?: Record<string, string> | undefined }
export interface VolumeAttributesClassList { apiVersion: string; items: VolumeAttributesClass[]; kind: string; metadata: ListMeta }
export interface VolumeError { errorCode?: number | undefined; message?: string | undefined; time?: string | undefined }
export interface VolumeNodeResources { count?: number | undefined }
