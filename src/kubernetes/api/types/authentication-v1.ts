/** Kubernetes' authentication/v1 as TypeScript sees it. Made by test/generators/api-types.mjs; do not edit. */

import type { ObjectMeta } from './meta-v1.js'

export interface BoundObjectReference { apiVersion?: string | undefined; kind?: string | undefined; name?: string | undefined; uid?: string | undefined }
export interface SelfSubjectReview { apiVersion: string; kind: string; metadata: ObjectMeta; status?: SelfSubjectReviewStatus | undefined }
export interface SelfSubjectReviewStatus { userInfo?: UserInfo | undefined }
export interface TokenRequest { apiVersion: string; kind: string; metadata: ObjectMeta; spec?: TokenRequestSpec | undefined; status?: TokenRequestStatus | undefined }
export interface TokenRequestSpec { audiences?: string[] | undefined; boundObjectRef?: BoundObjectReference | undefined; expirationSeconds?: number | undefined; attestations?: Record<string, string[]> | undefined }
export interface TokenRequestStatus { expirationTimestamp?: string | undefined; token?: string | undefined }
export interface TokenReview { apiVersion: string; kind: string; metadata: ObjectMeta; spec: TokenReviewSpec; status?: TokenReviewStatus | undefined }
export interface TokenReviewSpec { audiences?: string[] | undefined; token: string }
export interface TokenReviewStatus { audiences?: string[] | undefined; authenticated?: boolean | undefined; error?: string | undefined; user?: UserInfo | undefined }
export interface UserInfo { extra?: Record<string, string[]> | undefined; groups?: string[] | undefined; uid?: string | undefined; username?: string | undefined }
