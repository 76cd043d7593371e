/** Kubernetes' coordination/v1beta1 as TypeScript sees it. Made by test/generators/api-types.mjs; do not edit. */

import type { ListMeta, ObjectMeta } from './meta-v1.js'

export interface LeaseCandidate { apiVersion: string; kind: string; metadata: ObjectMeta; spec: LeaseCandidateSpec }
export interface LeaseCandidateList { apiVersion: string; items: LeaseCandidate[]; kind: string; metadata: ListMeta }
export interface LeaseCandidateSpec { binaryVersion: string; emulationVersion?: string | undefined; leaseName: string; pingTime?: string | undefined; renewTime?: string | undefined; strategy: string }
