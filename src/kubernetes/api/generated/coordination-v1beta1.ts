/** The types of io.k8s.api.coordination.v1beta1. Made by test/generators/api-tables.mjs; do not edit. Notation: src/kubernetes/api/schema/table.ts. */
export const coordinationV1beta1 = `io.k8s.api.coordination.v1beta1 coordination.k8s.io/v1beta1
LeaseCandidate;k kind:s apiVersion:s metadata+:meta.v1/ObjectMeta@1= spec!+:LeaseCandidateSpec@2=
LeaseCandidateList;k kind:s apiVersion:s metadata+:meta.v1/ListMeta@1= items!+:[LeaseCandidate@2
LeaseCandidateSpec leaseName!+:s@1= pingTime*:m@2 renewTime*:m@3 binaryVersion!+:s@4= emulationVersion:s@5 strategy!:%v1.CoordinatedLeaseStrategy%s@6`
