/** The types of io.k8s.api.resource.v1alpha3. Made by test/generators/api-tables.mjs; do not edit. Notation: src/kubernetes/api/schema/table.ts. */
export const resourceV1alpha3 = `io.k8s.api.resource.v1alpha3 resource.k8s.io/v1alpha3
DeviceTaint key!+:s@1= value:s@2 effect!+:%DeviceTaintEffect%s@3= timeAdded*:t@4
DeviceTaintRule;k kind:s apiVersion:s metadata+:meta.v1/ObjectMeta@1= spec!+:DeviceTaintRuleSpec@2= status+:DeviceTaintRuleStatus@3=
DeviceTaintRuleList;k kind:s apiVersion:s metadata+:meta.v1/ListMeta@1= items!+:[DeviceTaintRule@2
DeviceTaintRuleSpec deviceSelector*:DeviceTaintSelector@1 taint!+:DeviceTaint@2=
DeviceTaintRuleStatus conditions:[meta.v1/Condition@1~m:type^merge:type
DeviceTaintSelector driver*:s@2 pool*:s@3 device*:s@4
PoolStatus driver!:s@1 poolName!:s@2 generation!+:l@9= resourceSliceCount*:i@8 totalDevices*:i@4 allocatedDevices*:i@5 availableDevices*:i@6 unavailableDevices*:i@7 nodeName*:s@3 validationError*:s@10
ResourcePoolStatusRequest;k kind:s apiVersion:s metadata!+:meta.v1/ObjectMeta@1= spec!+:ResourcePoolStatusRequestSpec@2= status*:ResourcePoolStatusRequestStatus@3
ResourcePoolStatusRequestList;k kind:s apiVersion:s metadata+:meta.v1/ListMeta@1= items!+:[ResourcePoolStatusRequest@2
ResourcePoolStatusRequestSpec driver!+:s@1= poolName*:s@2 limit*:i@3=100
ResourcePoolStatusRequestStatus poolCount!*:i@6 pools:[PoolStatus@2~a conditions:[meta.v1/Condition@3~m:type^merge:type`
