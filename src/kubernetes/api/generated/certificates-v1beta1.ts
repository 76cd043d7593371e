/** The types of io.k8s.api.certificates.v1beta1. Made by test/generators/api-tables.mjs; do not edit. Notation: src/kubernetes/api/schema/table.ts. */
export const certificatesV1beta1 = `io.k8s.api.certificates.v1beta1 certificates.k8s.io/v1beta1
ClusterTrustBundle;k kind:s apiVersion:s metadata+:meta.v1/ObjectMeta@1= spec!+:ClusterTrustBundleSpec@2=
ClusterTrustBundleList;k kind:s apiVersion:s metadata+:meta.v1/ListMeta@1= items!+:[ClusterTrustBundle@2
ClusterTrustBundleSpec signerName:s@1 trustBundle!+:s@2=
PodCertificateRequest;k kind:s apiVersion:s metadata+:meta.v1/ObjectMeta@1= spec!+:PodCertificateRequestSpec@2= status+:PodCertificateRequestStatus@3=
PodCertificateRequestList;k kind:s apiVersion:s metadata+:meta.v1/ListMeta@1= items!+:[PodCertificateRequest@2
PodCertificateRequestSpec signerName!+:s@1= podName!+:s@2= podUID!+:%types.UID%s@3= serviceAccountName!+:s@4= serviceAccountUID!+:%types.UID%s@5= nodeName!+:s@6= nodeUID!+:%types.UID%s@7= maxExpirationSeconds*:i@8=86400 pkixPublicKey+:y@9 proofOfPossession+:y@10 stubPKCS10Request!+:y@12 unverifiedUserAnnotations:{s@11
PodCertificateRequestStatus conditions:[meta.v1/Condition@1~m:type^merge:type certificateChain:s@2 notBefore*:t@4 beginRefreshAt*:t@5 notAfter*:t@6`
