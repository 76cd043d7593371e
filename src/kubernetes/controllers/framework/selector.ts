/**
 * Converts a meta/v1 LabelSelector to a predicate on labels (apimachinery labels.Selector). As in LabelSelectorAsSelector, a missing
 * selector matches nothing and an empty one matches everything.
 */

import { getOwn } from '../../../base/records.js'
import { meetsRequirement } from '../../api/meta/node-selector.js'
import type { LabelSelector } from '../../api/types/meta-v1.js'

type Labels = Readonly<Record<string, string>> | undefined
export type Matches = (labels: Labels) => boolean

export function matcherOf(selector: LabelSelector | undefined): Matches {
  if (!selector) return () => false
  const wanted = Object.entries(selector.matchLabels ?? {})
  const requirements = selector.matchExpressions ?? []
  return (labels = {}) =>
    wanted.every(([key, value]) => labels[key] === value) && requirements.every((one) => meetsRequirement(one, getOwn(labels, one.key)))
}

/** Reports whether the selector has no requirements. Workload controllers warn about such a selector and do not act on it. */
export function isEmptySelector(selector: LabelSelector | undefined): boolean {
  return Object.keys(selector?.matchLabels ?? {}).length === 0 && (selector?.matchExpressions ?? []).length === 0
}

/** Returns a matcher for an equality-based selector, such as a Service's. */
export function matcherOfPairs(pairs: Readonly<Record<string, string>>): Matches {
  const wanted = Object.entries(pairs)
  return (labels = {}) => wanted.every(([key, value]) => labels[key] === value)
}

/** Prints a selector as Go's generated String method does. */
export function goSelector({ matchLabels = {}, matchExpressions = [] }: LabelSelector = {}): string {
  const labels = Object.keys(matchLabels)
    .sort()
    .map((key) => `${key}: ${matchLabels[key]},`)
  const expressions = matchExpressions.map(
    ({ key, operator, values = [] }) => `LabelSelectorRequirement{Key:${key},Operator:${operator},Values:[${values.join(' ')}],},`,
  )
  return `&LabelSelector{MatchLabels:map[string]string{${labels.join('')}},MatchExpressions:[]LabelSelectorRequirement{${expressions.join('')}},}`
}
