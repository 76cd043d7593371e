/**
 * Label selectors judged: meta/v1 LabelSelector → a function on labels (apimachinery labels.Selector). An absent
 * selector matches nothing, an empty one everything, as LabelSelectorAsSelector has it.
 */

import { meetsRequirement } from '../../api/meta/node-selector.js'
import type { LabelSelector } from '../../api/types/meta-v1.js'
import { getOwn } from '../../base/records.js'

export type Labels = Readonly<Record<string, string>> | undefined
export type Matches = (labels: Labels) => boolean

export function matcherOf(selector: LabelSelector | undefined): Matches {
  if (!selector) return () => false
  const wanted = Object.entries(selector.matchLabels ?? {})
  const requirements = selector.matchExpressions ?? []
  return (labels = {}) =>
    wanted.every(([key, value]) => labels[key] === value) && requirements.every((one) => meetsRequirement(one, getOwn(labels, one.key)))
}

/** Whether the selector selects everything there is: upstream warns of it or refuses to act. */
export function isEmptySelector(selector: LabelSelector | undefined): boolean {
  return Object.keys(selector?.matchLabels ?? {}).length === 0 && (selector?.matchExpressions ?? []).length === 0
}

/** Plain equality pairs, as a Service's selector. */
export function matcherOfPairs(pairs: Readonly<Record<string, string>>): Matches {
  const wanted = Object.entries(pairs)
  return (labels = {}) => wanted.every(([key, value]) => labels[key] === value)
}
