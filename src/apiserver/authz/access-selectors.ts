/** The selectors of a SubjectAccessReview: may this user list what has this field (KEP-4601; pkg/apis/authorization/validation). */

import { type FieldTerm, formatFieldSelector, parseFieldSelector } from '../../api/meta/fields.js'
import { formatLabelQuery, type LabelOperator, type LabelRequirement, parseLabelSelector } from '../../api/meta/labels.js'
import type { FieldSelectorAttributes, LabelSelectorAttributes } from '../../api/types/authorization-v1.js'
import { each } from '../../api/validation/checks.js'
import { type FieldError, type FieldPath, forbiddenField, invalid, required } from '../../api/validation/field-path.js'
import { isLabelValue, isQualifiedName } from '../../api/validation/names.js'
import { getOwn } from '../../base/records.js'

type Attributes = FieldSelectorAttributes | LabelSelectorAttributes

/** What is wrong with a field selector. Operators that are not known may be those of a newer version. */
export function fieldSelectorErrors(selector: FieldSelectorAttributes | undefined, path: FieldPath): FieldError[] {
  return [
    ...formErrors(selector, path),
    ...each(selector?.requirements, path.child('requirements'), ({ key, operator, values }, at) => [
      ...(key ? [] : [required(at.child('key'), 'must be specified')]),
      ...countErrors(operator, values, at),
    ]),
  ]
}

/** As fieldSelectorErrors(); keys and values must be those of labels. */
export function labelSelectorErrors(selector: LabelSelectorAttributes | undefined, path: FieldPath): FieldError[] {
  return [
    ...formErrors(selector, path),
    ...each(selector?.requirements, path.child('requirements'), ({ key, operator, values }, at) => [
      ...countErrors(operator, values, at),
      ...isQualifiedName(key).map((text) => invalid(at.child('key'), key, text)),
      ...each(values, at.child('values'), (value, place) => isLabelValue(value).map((text) => invalid(place, value, text))),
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

/** Selectors that were asked about only in part or not at all, because they make no sense or cannot be judged. */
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
  const asked = selector?.requirements?.length ?? 0
  const told = terms(selector).length
  if (selector?.rawSelector ? canBeRead(parse, selector.rawSelector) : told === asked) return []
  return [`spec.resourceAttributes.${name} ${told > 0 ? 'partially ' : ''}ignored due to parse error`]
}

function canBeRead(parse: (text: string) => unknown, text: string): boolean {
  try {
    parse(text)
    return true
  } catch {
    return false
  }
}

/** The selector as a query would have it; requirements that field selectors cannot say are left out, which asks for more. */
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

/** As fieldSelectorText(). */
export function labelSelectorText(selector: LabelSelectorAttributes | undefined): string {
  return selector?.rawSelector || formatLabelQuery(labelTerms(selector))
}

function labelTerms(selector: LabelSelectorAttributes | undefined): LabelRequirement[] {
  return (selector?.requirements ?? []).flatMap(({ key, operator, values = [] }) => {
    const known = getOwn(operators, operator)
    return known ? [{ key, operator: known, values }] : []
  })
}
