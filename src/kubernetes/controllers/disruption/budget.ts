/** Pure functions that compute a PodDisruptionBudget's status (pkg/controller/disruption). */

import { assert } from '../../../base/assert.js'
import { minOf } from '../../../base/lists.js'
import { conditionIs, findCondition, setCondition } from '../../api/meta/conditions.js'
import { scaledValue } from '../../api/meta/int-or-string.js'
import { formatTime, parseTime } from '../../api/meta/time.js'
import { isTerminalPhase } from '../../api/pods/phase.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { Condition } from '../../api/types/meta-v1.js'
import type { PodDisruptionBudget, PodDisruptionBudgetStatus } from '../../api/types/policy-v1.js'
import { isPodReady } from '../framework/pods.js'

/** An evicted pod that gets no deletion timestamp within this time counts as healthy again. */
const deletionTimeoutMs = 120_000
const allowedCondition = 'DisruptionAllowed'

export interface Expectation {
  /** The expected number of pods. */
  readonly expected: number
  /** The number of pods that must be healthy. */
  readonly healthy: number
}

/** Reports whether the expected pod count comes from the scale of the pods' controllers instead of from the existing pods. */
export function needsScale({ spec }: PodDisruptionBudget): boolean {
  return spec?.maxUnavailable !== undefined || typeof spec?.minAvailable === 'string'
}

/** `count` is the controllers' total scale or the number of pods. Throws if a value is neither a number nor a percentage. */
export function expectationOf({ spec }: PodDisruptionBudget, count: number): Expectation {
  const { maxUnavailable, minAvailable } = spec ?? {}
  if (maxUnavailable !== undefined) return { expected: count, healthy: Math.max(0, count - scaledValue(maxUnavailable, count, true)) }
  if (minAvailable !== undefined) return { expected: count, healthy: scaledValue(minAvailable, count, true) }
  return { expected: 0, healthy: 0 }
}

export interface BudgetResult {
  readonly status: PodDisruptionBudgetStatus
  /** Pods that were evicted but not deleted in time. */
  readonly lingering: readonly Pod[]
  readonly requeueAfterMs?: number
}

export function computeStatus(
  budget: PodDisruptionBudget,
  pods: readonly Pod[],
  { expected, healthy }: Expectation,
  now: number,
): BudgetResult {
  const live = pods.filter(({ metadata }) => !metadata.deletionTimestamp)
  const evictedAt = new Map(Object.entries(budget.status?.disruptedPods ?? {}))
  const leftMs = ({ metadata }: Pod): number | undefined => {
    const evicted = parseTime(evictedAt.get(metadata.name))
    return evicted === undefined ? undefined : evicted + deletionTimeoutMs - now
  }
  const disrupted = live.filter((pod) => (leftMs(pod) ?? -1) >= 0)
  const currentHealthy = live.filter((pod) => (leftMs(pod) ?? -1) < 0 && isPodReady(pod)).length
  const disruptionsAllowed = expected <= 0 ? 0 : Math.max(0, currentHealthy - healthy)
  assert(currentHealthy + disrupted.length <= live.length, 'an evicted pod does not count as healthy')
  assert(currentHealthy <= live.filter(isPodReady).length, 'only ready pods count as healthy')
  if (disruptionsAllowed > 0)
    assert(expected > 0 && currentHealthy - disruptionsAllowed >= healthy, 'the allowed disruptions keep the budget')
  const waits = disrupted.map((pod) => leftMs(pod) ?? 0)
  return {
    status: withCondition(
      {
        ...budget.status,
        observedGeneration: budget.metadata?.generation,
        currentHealthy,
        desiredHealthy: healthy,
        expectedPods: expected,
        disruptionsAllowed,
        disruptedPods: Object.fromEntries(disrupted.map(({ metadata }) => [metadata.name, evictedAt.get(metadata.name) ?? ''])),
      },
      now,
    ),
    lingering: live.filter((pod) => (leftMs(pod) ?? 0) < 0),
    ...(waits.length > 0 ? { requeueAfterMs: minOf(waits) + 1 } : {}),
  }
}

function withCondition(status: PodDisruptionBudgetStatus, now: number): PodDisruptionBudgetStatus {
  const isAllowed = (status.disruptionsAllowed ?? 0) > 0
  return withAllowedCondition(status, isAllowed ? 'True' : 'False', isAllowed ? 'SufficientPods' : 'InsufficientPods', '', now)
}

/** Returns the fail-safe status, which allows no disruptions, for a budget that could not be computed. */
export function failedStatus({ status }: PodDisruptionBudget, message: string, now: number): PodDisruptionBudgetStatus {
  const none = { currentHealthy: 0, desiredHealthy: 0, expectedPods: 0, ...status, disruptionsAllowed: 0 }
  return withAllowedCondition(none, 'False', 'SyncFailed', message, now)
}

function withAllowedCondition(
  status: PodDisruptionBudgetStatus,
  is: 'True' | 'False',
  reason: string,
  message: string,
  now: number,
): PodDisruptionBudgetStatus {
  const observedGeneration = status.observedGeneration ?? 0
  const condition = { type: allowedCondition, status: is, reason, message, observedGeneration }
  return { ...status, conditions: [...setCondition<Condition>(status.conditions, condition, formatTime(now))] }
}

/**
 * Returns the milliseconds until a pod's DisruptionTarget condition becomes stale because the pod was not deleted. Returns undefined if the
 * pod has no such condition or is terminating.
 */
export function staleDisruptionMs({ metadata, status }: Pod, now: number): number | undefined {
  if (metadata.deletionTimestamp || isTerminalPhase(status?.phase)) return undefined
  const condition = findCondition(status?.conditions, 'DisruptionTarget')
  if (!conditionIs(status?.conditions, 'DisruptionTarget', 'True') || condition?.reason === 'TerminationByKubelet') return undefined
  return Math.max(0, (parseTime(condition?.lastTransitionTime) ?? now) + deletionTimeoutMs - now)
}
