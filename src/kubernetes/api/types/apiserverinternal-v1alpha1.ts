/** Kubernetes' apiserverinternal/v1alpha1 as TypeScript sees it. Made by test/generators/api-types.mjs; do not edit. */

import type { ListMeta, ObjectMeta } from './meta-v1.js'

export interface ServerStorageVersion { apiServerID: string; decodableVersions: string[]; encodingVersion: string; servedVersions?: string[] | undefined }
export interface StorageVersion { apiVersion: string; kind: string; metadata: ObjectMeta; spec?: StorageVersionSpec | undefined; status?: StorageVersionStatus | undefined }
export interface StorageVersionCondition { lastTransitionTime?: string | undefined; message: string; observedGeneration?: number | bigint | undefined; reason: string; status: string; type: string }
export interface StorageVersionList { apiVersion: string; items: StorageVersion[]; kind: string; metadata: ListMeta }
export type StorageVersionSpec = Record<string, unknown>
export interface StorageVersionStatus { commonEncodingVersion?: string | undefined; conditions?: StorageVersionCondition[] | undefined; storageVersions?: ServerStorageVersion[] | undefined }
