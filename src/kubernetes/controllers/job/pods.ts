/** Helpers for a Job's pods: completion indexes, failure detection, the pod failure policy, and building new pods. */

import { maxOf } from '../../../base/lists.js'
import { parseTime } from '../../api/meta/time.js'
import type { Job, PodFailurePolicyRule } from '../../api/types/batch-v1.js'
import type { Container, ContainerStatus, Pod } from '../../api/types/core-v1.js'
import { controllerReference } from '../framework/ownership.js'
import { podCondition, podFromTemplate, sidecarStatuses } from '../framework/pods.js'

export const trackingFinalizer = 'batch.kubernetes.io/job-tracking'
const indexAnnotation = 'batch.kubernetes.io/job-completion-index'
const failureCountAnnotation = 'batch.kubernetes.io/job-index-failure-count'
export const ignoredFailureCountAnnotation = 'batch.kubernetes.io/job-index-ignored-failure-count'

/** A longer generateName is truncated, which would cut off the index. */
const generateNameLengthMax = 58

export function isIndexed({ spec }: Job): boolean {
  return spec?.completionMode === 'Indexed'
}

/** Returns spec.completions. Without it, the success of any pod completes the Job. */
export function completionsOf({ spec }: Job): number | undefined {
  return spec?.completions
}

export function isTracked({ metadata }: Pod): boolean {
  return metadata.finalizers?.includes(trackingFinalizer) ?? false
}

/** Returns the pod's completion index, if it is valid and below `completions`. */
export function indexOf({ metadata }: Pod, completions = Number.POSITIVE_INFINITY): number | undefined {
  const text = metadata.annotations?.[indexAnnotation]
  if (text === undefined || !/^\d+$/.test(text)) return undefined
  return Number(text) < completions ? Number(text) : undefined
}

/** Pods of an Indexed Job count only while their index is below spec.completions, which can shrink. */
export function isCountable(pod: Pod, job: Job): boolean {
  return !isIndexed(job) || indexOf(pod, completionsOf(job)) !== undefined
}

export function failureCountOf({ metadata }: Pod, annotation = failureCountAnnotation): number {
  return Math.max(0, Number(metadata.annotations?.[annotation]) || 0)
}

/** Reports whether the Job replaces a pod only once it has failed, instead of as soon as it is terminating. */
export function replacesOnlyFailed({ spec }: Job): boolean {
  return spec?.podReplacementPolicy === 'Failed' || spec?.podFailurePolicy !== undefined
}

/** A terminating pod that has not succeeded counts as failed too, unless the Job replaces only failed pods. */
export function isPodFailed(pod: Pod, job: Job): boolean {
  if (pod.status?.phase === 'Failed') return true
  if (replacesOnlyFailed(job)) return false
  return pod.metadata.deletionTimestamp !== undefined && pod.status?.phase !== 'Succeeded'
}

/** Returns when the pod finished: the exit of its last container, or else its loss of readiness, its deletion or its creation. */
export function finishedAt(pod: Pod, now: number): number {
  const { metadata, status } = pod
  const exits = [...(status?.containerStatuses ?? []), ...sidecarStatuses(pod)].map(({ state }) => parseTime(state?.terminated?.finishedAt))
  if (exits.length > 0 && exits.every((time) => time !== undefined)) return maxOf(exits)
  const ready = podCondition(pod, 'Ready')
  const unreadySince = ready?.status === 'False' ? parseTime(ready.lastTransitionTime) : undefined
  if (unreadySince !== undefined) return unreadySince
  const deleted = parseTime(metadata.deletionTimestamp)
  if (deleted !== undefined) return Math.min(now, deleted - Number(metadata.deletionGracePeriodSeconds ?? 0) * 1000)
  return parseTime(metadata.creationTimestamp) ?? now
}

export interface PolicyMatch {
  readonly action: 'FailJob' | 'FailIndex' | 'Ignore' | 'Count'
  readonly message: string
}

/** Returns the first rule of the Job's podFailurePolicy that matches a failed pod, if any. */
export function matchFailurePolicy({ spec }: Job, pod: Pod): PolicyMatch | undefined {
  if (pod.status?.phase !== 'Failed') return undefined
  for (const [at, rule] of (spec?.podFailurePolicy?.rules ?? []).entries()) {
    const description = matchRule(rule, pod)
    if (description)
      return { action: rule.action as PolicyMatch['action'], message: `${description} matching ${rule.action} rule at index ${at}` }
  }
  return undefined
}

function matchRule({ onExitCodes, onPodConditions }: PodFailurePolicyRule, pod: Pod): string | undefined {
  const { name, namespace } = pod.metadata
  if (onExitCodes) {
    const statuses = [...(pod.status?.containerStatuses ?? []), ...(pod.status?.initContainerStatuses ?? [])]
    const hit = statuses.find((one) => matchExitCode(onExitCodes, one))
    return hit && `Container ${hit.name} for pod ${namespace}/${name} failed with exit code ${hit.state?.terminated?.exitCode}`
  }
  const condition = pod.status?.conditions?.find((one) =>
    onPodConditions?.some(({ type, status = 'True' }) => type === one.type && status === one.status),
  )
  return condition && `Pod ${namespace}/${name} has condition ${condition.type}`
}

function matchExitCode(
  { containerName, operator, values }: NonNullable<PodFailurePolicyRule['onExitCodes']>,
  { name, state }: ContainerStatus,
): boolean {
  const code = state?.terminated?.exitCode
  if (code === undefined || code === 0 || (containerName !== undefined && containerName !== name)) return false
  return operator === 'In' ? values.includes(code) : operator === 'NotIn' ? !values.includes(code) : false
}

/** A pod to create. For an Indexed Job it has the index and the index's earlier failure counts. */
export interface PodRequest {
  readonly index?: number
  readonly failures?: number
  readonly ignoredFailures?: number
}

export function podFor(job: Job, { index, failures, ignoredFailures }: PodRequest): Pod {
  const { name, namespace = '' } = job.metadata
  const prefix = index === undefined ? `${name}-` : `${name.slice(0, generateNameLengthMax - `-${index}-`.length)}-${index}-`
  const pod = podFromTemplate(job.spec?.template ?? {}, namespace, prefix, controllerReference(job))
  pod.metadata.finalizers = [...new Set([...(pod.metadata.finalizers ?? []), trackingFinalizer])]
  if (index === undefined) return pod
  pod.metadata.annotations = {
    ...pod.metadata.annotations,
    [indexAnnotation]: String(index),
    ...(failures === undefined ? {} : { [failureCountAnnotation]: String(failures) }),
    ...(ignoredFailures ? { [ignoredFailureCountAnnotation]: String(ignoredFailures) } : {}),
  }
  pod.metadata.labels = { ...pod.metadata.labels, [indexAnnotation]: String(index) }
  if (pod.spec) {
    pod.spec.hostname = `${name}-${index}`.slice(0, 63)
    for (const container of [...pod.spec.containers, ...(pod.spec.initContainers ?? [])]) addIndexVariable(container)
  }
  return pod
}

function addIndexVariable(container: Container): void {
  if (container.env?.some(({ name }) => name === 'JOB_COMPLETION_INDEX')) return
  const fieldRef = { fieldPath: `metadata.labels['${indexAnnotation}']` }
  container.env = [...(container.env ?? []), { name: 'JOB_COMPLETION_INDEX', valueFrom: { fieldRef } }]
}
