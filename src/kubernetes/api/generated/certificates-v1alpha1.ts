/** The types of io.k8s.api.certificates.v1alpha1. Made by test/generators/api-tables.mjs; do not edit. Notation: src/kubernetes/api/schema/table.ts. */
export const certificatesV1alpha1 = `io.k8s.api.certificates.v1alpha1 certificates.k8s.io/v1alpha1
ClusterTrustBundle;k kind:s apiVersion:s metadata+:meta.v1/ObjectMeta@1= spec!+:ClusterTrustBundleSpec@2=
ClusterTrustBundleList;k kind:s apiVersion:s metadata+:meta.v1/ListMeta@1= items!+:[ClusterTrustBundle@2
ClusterTrustBundleSpec signerName:s@1 trustBundle!+:s@2=`
