/** Validates and formats the field and label selectors of a SubjectAccessReview (KEP-4601; pkg/apis/authorization/validation). */

import { getOwn } from '../../../base/records.js'
import { type FieldTerm, formatFieldSelector, parseFieldSelector } from '../../api/meta/fields.js'
import { formatLabelQuery, type LabelOperator, type LabelRequirement, parseLabelSelector } from '../../api/meta/labels.js'
import type { FieldSelectorAttributes, LabelSelectorAttributes } from '../../api/types/authorization-v1.js'
import { each } from '../../api/validation/checks.js'
import { type FieldError, type FieldPath, forbiddenField, invalid, required } from '../../api/validation/field-path.js'
import { isLabelValue, isQualifiedName } from '../../api/validation/names.js'

type Attributes = FieldSelectorAttributes | LabelSelectorAttributes

/** Validates a field selector. Unknown operators are accepted, because they may come from a newer Kubernetes version. */
export function fieldSelectorErrors(selector: FieldSelectorAttributes | undefined, path: FieldPath): FieldError[] {
  return [
    ...formErrors(selector, path),
    ...each(selector?.requirements, path.child('requirements'), ({ key, operator, values }, at) => [
      ...(key ? [] : [required(at.child('key'), 'must be specified')]),
      ...countErrors(operator, values, at),
    ]),
  ]
}

/** Like fieldSelectorErrors(), and also requires valid label keys and values. */
export function labelSelectorErrors(selector: LabelSelectorAttributes | undefined, path: FieldPath): FieldError[] {
  return [
    ...formErrors(selector, path),
    ...each(selector?.requirements, path.child('requirements'), ({ key, operator, values }, at) => [
      ...countErrors(operator, values, at),
      ...isQualifiedName(key).map((text) => invalid(at.child('key'), key, text)),
      ...each(values, at.child('values'), (value, valuePath) => isLabelValue(value).map((text) => invalid(valuePath, value, text))),
    ]),
  ]
}

function formErrors(selector: Attributes | undefined, path: FieldPath): FieldError[] {
  if (!selector) return []
  const { rawSelector = '', requirements = [] } = selector
  if (rawSelector !== '' && requirements.length > 0)
    return [invalid(path.child('rawSelector'), rawSelector, 'may not specified at the same time as requirements')]
  if (rawSelector === '' && requirements.length === 0)
    return [required(path.child('requirements'), `when ${path} is specified, requirements or rawSelector is required`)]
  return []
}

function countErrors(operator: string, values: readonly string[] | undefined, at: FieldPath): FieldError[] {
  if (['In', 'NotIn'].includes(operator) && !values?.length)
    return [required(at.child('values'), "must be specified when `operator` is 'In' or 'NotIn'")]
  if (['Exists', 'DoesNotExist'].includes(operator) && values?.length)
    return [forbiddenField(at.child('values'), "may not be specified when `operator` is 'Exists' or 'DoesNotExist'")]
  return []
}

/** Returns a message for each selector that the review ignores, wholly or partly, because it is malformed or unsupported. */
export function ignoredSelectors(
  attributes: { readonly fieldSelector?: FieldSelectorAttributes; readonly labelSelector?: LabelSelectorAttributes } | undefined,
): string[] {
  const { fieldSelector, labelSelector } = attributes ?? {}
  return [
    ...ignored('fieldSelector', fieldSelector, parseFieldSelector, fieldTerms),
    ...ignored('labelSelector', labelSelector, parseLabelSelector, labelTerms),
  ]
}

function ignored<T extends Attributes>(
  name: string,
  selector: T | undefined,
  parse: (text: string) => unknown,
  terms: (selector: T | undefined) => readonly unknown[],
): string[] {
  const requested = selector?.requirements?.length ?? 0
  const usable = terms(selector).length
  if (selector?.rawSelector ? isParsable(parse, selector.rawSelector) : usable === requested) return []
  return [`spec.resourceAttributes.${name} ${usable > 0 ? 'partially ' : ''}ignored due to parse error`]
}

function isParsable(parse: (text: string) => unknown, text: string): boolean {
  try {
    parse(text)
    return true
  } catch {
    return false
  }
}

/** Formats the selector as a query parameter. Requirements that a field selector cannot express are dropped, which widens it. */
export function fieldSelectorText(selector: FieldSelectorAttributes | undefined): string {
  return selector?.rawSelector || formatFieldSelector(fieldTerms(selector))
}

function fieldTerms(selector: FieldSelectorAttributes | undefined): FieldTerm[] {
  return (selector?.requirements ?? []).flatMap(({ key, operator, values = [] }) => {
    const [value] = values
    if (values.length !== 1 || value === undefined || (operator !== 'In' && operator !== 'NotIn')) return []
    return [{ field: key, value, equal: operator === 'In' }]
  })
}

const operators: Readonly<Record<string, LabelOperator>> = { In: 'in', NotIn: 'notin', Exists: 'exists', DoesNotExist: '!' }

/** Like fieldSelectorText(), for a label selector. */
export function labelSelectorText(selector: LabelSelectorAttributes | undefined): string {
  return selector?.rawSelector || formatLabelQuery(labelTerms(selector))
}

function labelTerms(selector: LabelSelectorAttributes | undefined): LabelRequirement[] {
  return (selector?.requirements ?? []).flatMap(({ key, operator, values = [] }) => {
    const known = getOwn(operators, operator)
    return known ? [{ key, operator: known, values }] : []
  })
}
