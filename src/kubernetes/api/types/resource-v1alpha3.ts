/** Kubernetes' resource/v1alpha3 as TypeScript sees it. Made by test/generators/api-types.mjs; do not edit. */

import type { Condition, ListMeta, ObjectMeta } from './meta-v1.js'

export interface DeviceTaint { effect: string; key: string; timeAdded?: string | undefined; value?: string | undefined }
export interface DeviceTaintRule { apiVersion: string; kind: string; metadata: ObjectMeta; spec: DeviceTaintRuleSpec; status?: DeviceTaintRuleStatus | undefined }
export interface DeviceTaintRuleList { apiVersion: string; items: DeviceTaintRule[]; kind: string; metadata: ListMeta }
export interface DeviceTaintRuleSpec { deviceSelector?: DeviceTaintSelector | undefined; taint: DeviceTaint }
export interface DeviceTaintRuleStatus { conditions?: Condition[] | undefined }
export interface DeviceTaintSelector { device?: string | undefined; driver?: string | undefined; pool?: string | undefined }
export interface PartitionTypeStatus { attribute: string; type: string; total: number; allocatable: number }
export interface PoolStatus { allocatedDevices?: number | undefined; availableDevices?: number | undefined; driver: string; generation: number | bigint; nodeName?: string | undefined; poolName: string; resourceSliceCount?: number | undefined; totalDevices?: number | undefined; unavailableDevices?: number | undefined; validationError?: string | undefined; partitionSummary?: PartitionTypeStatus[] | undefined; shareableSummary?: ShareableSummaryStatus | undefined }
export interface ResourcePoolStatusRequest { apiVersion: string; kind: string; metadata: ObjectMeta; spec: ResourcePoolStatusRequestSpec; status?: ResourcePoolStatusRequestStatus | undefined }
export interface ResourcePoolStatusRequestList { apiVersion: string; items: ResourcePoolStatusRequest[]; kind: string; metadata: ListMeta }
export interface ResourcePoolStatusRequestSpec { driver: string; limit?: number | undefined; poolName?: string | undefined; defaultPartitionTypeAttribute?: string | undefined }
export interface ResourcePoolStatusRequestStatus { conditions?: Condition[] | undefined; poolCount: number; pools?: PoolStatus[] | undefined }
export interface ShareableCapacityStatus { name: string; total: string; consumed: string; available: string }
export interface ShareableSummaryStatus { fullyAvailableDevices: number; partiallyAvailableDevices: number; capacity?: ShareableCapacityStatus[] | undefined }
