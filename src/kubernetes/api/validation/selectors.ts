/** Validates a workload's selector, and that it matches the Pod template. */

import { SelectorError } from '../meta/fields.js'
import { type LabelQuery, labelSelectorQuery, matchesLabels, validateLabelSelector } from '../meta/labels.js'
import type { LabelSelector } from '../meta/object.js'
import type { PodTemplateSpec } from '../types/core-v1.js'
import { mapValue, selectorValue } from './checks.js'
import { type FieldError, type FieldPath, invalid, required } from './field-path.js'

/** Converts a selector to a query. Returns undefined if it is invalid. */
export function queryOf(selector: LabelSelector | undefined): LabelQuery | undefined {
  try {
    return labelSelectorQuery(selector)
  } catch (error) {
    if (error instanceof SelectorError) return undefined
    throw error
  }
}

export const isEmptySelector = (selector: LabelSelector): boolean =>
  Object.keys(selector.matchLabels ?? {}).length + (selector.matchExpressions?.length ?? 0) === 0

/** Requires a valid, non-empty selector. */
export function validateWorkloadSelector(selector: LabelSelector | undefined, path: FieldPath, emptyText: string): FieldError[] {
  if (!selector) return [required(path)]
  return [
    ...validateLabelSelector(selector, path),
    ...(isEmptySelector(selector) ? [invalid(path, selectorValue(selector), emptyText)] : []),
  ]
}

/** The selector must match the template's labels. `path` is the path of the template. */
export function validateTemplateMatches(query: LabelQuery, template: PodTemplateSpec | undefined, path: FieldPath): FieldError[] {
  const labels = template?.metadata?.labels
  if (matchesLabels(query, labels)) return []
  return [invalid(path.child('metadata', 'labels'), mapValue(labels) ?? null, '`selector` does not match template `labels`')]
}
