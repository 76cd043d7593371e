/** Validates node selectors (the node affinity of Pods and volumes) and topology selectors (a StorageClass's allowedTopologies). */
import type { NodeSelector, NodeSelectorRequirement, NodeSelectorTerm, TopologySelectorTerm } from '../../types/core-v1.js'
import { dnsSubdomain, duplicates, each, qualifiedName, validateString } from '../checks.js'
import { duplicate, type FieldError, type FieldPath, forbiddenField, invalid, required } from '../field-path.js'
import { isLabelValue } from '../names.js'

const invalidOperator = (operator: string | undefined, path: FieldPath): FieldError =>
  invalid(path, operator ?? '', 'not a valid selector operator')

/** `allowInvalidValues` accepts values that are not valid label values, for preferences and for existing objects. */
export function validateNodeSelector(selector: NodeSelector, path: FieldPath, allowInvalidValues = false): FieldError[] {
  const terms = path.child('nodeSelectorTerms')
  if (!selector.nodeSelectorTerms?.length) return [required(terms, 'must have at least one node selector term')]
  return each(selector.nodeSelectorTerms, terms, (term, at) => validateNodeSelectorTerm(term, at, allowInvalidValues))
}

export const validateNodeSelectorTerm = (
  { matchExpressions, matchFields }: NodeSelectorTerm,
  path: FieldPath,
  allowInvalidValues: boolean,
): FieldError[] => [
  ...each(matchExpressions, path.child('matchExpressions'), (item, at) => validateNodeLabelRequirement(item, at, allowInvalidValues)),
  ...each(matchFields, path.child('matchFields'), validateNodeFieldRequirement),
]

function validateNodeLabelRequirement(
  { key = '', operator, values = [] }: NodeSelectorRequirement,
  path: FieldPath,
  allowInvalidValues: boolean,
): FieldError[] {
  const at = path.child('values')
  const errors: FieldError[] = []
  if (operator === 'In' || operator === 'NotIn') {
    if (values.length === 0) errors.push(required(at, "must be specified when `operator` is 'In' or 'NotIn'"))
  } else if (operator === 'Exists' || operator === 'DoesNotExist') {
    if (values.length > 0) errors.push(forbiddenField(at, "may not be specified when `operator` is 'Exists' or 'DoesNotExist'"))
  } else if (operator === 'Gt' || operator === 'Lt') {
    if (values.length !== 1) errors.push(required(at, "must be specified single value when `operator` is 'Lt' or 'Gt'"))
  } else errors.push(invalidOperator(operator, path.child('operator')))
  errors.push(...qualifiedName(key, path.child('key')))
  return allowInvalidValues ? errors : [...errors, ...each(values, at, (value, itemPath) => validateString(value, itemPath, isLabelValue))]
}

function validateNodeFieldRequirement({ key = '', operator, values = [] }: NodeSelectorRequirement, path: FieldPath): FieldError[] {
  const errors: FieldError[] = []
  if (operator !== 'In' && operator !== 'NotIn') errors.push(invalidOperator(operator, path.child('operator')))
  else if (values.length !== 1)
    errors.push(required(path.child('values'), "must be only one value when `operator` is 'In' or 'NotIn' for node field selector"))
  if (key !== 'metadata.name') return [...errors, invalid(path.child('key'), key, 'not a valid field selector key')]
  return [...errors, ...each(values, path.child('values'), dnsSubdomain)]
}

/** Whether the selector has a value that is not a valid label value. */
export const hasInvalidLabelValues = (selector: NodeSelector | undefined): boolean =>
  (selector?.nodeSelectorTerms ?? []).some(({ matchExpressions }) =>
    (matchExpressions ?? []).some(({ values }) => (values ?? []).some((value) => isLabelValue(value).length > 0)),
  )

/** Validates a term of allowedTopologies. Keys and values must be unique (ValidateTopologySelectorTerm). */
export function validateTopologySelectorTerm({ matchLabelExpressions }: TopologySelectorTerm, path: FieldPath): FieldError[] {
  const keys = new Set<string>()
  return each(matchLabelExpressions, path.child('matchLabelExpressions'), ({ key = '', values = [] }, at) => {
    const errors = values.length === 0 ? [required(at.child('values'))] : duplicates(values, at.child('values'))
    errors.push(...qualifiedName(key, at.child('key')))
    if (keys.has(key)) errors.push(duplicate(at.child('key'), key))
    keys.add(key)
    return errors
  })
}
