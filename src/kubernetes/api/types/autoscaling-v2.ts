/** Kubernetes' autoscaling/v2 as TypeScript sees it. Made by test/generators/api-types.mjs; do not edit. */

import type { LabelSelector, ListMeta, ObjectMeta } from './meta-v1.js'

export interface ContainerResourceMetricSource { container: string; name: string; target: MetricTarget }
export interface ContainerResourceMetricStatus { container: string; current: MetricValueStatus; name: string }
export interface CrossVersionObjectReference { apiVersion?: string | undefined; kind: string; name: string }
export interface ExternalMetricSource { metric: MetricIdentifier; target: MetricTarget }
export interface ExternalMetricStatus { current: MetricValueStatus; metric: MetricIdentifier }
export interface HPAScalingPolicy { periodSeconds: number; type: string; value: number }
export interface HPAScalingRules { policies?: HPAScalingPolicy[] | undefined; selectPolicy?: string | undefined; stabilizationWindowSeconds?: number | undefined; tolerance?: string | undefined }
export interface HorizontalPodAutoscaler { apiVersion: string; kind: string; metadata: ObjectMeta; spec: HorizontalPodAutoscalerSpec; status?: HorizontalPodAutoscalerStatus | undefined }
export interface HorizontalPodAutoscalerBehavior { scaleDown?: HPAScalingRules | undefined; scaleUp?: HPAScalingRules | undefined }
export interface HorizontalPodAutoscalerCondition { lastTransitionTime?: string | undefined; message?: string | undefined; reason?: string | undefined; status: string; type: string; observedGeneration?: number | bigint | undefined }
export interface HorizontalPodAutoscalerList { apiVersion: string; items: HorizontalPodAutoscaler[]; kind: string; metadata: ListMeta }
export interface HorizontalPodAutoscalerSpec { behavior?: HorizontalPodAutoscalerBehavior | undefined; maxReplicas: number; metrics?: MetricSpec[] | undefined; minReplicas?: number | undefined; scaleTargetRef: CrossVersionObjectReference }
export interface HorizontalPodAutoscalerStatus { conditions?: HorizontalPodAutoscalerCondition[] | undefined; currentMetrics?: MetricStatus[] | undefined; currentReplicas?: number | undefined; desiredReplicas: number; lastScaleTime?: string | undefined; observedGeneration?: number | bigint | undefined }
export interface MetricIdentifier { name: string; selector?: LabelSelector | undefined }
export interface MetricSpec { containerResource?: ContainerResourceMetricSource | undefined; external?: ExternalMetricSource | undefined; object?: ObjectMetricSource | undefined; pods?: PodsMetricSource | undefined; resource?: ResourceMetricSource | undefined; type: string }
export interface MetricStatus { containerResource?: ContainerResourceMetricStatus | undefined; external?: ExternalMetricStatus | undefined; object?: ObjectMetricStatus | undefined; pods?: PodsMetricStatus | undefined; resource?: ResourceMetricStatus | undefined; type: string }
export interface MetricTarget { averageUtilization?: number | undefined; averageValue?: string | undefined; type: string; value?: string | undefined }
export interface MetricValueStatus { averageUtilization?: number | undefined; averageValue?: string | undefined; value?: string | undefined }
export interface ObjectMetricSource { describedObject: CrossVersionObjectReference; metric: MetricIdentifier; target: MetricTarget }
export interface ObjectMetricStatus { current: MetricValueStatus; describedObject: CrossVersionObjectReference; metric: MetricIdentifier }
export interface PodsMetricSource { metric: MetricIdentifier; target: MetricTarget }
export interface PodsMetricStatus { current: MetricValueStatus; metric: MetricIdentifier }
export interface ResourceMetricSource { name: string; target: MetricTarget }
export interface ResourceMetricStatus { current: MetricValueStatus; name: string }
