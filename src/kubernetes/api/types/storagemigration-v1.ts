/** Kubernetes' storagemigration/v1 as TypeScript sees it. Made by test/generators/api-types.mjs; do not edit. */

import type { Condition, GroupResource, ListMeta, ObjectMeta } from './meta-v1.js'

export interface StorageVersionMigration { kind: string; apiVersion: string; metadata: ObjectMeta; spec?: StorageVersionMigrationSpec | undefined; status?: StorageVersionMigrationStatus | undefined }
export interface StorageVersionMigrationList { kind: string; apiVersion: string; metadata: ListMeta; items: StorageVersionMigration[] }
export interface StorageVersionMigrationSpec { resource: GroupResource }
export interface StorageVersionMigrationStatus { conditions?: Condition[] | undefined; resourceVersion?: string | undefined }
