/** The types of io.k8s.api.storage.v1beta1. Made by test/generators/api-tables.mjs; do not edit. Notation: src/kubernetes/api/schema/table.ts. */
export const storageV1beta1 = `io.k8s.api.storage.v1beta1 storage.k8s.io/v1beta1
VolumeAttributesClass;k kind:s apiVersion:s metadata+:meta.v1/ObjectMeta@1= driverName!+:s@2= parameters:{s@3
VolumeAttributesClassList;k kind:s apiVersion:s metadata+:meta.v1/ListMeta@1= items!+:[VolumeAttributesClass@2`
