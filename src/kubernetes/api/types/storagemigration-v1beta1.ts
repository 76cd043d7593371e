/** Kubernetes' storagemigration/v1beta1 as TypeScript sees it. Made by test/generators/api-types.mjs; do not edit. */

import type { Condition, GroupResource, ListMeta, ObjectMeta } from './meta-v1.js'

export interface StorageVersionMigration { apiVersion: string; kind: string; metadata: ObjectMeta; spec?: StorageVersionMigrationSpec | undefined; status?: StorageVersionMigrationStatus | undefined }
export interface StorageVersionMigrationList { apiVersion: string; items: StorageVersionMigration[]; kind: string; metadata: ListMeta }
export interface StorageVersionMigrationSpec { resource: GroupResource }
export interface StorageVersionMigrationStatus { conditions?: Condition[] | undefined; resourceVersion?: string | undefined }
