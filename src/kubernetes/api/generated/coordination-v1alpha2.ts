/** The types of io.k8s.api.coordination.v1alpha2. Made by test/generators/api-tables.mjs; do not edit. Notation: src/kubernetes/api/schema/table.ts. */
export const coordinationV1alpha2 = `io.k8s.api.coordination.v1alpha2 coordination.k8s.io/v1alpha2
LeaseCandidate;k kind:s apiVersion:s metadata+:meta.v1/ObjectMeta@1= spec!+:LeaseCandidateSpec@2=
LeaseCandidateList;k kind:s apiVersion:s metadata+:meta.v1/ListMeta@1= items!+:[LeaseCandidate@2
LeaseCandidateSpec leaseName!+:s@1= pingTime*:m@2 renewTime*:m@3 binaryVersion!+:s@4= emulationVersion:s@5 strategy!:%v1.CoordinatedLeaseStrategy%s@6`
