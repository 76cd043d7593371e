/** The types of io.k8s.api.scheduling.v1alpha2. Made by test/generators/api-tables.mjs; do not edit. Notation: src/kubernetes/api/schema/table.ts. */
export const schedulingV1alpha2 = `io.k8s.api.scheduling.v1alpha2 scheduling.k8s.io/v1alpha2
BasicSchedulingPolicy;e
GangSchedulingPolicy minCount!+:i@1=
PodGroup;k kind:s apiVersion:s metadata+:meta.v1/ObjectMeta@1= spec!+:PodGroupSpec@2= status+:PodGroupStatus@3=
PodGroupList;k kind:s apiVersion:s metadata+:meta.v1/ListMeta@1= items!+:[PodGroup@2
PodGroupResourceClaim name!+:s@1= resourceClaimName*:s@2 resourceClaimTemplateName*:s@3
PodGroupResourceClaimStatus name!+:s@1= resourceClaimName*:s@2
PodGroupSchedulingConstraints topology:[TopologyConstraint@1~a
PodGroupSchedulingPolicy;u:basic=Basic,gang=Gang basic*:BasicSchedulingPolicy@1 gang*:GangSchedulingPolicy@2
PodGroupSpec podGroupTemplateRef+*:PodGroupTemplateReference@1 schedulingPolicy!+:PodGroupSchedulingPolicy@2= schedulingConstraints*:PodGroupSchedulingConstraints@3 resourceClaims:[PodGroupResourceClaim@4~m:name^merge,retainKeys:name disruptionMode*:%DisruptionMode%s@5="Pod" priorityClassName:s@6 priority*:i@7
PodGroupStatus conditions:[meta.v1/Condition@1~m:type^merge:type resourceClaimStatuses:[PodGroupResourceClaimStatus@2~m:name^merge,retainKeys:name
PodGroupTemplate name!+:s@1= schedulingPolicy!+:PodGroupSchedulingPolicy@2= schedulingConstraints+*:PodGroupSchedulingConstraints@3 resourceClaims:[PodGroupResourceClaim@4~m:name^merge,retainKeys:name disruptionMode*:%DisruptionMode%s@5 priorityClassName:s@6 priority*:i@7
PodGroupTemplateReference;u:workload=Workload workload+*:WorkloadPodGroupTemplateReference@1
TopologyConstraint key!+:s@1=
TypedLocalObjectReference apiGroup:s@1 kind!+:s@2= name!+:s@3=
Workload;k kind:s apiVersion:s metadata+:meta.v1/ObjectMeta@1= spec!+:WorkloadSpec@2=
WorkloadList;k kind:s apiVersion:s metadata+:meta.v1/ListMeta@1= items!+:[Workload@2
WorkloadPodGroupTemplateReference workloadName!+:s@1= podGroupTemplateName!+:s@2=
WorkloadSpec controllerRef*:TypedLocalObjectReference@1 podGroupTemplates!+:[PodGroupTemplate@2~m:name`
