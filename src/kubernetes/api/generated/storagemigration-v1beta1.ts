/** The types of io.k8s.api.storagemigration.v1beta1. Made by test/generators/api-tables.mjs; do not edit. Notation: src/kubernetes/api/schema/table.ts. */
export const storagemigrationV1beta1 = `io.k8s.api.storagemigration.v1beta1 storagemigration.k8s.io/v1beta1
StorageVersionMigration;k kind:s apiVersion:s metadata+:meta.v1/ObjectMeta@1= spec+:StorageVersionMigrationSpec@2= status+:StorageVersionMigrationStatus@3=
StorageVersionMigrationList;k kind:s apiVersion:s metadata+:meta.v1/ListMeta@1= items!+:[StorageVersionMigration@2
StorageVersionMigrationSpec resource!+:meta.v1/GroupResource@1=
StorageVersionMigrationStatus conditions:[meta.v1/Condition@1~m:type^merge:type resourceVersion:s@2`
