/** Kubernetes' certificates/v1beta1 as TypeScript sees it. Made by test/generators/api-types.mjs; do not edit. */

import type { Condition, ListMeta, ObjectMeta } from './meta-v1.js'

export interface ClusterTrustBundle { apiVersion: string; kind: string; metadata: ObjectMeta; spec: ClusterTrustBundleSpec }
export interface ClusterTrustBundleList { apiVersion: string; items: ClusterTrustBundle[]; kind: string; metadata: ListMeta }
export interface ClusterTrustBundleSpec { signerName?: string | undefined; trustBundle: string }
export interface PodCertificateRequest { apiVersion: string; kind: string; metadata: ObjectMeta; spec: PodCertificateRequestSpec; status?: PodCertificateRequestStatus | undefined }
export interface PodCertificateRequestList { apiVersion: string; items: PodCertificateRequest[]; kind: string; metadata: ListMeta }
export interface PodCertificateRequestSpec { maxExpirationSeconds?: number | undefined; nodeName: string; nodeUID: string; pkixPublicKey?: string | undefined; podName: string; podUID: string; proofOfPossession?: string | undefined; serviceAccountName: string; serviceAccountUID: string; signerName: string; stubPKCS10Request: string; unverifiedUserAnnotations?: Record<string, string> | undefined }
export interface PodCertificateRequestStatus { beginRefreshAt?: string | undefined; certificateChain?: string | undefined; conditions?: Condition[] | undefined; notAfter?: string | undefined; notBefore?: string | undefined }
