/**
 * Helpers for status conditions of any kind (k8s.io/apimachinery/pkg/api/meta/conditions.go). The list is keyed by `type`, and
 * lastTransitionTime changes only when `status` does.
 */
import { grouped } from '../../../base/lists.js'

/** The fields that the conditions of all kinds share. */
export interface ConditionLike {
  type: string
  status: string
  reason?: string | undefined
  message?: string | undefined
  observedGeneration?: number | bigint | undefined
  lastTransitionTime?: string | undefined
}

export function findCondition<T extends ConditionLike>(conditions: readonly T[] | undefined, type: string): T | undefined {
  return conditions?.find((condition) => condition.type === type)
}

/** Reports whether the condition exists and has this status. */
export function conditionIs(conditions: readonly ConditionLike[] | undefined, type: string, status: 'True' | 'False' | 'Unknown'): boolean {
  return findCondition(conditions, type)?.status === status
}

/**
 * Returns the list with the condition updated in place or appended. lastTransitionTime becomes `now` (RFC 3339) only if the status changes.
 * Returns the same list if nothing changes.
 */
export function setCondition<T extends ConditionLike>(
  conditions: readonly T[] | undefined,
  condition: Partial<T> & Pick<T, 'type' | 'status'>,
  now: string,
): readonly T[] {
  const list = conditions ?? []
  const at = list.findIndex(({ type }) => type === condition.type)
  const old = list[at]
  if (old === undefined) return [...list, { ...condition, lastTransitionTime: condition.lastTransitionTime ?? now } as T]
  const changed = old.status !== condition.status
  const next = { ...old, ...condition, lastTransitionTime: changed ? (condition.lastTransitionTime ?? now) : old.lastTransitionTime }
  return sameCondition(old, next) ? list : list.with(at, next)
}

/** Returns the list without conditions of these types, or the same list if it has none. */
export function removeConditions<T extends ConditionLike>(conditions: readonly T[] | undefined, ...types: readonly string[]): readonly T[] {
  const list = conditions ?? []
  return list.some(({ type }) => types.includes(type)) ? list.filter(({ type }) => !types.includes(type)) : list
}

/** Reports whether two conditions are equal in all fields, including timestamps. */
function sameCondition(a: ConditionLike, b: ConditionLike): boolean {
  const left = a as unknown as Record<string, unknown>
  const right = b as unknown as Record<string, unknown>
  return [...new Set([...Object.keys(left), ...Object.keys(right)])].every((name) => left[name] === right[name])
}

/** Returns the types of the conditions that were added or removed, or whose status, reason or message changed. */
export function changedConditions(before: readonly ConditionLike[] | undefined, after: readonly ConditionLike[] | undefined): string[] {
  const oldByType = grouped(before ?? [], ({ type }) => type)
  const newByType = grouped(after ?? [], ({ type }) => type)
  return [...new Set([...oldByType.keys(), ...newByType.keys()])].filter((type) => {
    const a = oldByType.get(type)?.[0]
    const b = newByType.get(type)?.[0]
    if (a === undefined || b === undefined) return true
    return a.status !== b.status || (a.reason ?? '') !== (b.reason ?? '') || (a.message ?? '') !== (b.message ?? '')
  })
}
