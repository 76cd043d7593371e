/**
 * Pure functions for ReplicaSets and ReplicationControllers: how many pods to create, which to delete, and the status
 * (pkg/controller/replicaset and pkg/controller/controller_utils.go ActivePodsWithRanks).
 */

import { assert } from '../../../base/assert.js'
import { type Gates, isGateOn } from '../../api/gates/history.js'
import { formatTime, parseTime } from '../../api/meta/time.js'
import { isPodTerminal } from '../../api/pods/phase.js'
import type { ReplicaSetCondition, ReplicaSetStatus } from '../../api/types/apps-v1.js'
import type { ContainerStatus, Pod, PodTemplateSpec } from '../../api/types/core-v1.js'
import type { ApiObject } from '../../client/resources.js'
import { burstOf, burstPodsMax } from './dependents.js'
import { availabilityTime, isPodActive, isPodAvailable, isPodReady, isPodTerminating, podCondition, sidecarStatuses } from './pods.js'
import { matcherOf } from './selector.js'
import type { ControllerSettings } from './settings.js'

const deletionCostAnnotation = 'controller.kubernetes.io/pod-deletion-cost'

/** The fields that ReplicaSets and ReplicationControllers have in common. */
export interface Replicated extends ApiObject {
  spec?: { minReadySeconds?: number | undefined; replicas?: number | undefined; template?: PodTemplateSpec | undefined } | undefined
  status?: ReplicaSetStatus | undefined
}

export interface ReplicaPlan {
  readonly create: number
  readonly remove: readonly Pod[]
}

/**
 * Plans the pods to create or delete to reach spec.replicas. `pods` are the ReplicaSet's own. `related` are those of all ReplicaSets with
 * the same owner; nodes with more of them lose pods first.
 */
export function planReplicas(
  replicaSet: Replicated,
  pods: readonly Pod[],
  related: readonly Pod[],
  now: number,
  gates: Gates = {},
): ReplicaPlan {
  const active = pods.filter(isPodActive)
  const surplus = active.length - (replicaSet.spec?.replicas ?? 1)
  if (surplus <= 0) return { create: burstOf(Math.abs(surplus), replicaSet.spec), remove: [] }
  const count = Math.min(surplus, burstPodsMax)
  const remove = count < active.length ? rankForDeletion(active, related, now, gates).slice(0, count) : active
  assert(remove.length > 0 && remove.length <= surplus, 'a scale-down removes pods, and no more than the surplus')
  return { create: 0, remove }
}

/** Sorts `pods` in deletion order, least valuable first. */
export function rankForDeletion(pods: readonly Pod[], related: readonly Pod[], now: number, gates: Gates = {}): Pod[] {
  const costOf = isGateOn('PodDeletionCost', gates) ? deletionCost : () => 0
  const onNode = new Map<string, number>()
  for (const pod of related) {
    const node = pod.spec?.nodeName ?? ''
    if (isPodActive(pod)) onNode.set(node, (onNode.get(node) ?? 0) + 1)
  }
  const rank = (pod: Pod) => onNode.get(pod.spec?.nodeName ?? '') ?? 0
  return sortForDeletion(pods, {
    // Doubled up < not doubled up.
    preference: (a, b) => costOf(a) - costOf(b) || rank(b) - rank(a),
    age: (timeA, timeB, a, b) => compareAges(timeA, timeB, a, b, now),
  })
}

interface DeletionOrder {
  /** Decides between pods that are in the same state. */
  readonly preference: (a: Pod, b: Pod) => number
  /** Orders two different times of the pods `a` and `b`. */
  readonly age: (timeA: number, timeB: number, a: Pod, b: Pod) => number
}

const youngestFirst: DeletionOrder = { preference: () => 0, age: (timeA, timeB) => timeB - timeA }

/** Sorts `pods` least valuable first. The default order is that of Jobs (ActivePods). */
export function sortForDeletion(pods: readonly Pod[], { preference, age }: DeletionOrder = youngestFirst): Pod[] {
  function byTime(timeOf: (pod: Pod) => number | undefined, a: Pod, b: Pod): number {
    const timeA = timeOf(a)
    const timeB = timeOf(b)
    if (timeA === timeB) return 0
    return timeA === undefined ? -1 : timeB === undefined ? 1 : age(timeA, timeB, a, b)
  }
  const sorted = [...pods].sort(
    (a, b) =>
      // Unassigned < assigned.
      Number(Boolean(a.spec?.nodeName)) - Number(Boolean(b.spec?.nodeName)) ||
      // Pending < unknown < running.
      phaseOrdinal(a) - phaseOrdinal(b) ||
      Number(isPodReady(a)) - Number(isPodReady(b)) ||
      preference(a, b) ||
      (isPodReady(a) && isPodReady(b) ? byTime(readySince, a, b) : 0) ||
      maxRestarts(b.status?.containerStatuses) - maxRestarts(a.status?.containerStatuses) ||
      maxRestarts(sidecarStatuses(b)) - maxRestarts(sidecarStatuses(a)) ||
      byTime(({ metadata }) => parseTime(metadata.creationTimestamp), a, b),
  )
  const worth = (pod: Pod): number => (pod.spec?.nodeName ? 6 : 0) + 2 * phaseOrdinal(pod) + Number(isPodReady(pod))
  assert(
    sorted.every((pod, at) => worth(sorted[at - 1] ?? pod) <= worth(pod)),
    'unscheduled, pending and unready pods are deleted first',
  )
  return sorted
}

function phaseOrdinal({ status }: Pod): number {
  return status?.phase === 'Pending' ? 0 : status?.phase === 'Unknown' ? 1 : 2
}

/** Returns the pod-deletion-cost annotation, or 0 if it is not a 32-bit integer. */
function deletionCost({ metadata }: Pod): number {
  const text = metadata.annotations?.[deletionCostAnnotation] ?? '0'
  if (!/^(0|-?[1-9][0-9]*)$/.test(text)) return 0
  const cost = Number(text)
  return cost >= -(2 ** 31) && cost < 2 ** 31 ? cost : 0
}

function readySince(pod: Pod): number | undefined {
  return parseTime(podCondition(pod, 'Ready')?.lastTransitionTime)
}

/**
 * Orders the younger pod first. Ages are compared on a logarithmic scale, and the UID breaks ties, so that pods of similar age are deleted
 * in pseudo-random order (KEP-2185).
 */
function compareAges(a: number, b: number, podA: Pod, podB: Pod, now: number): number {
  const difference = logarithmicAge(a, now) - logarithmicAge(b, now)
  if (difference !== 0) return difference
  const uidA = podA.metadata.uid ?? ''
  const uidB = podB.metadata.uid ?? ''
  return uidA < uidB ? -1 : uidA > uidB ? 1 : 0
}

function logarithmicAge(since: number, now: number): number {
  return now > since ? Math.trunc(Math.log2((now - since) * 1_000_000)) : -1
}

function maxRestarts(statuses: readonly ContainerStatus[] = []): number {
  return statuses.reduce((most, { restartCount }) => Math.max(most, restartCount), 0)
}

export interface ReplicaFailure {
  readonly message: string
}

/** Computes the status from `pods` and from the error, if any, in creating or deleting pods. */
export function replicaSetStatus(
  replicaSet: Replicated,
  pods: readonly Pod[],
  failure: ReplicaFailure | undefined,
  now: number,
  settings: ControllerSettings = {},
): ReplicaSetStatus {
  const { spec, metadata, status } = replicaSet
  const active = pods.filter(isPodActive)
  const labelled = Object.entries(spec?.template?.metadata?.labels ?? {})
  const isFullyLabelled = matcherOf({ matchLabels: Object.fromEntries(labelled) })
  const conditions = nextConditions(status?.conditions ?? [], active.length - (spec?.replicas ?? 1), failure, now)
  assert(conditions.some(({ type }) => type === 'ReplicaFailure') === (failure !== undefined), 'ReplicaFailure reports the last attempt')
  const next = {
    replicas: active.length,
    fullyLabeledReplicas: active.filter((pod) => isFullyLabelled(pod.metadata.labels)).length,
    readyReplicas: active.filter(isPodReady).length,
    availableReplicas: active.filter((pod) => isPodAvailable(pod, spec?.minReadySeconds ?? 0, availabilityTime(now, settings))).length,
    terminatingReplicas: pods.filter(isPodTerminating).length,
    observedGeneration: metadata.generation,
    ...(conditions.length > 0 ? { conditions } : {}),
  }
  assert(
    next.replicas + next.terminatingReplicas + pods.filter(isPodTerminal).length === pods.length,
    'a pod is active, terminating or terminal',
  )
  assert(next.availableReplicas <= next.readyReplicas, 'an available pod is ready')
  return next
}

function nextConditions(
  conditions: readonly ReplicaSetCondition[],
  surplus: number,
  failure: ReplicaFailure | undefined,
  now: number,
): ReplicaSetCondition[] {
  const others = conditions.filter(({ type }) => type !== 'ReplicaFailure')
  if (!failure) return others
  if (others.length < conditions.length) return [...conditions]
  const reason = surplus < 0 ? 'FailedCreate' : surplus > 0 ? 'FailedDelete' : ''
  return [...others, { type: 'ReplicaFailure', status: 'True', reason, message: failure.message, lastTransitionTime: formatTime(now) }]
}
