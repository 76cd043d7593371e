/** Kubernetes' batch/v1 as TypeScript sees it. Made by test/generators/api-types.mjs; do not edit. */

import type { ObjectReference, PodTemplateSpec } from './core-v1.js'
import type { LabelSelector, ListMeta, ObjectMeta } from './meta-v1.js'
import type { WorkloadPodGroupDisruptionMode, WorkloadPodGroupResourceClaim, WorkloadPodGroupSchedulingConstraints, WorkloadPodGroupSchedulingPolicy } from './scheduling-v1alpha3.js'

export interface CronJob { apiVersion: string; kind: string; metadata: ObjectMeta; spec: CronJobSpec; status?: CronJobStatus | undefined }
export interface CronJobList { apiVersion: string; items: CronJob[]; kind: string; metadata: ListMeta }
export interface CronJobSpec { concurrencyPolicy?: string | undefined; failedJobsHistoryLimit?: number | undefined; jobTemplate: JobTemplateSpec; schedule: string; startingDeadlineSeconds?: number | bigint | undefined; successfulJobsHistoryLimit?: number | undefined; suspend?: boolean | undefined; timeZone?: string | undefined }
export interface CronJobStatus { active?: ObjectReference[] | undefined; lastScheduleTime?: string | undefined; lastSuccessfulTime?: string | undefined }
export interface Job { apiVersion: string; kind: string; metadata: ObjectMeta; spec?: JobSpec | undefined; status?: JobStatus | undefined }
export interface JobCondition { lastProbeTime?: string | undefined; lastTransitionTime?: string | undefined; message?: string | undefined; reason?: string | undefined; status: string; type: string }
export interface JobList { apiVersion: string; items: Job[]; kind: string; metadata: ListMeta }
export interface JobSchedulingConfiguration { schedulingPolicy?: WorkloadPodGroupSchedulingPolicy | undefined; schedulingConstraints?: WorkloadPodGroupSchedulingConstraints | undefined; disruptionMode?: WorkloadPodGroupDisruptionMode | undefined; resourceClaims?: WorkloadPodGroupResourceClaim[] | undefined }
export interface JobSpec { activeDeadlineSeconds?: number | bigint | undefined; backoffLimit?: number | undefined; backoffLimitPerIndex?: number | undefined; completionMode?: string | undefined; completions?: number | undefined; managedBy?: string | undefined; manualSelector?: boolean | undefined; maxFailedIndexes?: number | undefined; parallelism?: number | undefined; podFailurePolicy?: PodFailurePolicy | undefined; podReplacementPolicy?: string | undefined; selector?: LabelSelector | undefined; successPolicy?: SuccessPolicy | undefined; suspend?: boolean | undefined; template: PodTemplateSpec; ttlSecondsAfterFinished?: number | undefined; scheduling?: JobSchedulingConfiguration | undefined }
export interface JobStatus { active?: number | undefined; completedIndexes?: string | undefined; completionTime?: string | undefined; conditions?: JobCondition[] | undefined; failed?: number | undefined; failedIndexes?: string | undefined; ready?: number | undefined; startTime?: string | undefined; succeeded?: number | undefined; terminating?: number | undefined; uncountedTerminatedPods?: UncountedTerminatedPods | undefined }
export interface JobTemplateSpec { metadata?: Partial<ObjectMeta> | undefined; spec?: JobSpec | undefined }
export interface PodFailurePolicy { rules: PodFailurePolicyRule[] }
export interface PodFailurePolicyOnExitCodesRequirement { containerName?: string | undefined; operator: string; values: number[] }
export interface PodFailurePolicyOnPodConditionsPattern { status?: string | undefined; type: string }
export interface PodFailurePolicyRule { action: string; onExitCodes?: PodFailurePolicyOnExitCodesRequirement | undefined; onPodConditions?: PodFailurePolicyOnPodConditionsPattern[] | undefined }
export interface SuccessPolicy { rules: SuccessPolicyRule[] }
export interface SuccessPolicyRule { succeededCount?: number | undefined; succeededIndexes?: string | undefined }
export interface UncountedTerminatedPods { failed?: string[] | undefined; succeeded?: string[] | undefined }
