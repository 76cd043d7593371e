/** Kubernetes' certificates/v1 as TypeScript sees it. Made by test/generators/api-types.mjs; do not edit. */

import type { Condition, ListMeta, ObjectMeta } from './meta-v1.js'

export interface CertificateSigningRequest { apiVersion: string; kind: string; metadata: ObjectMeta; spec: CertificateSigningRequestSpec; status?: CertificateSigningRequestStatus | undefined }
export interface CertificateSigningRequestCondition { lastTransitionTime?: string | undefined; lastUpdateTime?: string | undefined; message?: string | undefined; reason?: string | undefined; status: string; type: string }
export interface CertificateSigningRequestList { apiVersion: string; items: CertificateSigningRequest[]; kind: string; metadata: ListMeta }
export interface CertificateSigningRequestSpec { expirationSeconds?: number | undefined; extra?: Record<string, string[]> | undefined; groups?: string[] | undefined; request: string; signerName: string; uid?: string | undefined; usages?: string[] | undefined; username?: string | undefined }
export interface CertificateSigningRequestStatus { certificate?: string | undefined; conditions?: CertificateSigningRequestCondition[] | undefined }
export interface ClusterTrustBundle { kind: string; apiVersion: string; metadata: ObjectMeta; spec: ClusterTrustBundleSpec }
export interface ClusterTrustBundleList { kind: string; apiVersion: string; metadata: ListMeta; items: ClusterTrustBundle[] }
export interface ClusterTrustBundleSpec { signerName?: string | undefined; trustBundle: string }
export interface PodCertificateRequest { kind: string; apiVersion: string; metadata: ObjectMeta; spec: PodCertificateRequestSpec; status?: PodCertificateRequestStatus | undefined }
export interface PodCertificateRequestList { kind: string; apiVersion: string; metadata: ListMeta; items: PodCertificateRequest[] }
export interface PodCertificateRequestSpec { signerName: string; podName: string; podUID: string; serviceAccountName: string; serviceAccountUID: string; nodeName: string; nodeUID: string; maxExpirationSeconds?: number | undefined; stubPKCS10Request: string; unverifiedUserAnnotations?: Record<string, string> | undefined }
export interface PodCertificateRequestStatus { conditions?: Condition[] | undefined; certificateChain?: string | undefined; notBefore?: string | undefined; beginRefreshAt?: string | undefined; notAfter?: string | undefined }
