/**
 * The interface between webhooks and CEL. matchConditions are evaluated after a webhook's rules and selectors have matched
 * (apiserver/pkg/admission/plugin/webhook/matchconditions).
 */
import type { Kind } from '../../../api/kind.js'
import type { KubeObject } from '../../../api/meta/object.js'
import type { MatchCondition } from '../../../api/types/admissionregistration-v1.js'
import type { Attributes } from '../attributes.js'

interface ConditionInput {
  readonly conditions: readonly MatchCondition[]
  readonly attributes: Attributes
  /** The kind, and so the API version, of `object` and `old`. */
  readonly kind: Kind
  readonly object: KubeObject | undefined
  readonly old: KubeObject | undefined
}

/** A condition's value, or its evaluation error. */
export type ConditionResult = boolean | { readonly error: string }

/** Evaluates every condition, in order. */
export type EvaluateConditions = (input: ConditionInput) => readonly ConditionResult[]

/**
 * Combines the results. Any false condition skips the hook. Otherwise an error rejects the request, or skips the hook if `ignores` is set.
 */
export function verdictOfConditions(results: readonly ConditionResult[], ignores: boolean): boolean | { readonly error: string } {
  if (results.includes(false)) return false
  const errors = results.flatMap((one) => (typeof one === 'object' ? [one.error] : []))
  if (errors.length === 0) return true
  if (ignores) return false
  return { error: errors.length === 1 ? (errors[0] as string) : `[${errors.join(', ')}]` }
}
