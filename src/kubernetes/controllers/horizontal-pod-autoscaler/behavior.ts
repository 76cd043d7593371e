/**
 * Turns the replica count that the metrics propose into the count to set. Stabilization over recent proposals prevents flapping, and
 * spec.behavior limits the rate of change (pkg/controller/podautoscaler/horizontal.go normalizeDesiredReplicas).
 */

import { maxOf, minOf } from '../../../base/lists.js'
import type { HorizontalPodAutoscalerSpec, HPAScalingRules } from '../../api/types/autoscaling-v2.js'

const downscaleWindowDefaultMs = 300_000
/** The maximum of stabilizationWindowSeconds, so older proposals are never needed. */
const historyRetentionMs = 3_600_000

/** The recent proposals and scale events of one autoscaler. */
export interface ScaleHistory {
  readonly proposals: readonly { readonly at: number; readonly replicas: number }[]
  /** Scale events. `by` is positive for a scale-up. */
  readonly changes: readonly { readonly at: number; readonly by: number }[]
}

export const withProposal = (history: ScaleHistory, now: number, replicas: number): ScaleHistory => ({
  ...history,
  proposals: [...history.proposals.filter(({ at }) => now - at <= historyRetentionMs), { at: now, replicas }],
})

/**
 * As upstream's storeScaleEvent, this records nothing without spec.behavior, and replaces one event that is too old for the policies of its
 * own direction. That event then no longer counts for a longer policy of the other direction.
 */
export function withScaleEvent(
  history: ScaleHistory,
  behavior: HorizontalPodAutoscalerSpec['behavior'],
  now: number,
  by: number,
): ScaleHistory {
  if (!behavior) return history
  const { policies = [] } = (by > 0 ? behavior.scaleUp : behavior.scaleDown) ?? {}
  const longestMs = 1000 * Math.max(0, maxOf(policies.map(({ periodSeconds }) => periodSeconds)))
  const outdated = history.changes.findLastIndex((old) => Math.sign(old.by) === Math.sign(by) && old.at < now - longestMs)
  const event = { at: now, by }
  return { ...history, changes: outdated < 0 ? [...history.changes, event] : history.changes.with(outdated, event) }
}

export interface ConditionUpdate {
  readonly status: 'True' | 'False'
  readonly reason: string
  readonly message: string
}

export interface NormalizedReplicas {
  readonly replicas: number
  /** The AbleToScale and ScalingLimited conditions. */
  readonly able: ConditionUpdate
  readonly limited: ConditionUpdate
}

type Limit = readonly [replicas: number, reason: string, message: string]

export function normalizeReplicas(
  spec: HorizontalPodAutoscalerSpec,
  history: ScaleHistory,
  current: number,
  proposed: number,
  now: number,
  downscaleWindowMs = downscaleWindowDefaultMs,
): NormalizedReplicas {
  const stabilized = stabilize(spec, history, { current, proposed, now, downscaleWindowMs })
  const up = proposed >= current
  const [direction, extreme, others] = up ? ['Up', 'lowest', 'lower'] : ['Down', 'highest', 'higher']
  const able: ConditionUpdate =
    stabilized === proposed
      ? { status: 'True', reason: 'ReadyForNewScale', message: 'recommended size matches current size' }
      : {
          status: 'True',
          reason: spec.behavior ? `Scale${direction}Stabilized` : 'ScaleDownStabilized',
          message: spec.behavior
            ? `recent recommendations were ${others} than current one, applying the ${extreme} recent recommendation`
            : 'recent recommendations were higher than current one, applying the highest recent recommendation',
        }
  const [replicas, reason, message] = limit(spec, history, current, stabilized, now)
  return { replicas, able, limited: { status: replicas === stabilized ? 'False' : 'True', reason, message } }
}

/** Returns the highest recent proposal when scaling down and the lowest when scaling up, each within its stabilization window. */
function stabilize(
  { behavior }: HorizontalPodAutoscalerSpec,
  { proposals }: ScaleHistory,
  {
    current,
    proposed,
    now,
    downscaleWindowMs,
  }: { readonly current: number; readonly proposed: number; readonly now: number; readonly downscaleWindowMs: number },
): number {
  const within = (windowMs: number) => [
    proposed,
    ...proposals.filter(({ at }) => isWithin(at, now, windowMs)).map(({ replicas }) => replicas),
  ]
  const windowMs = (rules: HPAScalingRules | undefined, otherwise: number) =>
    rules?.stabilizationWindowSeconds === undefined ? otherwise : rules.stabilizationWindowSeconds * 1000
  const most = maxOf(within(windowMs(behavior?.scaleDown, downscaleWindowMs)))
  if (!behavior) return most
  const least = minOf(within(windowMs(behavior.scaleUp, 0)))
  return Math.min(Math.max(current, least), most)
}

const inRange = ['DesiredWithinRange', 'the desired count is within the acceptable range'] as const
const tooFast = (how: string) => `the desired replica count is ${how} faster than the maximum scale rate`
const tooMany = ['TooManyReplicas', 'the desired replica count is more than the maximum replica count'] as const
const tooFew = ['TooFewReplicas', 'the desired replica count is less than the minimum replica count'] as const

function limit(spec: HorizontalPodAutoscalerSpec, history: ScaleHistory, current: number, wanted: number, now: number): Limit {
  const { behavior, maxReplicas, minReplicas = 1 } = spec
  const ceiling = behavior ? Math.max(current, boundOf(behavior.scaleUp, history, current, now, 1)) : Math.max(2 * current, 4)
  const floor = behavior ? Math.min(current, boundOf(behavior.scaleDown, history, current, now, -1)) : 0
  const grows = !behavior || wanted > current
  if (grows && wanted > Math.min(maxReplicas, ceiling))
    return ceiling < maxReplicas ? [ceiling, 'ScaleUpLimit', tooFast('increasing')] : [maxReplicas, ...tooMany]
  const shrinks = !behavior || wanted < current
  if (shrinks && wanted < Math.max(minReplicas, floor))
    return floor > minReplicas ? [floor, 'ScaleDownLimit', tooFast('decreasing')] : [minReplicas, ...tooFew]
  return [wanted, ...inRange]
}

/** Returns the replica limit that the scaling policies allow in one direction (1 is up, -1 is down). */
function boundOf(rules: HPAScalingRules | undefined, { changes }: ScaleHistory, current: number, now: number, direction: 1 | -1): number {
  const { policies = [], selectPolicy = 'Max' } = rules ?? {}
  if (selectPolicy === 'Disabled') return current
  const bounds = policies.map(({ type, value, periodSeconds }) => {
    const recent = changes.filter(({ at }) => isWithin(at, now, periodSeconds * 1000))
    const before = current - recent.reduce((sum, { by }) => sum + by, 0)
    if (type === 'Pods') return before + direction * value
    const exact = before * (1 + (direction * value) / 100)
    return direction > 0 ? Math.ceil(exact) : Math.trunc(exact)
  })
  if (bounds.length === 0) return direction > 0 ? Number.POSITIVE_INFINITY : 0
  // Max selects the policy that allows the largest change, in either direction.
  return (selectPolicy === 'Max') === direction > 0 ? maxOf(bounds) : minOf(bounds)
}

/** After the clock is set back, older entries lie in the future. They must not hold the scale until then. */
const isWithin = (at: number, now: number, windowMs: number): boolean => Math.abs(now - at) < windowMs
