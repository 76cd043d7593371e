/**
 * Validates the request-matching fields of webhooks and policies: rules, selectors and match conditions
 * (pkg/apis/admissionregistration/validation).
 */
import { type Compiled, condition } from '../../cel/admission.js'
import { validateLabelSelector } from '../../meta/labels.js'
import type { LabelSelector } from '../../meta/object.js'
import type { MatchCondition, MatchResources, NamedRuleWithOperations, RuleWithOperations } from '../../types/admissionregistration-v1.js'
import { each, oneOf, qualifiedName, requiredString } from '../checks.js'
import { duplicate, type FieldError, type FieldPath, internalError, invalid, notSupported, required, tooMany } from '../field-path.js'
import { isPathSegmentName } from '../names.js'

const operations = ['*', 'CONNECT', 'CREATE', 'DELETE', 'UPDATE']
const scopes = ['*', 'Cluster', 'Namespaced']
const maxMatchConditions = 64
export const failurePolicies = ['Fail', 'Ignore']
export const matchPolicies = ['Equivalent', 'Exact']

/** An optional enum. An empty string counts as present, and is rejected. */
export const optionalEnum = (value: string | undefined, path: FieldPath, supported: readonly string[]): FieldError[] =>
  value === undefined ? [] : oneOf(value, path, supported)

/** A required enum. */
export const requiredEnum = (value: string | undefined, path: FieldPath, supported: readonly string[]): FieldError[] =>
  value === undefined ? [required(path)] : oneOf(value, path, supported)

/** A non-empty list in which '*' must be the only entry if it appears. */
function validateWildcardList(list: readonly string[] | undefined, path: FieldPath, others: string): FieldError[] {
  if (!list?.length) return [required(path)]
  return list.length > 1 && list.includes('*') ? [invalid(path, list, `if '*' is present, must not specify other ${others}`)] : []
}

export function validateRuleWithOperations(rule: RuleWithOperations, path: FieldPath): FieldError[] {
  return [
    ...validateWildcardList(rule.operations, path.child('operations'), 'operations'),
    ...each(rule.operations, path.child('operations'), (operation, at) => oneOf(operation, at, operations)),
    ...validateWildcardList(rule.apiGroups, path.child('apiGroups'), 'API groups'),
    ...validateWildcardList(rule.apiVersions, path.child('apiVersions'), 'API versions'),
    ...each(rule.apiVersions, path.child('apiVersions'), (version, at) => requiredString(version, at)),
    ...validateResources(rule.resources ?? [], path.child('resources')),
    ...optionalEnum(rule.scope, path.child('scope'), scopes),
  ]
}

/** Validates a rule's resources and subresources. No entry may be covered by a wildcard entry. */
function validateResources(list: readonly string[], path: FieldPath): FieldError[] {
  if (list.length === 0) return [required(path)]
  const wholeResources = new Set<string>()
  const wholeSubresources = new Set<string>()
  let namesPlain = false
  const errors = each(list, path, (name, at) => {
    if (!name) return [required(at)]
    const slash = name.indexOf('/')
    if (slash < 0) {
      namesPlain = name !== '*'
      return []
    }
    const resource = name.slice(0, slash)
    const sub = name.slice(slash + 1)
    const covered: FieldError[] = []
    if (wholeResources.has(resource)) covered.push(invalid(at, name, `if '${resource}/*' is present, must not specify ${name}`))
    if (wholeSubresources.has(sub)) covered.push(invalid(at, name, `if '*/${sub}' is present, must not specify ${name}`))
    if (sub === '*') wholeResources.add(resource)
    if (resource === '*') wholeSubresources.add(sub)
    return covered
  })
  if (list.length > 1 && list.includes('*/*')) errors.push(invalid(path, list, "if '*/*' is present, must not specify other resources"))
  if (list.includes('*') && namesPlain)
    errors.push(invalid(path, list, "if '*' is present, must not specify other resources without subresources"))
  return errors
}

export function validateOptionalSelector(selector: LabelSelector | undefined, path: FieldPath): FieldError[] {
  return selector ? validateLabelSelector(selector, path) : []
}

/**
 * Validates the names and expressions of match conditions. Policies pass their own compiler, because they have more variables than
 * webhooks.
 */
export function validateMatchConditions(
  conditions: readonly MatchCondition[] | undefined,
  path: FieldPath,
  compile: (text: string) => Compiled = condition,
): FieldError[] {
  const count = conditions?.length ?? 0
  const seen = new Set<string>()
  return [
    ...(count > maxMatchConditions ? [tooMany(path, count, maxMatchConditions)] : []),
    ...each(conditions, path, ({ name, expression }, at) => {
      const errors = [
        ...((expression ?? '').trim()
          ? compilationErrors(compile(expression), at.child('expression'))
          : [required(at.child('expression'))]),
        ...(name ? qualifiedName(name, at.child('name')) : [required(at.child('name'))]),
      ]
      if (name && seen.has(name)) errors.push(duplicate(at.child('name'), name))
      seen.add(name)
      return errors
    }),
  ]
}

/** Converts a compilation failure to a field error. */
export function compilationErrors({ text, error, isInternal }: Compiled, path: FieldPath): FieldError[] {
  if (error === '') return []
  return [isInternal ? internalError(path, error) : invalid(path, text, error)]
}

/** Validates a policy's matchConstraints or a binding's matchResources. */
export function validateMatchResources(match: MatchResources | undefined, path: FieldPath): FieldError[] {
  if (!match) return []
  const selector = (value: LabelSelector | undefined, at: FieldPath): FieldError[] =>
    value ? validateLabelSelector(value, at) : [required(at)]
  return [
    ...requiredEnum(match.matchPolicy, path.child('matchPolicy'), matchPolicies),
    ...selector(match.namespaceSelector, path.child('namespaceSelector')),
    ...selector(match.objectSelector, path.child('objectSelector')),
    ...each(match.resourceRules, path.child('resourceRules'), validateNamedRule),
    ...each(match.excludeResourceRules, path.child('excludeResourceRules'), validateNamedRule),
  ]
}

function validateNamedRule(rule: NamedRuleWithOperations, path: FieldPath): FieldError[] {
  const seen = new Set<string>()
  return [
    ...each(rule.resourceNames, path.child('resourceNames'), (name, at) => {
      const errors = isPathSegmentName(name).map((text) => invalid(at, name, text))
      if (seen.has(name)) errors.push(duplicate(at, name))
      seen.add(name)
      return errors
    }),
    ...validateRuleWithOperations(rule, path),
  ]
}

/** Requires each value to be supported and to appear only once. */
export function uniqueEnums(values: readonly string[] | undefined, path: FieldPath, supported: readonly string[]): FieldError[] {
  const seen = new Set<string>()
  return each(values, path, (value, at) => {
    const errors = supported.includes(value) ? [] : [notSupported(at, value, supported)]
    if (seen.has(value)) errors.push(duplicate(at, value))
    seen.add(value)
    return errors
  })
}
