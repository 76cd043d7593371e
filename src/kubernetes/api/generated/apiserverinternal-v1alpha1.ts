/** The types of io.k8s.api.apiserverinternal.v1alpha1. Made by test/generators/api-tables.mjs; do not edit. Notation: src/kubernetes/api/schema/table.ts. */
export const apiserverinternalV1alpha1 = `io.k8s.api.apiserverinternal.v1alpha1 internal.apiserver.k8s.io/v1alpha1
ServerStorageVersion apiServerID!:s@1 encodingVersion!:s@2 decodableVersions!:[s@3~s servedVersions:[s@4~s
StorageVersion;k kind:s apiVersion:s metadata!+:meta.v1/ObjectMeta@1= spec+:StorageVersionSpec@2= status+:StorageVersionStatus@3=
StorageVersionCondition type!+:%StorageVersionConditionType%s@1= status!+:%ConditionStatus%s@2= observedGeneration:l@3 lastTransitionTime+:t@4 reason!+:s@5= message!:s@6
StorageVersionList;k kind:s apiVersion:s metadata+:meta.v1/ListMeta@1= items!+:[StorageVersion@2
StorageVersionSpec;e
StorageVersionStatus storageVersions:[ServerStorageVersion@1~m:apiServerID commonEncodingVersion*:s@2 conditions:[StorageVersionCondition@3~m:type`
