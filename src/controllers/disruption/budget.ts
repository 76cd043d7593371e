/** What a PodDisruptionBudget allows, as functions of what is observed (pkg/controller/disruption). */

import { conditionIs, findCondition, setCondition } from '../../api/meta/conditions.js'
import { scaledValue } from '../../api/meta/int-or-string.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { Condition } from '../../api/types/meta-v1.js'
import type { PodDisruptionBudget, PodDisruptionBudgetStatus } from '../../api/types/policy-v1.js'
import { formatTime, parseTime } from '../../client/time.js'
import { isPodReady } from '../framework/pods.js'

/** How long an evicted pod may take to begin to go before it counts again. */
export const deletionTimeoutMs = 120_000
const allowedCondition = 'DisruptionAllowed'

export interface Expectation {
  /** How many pods there should be. */
  readonly expected: number
  /** How many of them must be healthy. */
  readonly healthy: number
}

/** Whether a budget counts by the scale of its pods' controllers; else the pods that there are will do. */
export function needsScale({ spec }: PodDisruptionBudget): boolean {
  return spec?.maxUnavailable !== undefined || typeof spec?.minAvailable === 'string'
}

/** `count`: the controllers' scale, or the number of pods. Throws Error for what is neither number nor percentage. */
export function expectationOf({ spec }: PodDisruptionBudget, count: number): Expectation {
  const { maxUnavailable, minAvailable } = spec ?? {}
  if (maxUnavailable !== undefined) return { expected: count, healthy: Math.max(0, count - scaledValue(maxUnavailable, count, true)) }
  if (minAvailable !== undefined) return { expected: count, healthy: scaledValue(minAvailable, count, true) }
  return { expected: 0, healthy: 0 }
}

export interface Verdict {
  readonly status: PodDisruptionBudgetStatus
  /** Pods that were evicted and never went. */
  readonly lingering: readonly Pod[]
  readonly againAfterMs?: number
}

export function judge(budget: PodDisruptionBudget, pods: readonly Pod[], { expected, healthy }: Expectation, now: number): Verdict {
  const staying = pods.filter(({ metadata }) => !metadata.deletionTimestamp)
  const evictedAt = new Map(Object.entries(budget.status?.disruptedPods ?? {}))
  const leftMs = ({ metadata }: Pod): number | undefined => {
    const evicted = parseTime(evictedAt.get(metadata.name))
    return evicted === undefined ? undefined : evicted + deletionTimeoutMs - now
  }
  const going = staying.filter((pod) => (leftMs(pod) ?? -1) >= 0)
  const currentHealthy = staying.filter((pod) => (leftMs(pod) ?? -1) < 0 && isPodReady(pod)).length
  const disruptionsAllowed = expected <= 0 ? 0 : Math.max(0, currentHealthy - healthy)
  const waits = going.map((pod) => leftMs(pod) ?? 0)
  return {
    status: withCondition(
      {
        ...budget.status,
        observedGeneration: budget.metadata?.generation,
        currentHealthy,
        desiredHealthy: healthy,
        expectedPods: expected,
        disruptionsAllowed,
        disruptedPods: Object.fromEntries(going.map(({ metadata }) => [metadata.name, evictedAt.get(metadata.name) ?? ''])),
      },
      now,
    ),
    lingering: staying.filter((pod) => (leftMs(pod) ?? 0) < 0),
    ...(waits.length > 0 ? { againAfterMs: Math.min(...waits) + 1 } : {}),
  }
}

function withCondition(status: PodDisruptionBudgetStatus, now: number): PodDisruptionBudgetStatus {
  const isAllowed = (status.disruptionsAllowed ?? 0) > 0
  return conditioned(status, isAllowed ? 'True' : 'False', isAllowed ? 'SufficientPods' : 'InsufficientPods', '', now)
}

/** The status of a budget that cannot be counted: nothing may be evicted. */
export function failedStatus({ status }: PodDisruptionBudget, message: string, now: number): PodDisruptionBudgetStatus {
  const none = { currentHealthy: 0, desiredHealthy: 0, expectedPods: 0, ...status, disruptionsAllowed: 0 }
  return conditioned(none, 'False', 'SyncFailed', message, now)
}

function conditioned(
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

/** Milliseconds until a pod's DisruptionTarget condition is void: it was to go and did not; undefined: it has none, or goes. */
export function staleDisruptionMs({ metadata, status }: Pod, now: number): number | undefined {
  if (metadata.deletionTimestamp || status?.phase === 'Succeeded' || status?.phase === 'Failed') return undefined
  const condition = findCondition(status?.conditions, 'DisruptionTarget')
  if (!conditionIs(status?.conditions, 'DisruptionTarget', 'True') || condition?.reason === 'TerminationByKubelet') return undefined
  return Math.max(0, (parseTime(condition?.lastTransitionTime) ?? now) + deletionTimeoutMs - now)
}
