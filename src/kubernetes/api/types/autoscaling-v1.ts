/** Kubernetes' autoscaling/v1 as TypeScript sees it. Made by test/generators/api-types.mjs; do not edit. */

import type { ListMeta, ObjectMeta } from './meta-v1.js'

export interface CrossVersionObjectReference { apiVersion?: string | undefined; kind: string; name: string }
export interface HorizontalPodAutoscaler { apiVersion: string; kind: string; metadata: ObjectMeta; spec: HorizontalPodAutoscalerSpec; status?: HorizontalPodAutoscalerStatus | undefined }
export interface HorizontalPodAutoscalerList { apiVersion: string; items: HorizontalPodAutoscaler[]; kind: string; metadata: ListMeta }
export interface HorizontalPodAutoscalerSpec { maxReplicas: number; minReplicas?: number | undefined; scaleTargetRef: CrossVersionObjectReference; targetCPUUtilizationPercentage?: number | undefined }
export interface HorizontalPodAutoscalerStatus { currentCPUUtilizationPercentage?: number | undefined; currentReplicas: number; desiredReplicas: number; lastScaleTime?: string | undefined; observedGeneration?: number | bigint | undefined }
export interface Scale { apiVersion: string; kind: string; metadata: ObjectMeta; spec?: ScaleSpec | undefined; status?: ScaleStatus | undefined }
export interface ScaleSpec { replicas?: number | undefined }
export interface ScaleStatus { replicas: number; selector?: string | undefined }
