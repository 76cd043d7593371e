/** Validates admission policies and their bindings (pkg/apis/admissionregistration/validation). Their CEL expressions must compile. */
import { repeats } from '../../../../base/lists.js'
import { type Compiled, condition } from '../../cel/admission.js'
import {
  type CompiledVariables,
  compileAnnotation,
  compileMessage,
  compileMutation,
  compileValidation,
  compileVariables,
} from '../../cel/policy.js'
import { JsonPathError, parseJsonPath } from '../../custom/json-path.js'
import { validateLabelSelector } from '../../meta/labels.js'
import type {
  AuditAnnotation,
  MatchResources,
  MutatingAdmissionPolicy,
  MutatingAdmissionPolicyBinding,
  Mutation,
  ParamKind,
  ParamRef,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
  Validation,
  Variable,
} from '../../types/admissionregistration-v1.js'
import { each, oneOf, qualifiedName, requiredOneOf, requiredString, validateString } from '../checks.js'
import { validateConditions } from '../conditions.js'
import { duplicate, errorsOf, type FieldError, type FieldPath, field, forbiddenField, invalid, required } from '../field-path.js'
import { byteLength, isDns1035Label, isDns1123Subdomain, isPathSegmentName } from '../names.js'
import {
  compilationErrors,
  failurePolicies,
  optionalEnum,
  requiredEnum,
  uniqueEnums,
  validateMatchConditions,
  validateMatchResources,
} from './match.js'

const maxAuditAnnotations = 20
const maxValueExpressionBytes = 5 * 1024
const reasons = ['Forbidden', 'Invalid', 'RequestEntityTooLarge']
const noValidationsMessage = 'validations or auditAnnotations must contain at least one item'
const celReserved = new Set([
  'true',
  'false',
  'null',
  'in',
  'as',
  'break',
  'const',
  'continue',
  'else',
  'for',
  'function',
  'if',
  'import',
  'let',
  'loop',
  'package',
  'namespace',
  'return',
  'var',
  'void',
  'while',
])

export function validateValidatingAdmissionPolicy(object: ValidatingAdmissionPolicy): FieldError[] {
  const spec = object.spec ?? {}
  const path = field('spec')
  const compiled = variablesOf(spec)
  const { variables: _none, ...bare } = compiled.scope
  // If the policy declares no variables, the identifier `variables` is not in scope.
  const variables = spec.variables?.length ? compiled : { ...compiled, scope: bare }
  const errors = [
    ...validateCommonSpec(spec),
    ...each(spec.variables, path.child('variables'), (item, at, i) => validateVariable(item, at, variables.list[i])),
  ]
  if (!spec.validations?.length && !spec.auditAnnotations?.length)
    return [
      ...errors,
      required(path.child('validations'), noValidationsMessage),
      required(path.child('auditAnnotations'), noValidationsMessage),
    ]
  const annotations = spec.auditAnnotations ?? []
  const many = annotations.length > maxAuditAnnotations
  const at = path.child('auditAnnotations')
  errors.push(...each(spec.validations, path.child('validations'), (item, at) => validateValidation(item, at, variables)))
  if (many) errors.push(invalid(at, annotations, `must not have more than ${maxAuditAnnotations} auditAnnotations`))
  const isRepeat = repeats(annotations.map(({ key }) => key))
  const annotationErrors = each(annotations, at, (annotation, itemAt, i) => [
    ...validateAuditAnnotation(annotation, itemAt, object.metadata.name ?? '', variables),
    ...(isRepeat[i] ? [duplicate(itemAt.child('key'), annotation.key)] : []),
  ])
  return [...errors, ...annotationErrors]
}

export const validateValidatingAdmissionPolicyStatusUpdate = (object: ValidatingAdmissionPolicy): FieldError[] => [
  ...each(object.status?.typeChecking?.expressionWarnings, field('status', 'typeChecking', 'expressionWarnings'), (item, at) => [
    ...requiredString(item.warning, at.child('warning')),
    ...validateFieldRef(item.fieldRef?.trim(), at.child('fieldRef')),
  ]),
  ...validateConditions(object.status?.conditions, field('status', 'conditions')),
]

function validateFieldRef(text: string | undefined, at: FieldPath): FieldError[] {
  if (!text) return [required(at)]
  try {
    parseJsonPath(text)
    return []
  } catch (error) {
    if (error instanceof JsonPathError) return [invalid(at, text, `invalid JSONPath: ${error.message}`)]
    throw error
  }
}

export function validateMutatingAdmissionPolicy(object: MutatingAdmissionPolicy): FieldError[] {
  const spec = object.spec ?? {}
  const path = field('spec')
  const variables = variablesOf(spec)
  return [
    ...validateCommonSpec(spec, validateMutatingOperations(spec.matchConstraints, path.child('matchConstraints'))),
    ...each(spec.variables, path.child('variables'), (item, at, i) => validateVariable(item, at, variables.list[i])),
    ...(spec.mutations?.length ? [] : [required(path.child('mutations'), 'mutations must contain at least one item')]),
    ...each(spec.mutations, path.child('mutations'), (item, at) => validateMutation(item, at, variables)),
    ...requiredOneOf(spec.reinvocationPolicy, path.child('reinvocationPolicy'), ['IfNeeded', 'Never']),
  ]
}

type CommonSpec = Pick<
  NonNullable<ValidatingAdmissionPolicy['spec']>,
  'failurePolicy' | 'paramKind' | 'matchConstraints' | 'matchConditions'
>

/**
 * Validates the fields that both policy kinds have. `constraintErrors` holds further errors of matchConstraints, to keep upstream's order.
 */
function validateCommonSpec(
  { failurePolicy, paramKind: kind, matchConstraints, matchConditions: matching }: CommonSpec,
  constraintErrors: readonly FieldError[] = [],
): FieldError[] {
  const path = field('spec')
  const at = path.child('matchConstraints')
  return [
    ...requiredEnum(failurePolicy, path.child('failurePolicy'), failurePolicies),
    ...(kind ? validateParamKind(kind, path.child('paramKind')) : []),
    ...(matchConstraints ? validateMatchResources(matchConstraints, at) : [required(at)]),
    ...(matchConstraints && !matchConstraints.resourceRules?.length ? [required(at.child('resourceRules'))] : []),
    ...constraintErrors,
    ...validateMatchConditions(matching, path.child('matchConditions'), (text) => condition(text, kind !== undefined)),
  ]
}

/** Rejects the DELETE operation, which has no object to mutate. As upstream, the error path has no rule index. */
const validateMutatingOperations = (match: MatchResources | undefined, path: FieldPath): FieldError[] =>
  errorsOf(match?.resourceRules ?? [], ({ operations }) =>
    errorsOf(operations ?? [], (operation) =>
      oneOf(operation, path.child('resourceRules', 'operations'), ['*', 'CONNECT', 'CREATE', 'UPDATE']),
    ),
  )

function validateParamKind({ apiVersion, kind }: ParamKind, path: FieldPath): FieldError[] {
  const mixedCase = isDns1035Label((kind ?? '').toLowerCase())
  const kindErrors =
    mixedCase.length > 0
      ? [invalid(path.child('kind'), kind, `may have mixed case, but should otherwise match: ${mixedCase.join(',')}`)]
      : []
  return [
    ...(apiVersion ? validateGroupVersion(apiVersion, path.child('apiVersion')) : [required(path.child('apiVersion'))]),
    ...(kind ? kindErrors : [required(path.child('kind'))]),
  ]
}

function validateGroupVersion(apiVersion: string, path: FieldPath): FieldError[] {
  const parts = apiVersion.split('/')
  if (parts.length > 2) return [invalid(path, apiVersion, `unexpected GroupVersion string: ${apiVersion}`)]
  const [group = '', version = ''] = parts.length === 2 ? parts : ['', apiVersion]
  const joined = (value: string, texts: readonly string[]): FieldError[] =>
    texts.length > 0 ? [invalid(path, value, texts.join(','))] : []
  return [
    ...(group ? joined(group, isDns1123Subdomain(group)) : []),
    ...(version ? joined(version, isDns1035Label(version)) : [invalid(path, apiVersion, 'version must be specified')]),
  ]
}

const isBlank = (text: string | undefined): boolean => !text?.trim()

const variablesOf = ({ variables, paramKind: kind }: CommonSpec & { readonly variables?: Variable[] | undefined }): CompiledVariables =>
  compileVariables(variables, { hasParams: kind !== undefined, hasAuthorizer: true })

function validateVariable({ name, expression }: Variable, path: FieldPath, compiled: Compiled | undefined): FieldError[] {
  const isIdentifier = /^[_a-zA-Z][_a-zA-Z0-9]*$/.test(name ?? '') && !celReserved.has(name)
  const nameErrors = isIdentifier ? [] : [invalid(path.child('name'), name, 'must be a valid CEL identifier')]
  return [
    ...(isBlank(name) ? [required(path.child('name'), 'name is not specified')] : nameErrors),
    ...(isBlank(expression) ? [required(path.child('expression'), 'expression is not specified')] : []),
    ...(compiled && !isBlank(expression) ? compilationErrors(compiled, path.child('expression')) : []),
  ]
}

function validateValidation(validation: Validation, path: FieldPath, variables: CompiledVariables): FieldError[] {
  const { expression, message = '', messageExpression = '', reason } = validation
  const at = path.child('expression')
  const errors = isBlank(expression)
    ? [required(at, 'expression is not specified')]
    : compilationErrors(compileValidation(validation, variables), at)
  if (!isBlank(messageExpression))
    errors.push(...compilationErrors(compileMessage(messageExpression, variables), path.child('messageExpression')))
  if (messageExpression && isBlank(messageExpression))
    errors.push(invalid(path.child('messageExpression'), messageExpression, 'must be non-empty if specified'))
  if (message && isBlank(message)) errors.push(invalid(path.child('message'), message, 'must be non-empty if specified'))
  else if (/[\r\n]/.test(message.trim())) errors.push(invalid(path.child('message'), message, 'must not contain line breaks'))
  return [...errors, ...optionalEnum(reason, path.child('reason'), reasons)]
}

function validateAuditAnnotation(annotation: AuditAnnotation, path: FieldPath, policy: string, variables: CompiledVariables): FieldError[] {
  const { key, valueExpression } = annotation
  const at = path.child('valueExpression')
  const value = (valueExpression ?? '').trim()
  const errors = policy
    ? qualifiedName(`${policy}/${key ?? ''}`, path.child('key'))
    : [invalid(path.child('key'), key, 'requires metadata.name be non-empty')]
  if (!value) errors.push(required(at, 'valueExpression is not specified'))
  else if (byteLength(value) > maxValueExpressionBytes)
    errors.push(required(at, `must not exceed ${maxValueExpressionBytes} bytes in length`))
  else errors.push(...compilationErrors(compileAnnotation(annotation, variables), at))
  return errors
}

const forms = { ApplyConfiguration: 'applyConfiguration', JSONPatch: 'jsonPatch' } as const

/** A mutation has either applyConfiguration or jsonPatch, according to its patchType. */
function validateMutation(mutation: Mutation, path: FieldPath, variables: CompiledVariables): FieldError[] {
  const { patchType } = mutation
  if (patchType !== 'ApplyConfiguration' && patchType !== 'JSONPatch')
    return requiredOneOf(patchType, path.child('patchType'), ['ApplyConfiguration', 'JSONPatch'])
  const [name, other] =
    patchType === 'JSONPatch' ? [forms.JSONPatch, forms.ApplyConfiguration] : [forms.ApplyConfiguration, forms.JSONPatch]
  const form = mutation[name]
  const at = path.child(name)
  const errors = mutation[other] ? [invalid(path.child(other), `{${other}}`, `must not be specified when patchType is ${patchType}`)] : []
  if (!form) return [required(at, `must be specified when patchType is ${patchType}`), ...errors]
  if (isBlank(form.expression)) return [required(at.child('expression')), ...errors]
  return [...compilationErrors(compileMutation(mutation, variables), at.child('expression')), ...errors]
}

export function validateValidatingAdmissionPolicyBinding(object: ValidatingAdmissionPolicyBinding): FieldError[] {
  const { spec } = object
  const path = field('spec', 'validationActions')
  const actions = spec?.validationActions ?? []
  const errors = [...validateBinding(object), ...uniqueEnums(actions, path, ['Audit', 'Deny', 'Warn'])]
  const message =
    'must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)'
  if (actions.includes('Deny') && actions.includes('Warn')) errors.push(invalid(path, actions, message))
  return actions.length > 0 ? errors : [...errors, required(path, 'at least one validation action is required')]
}

export function validateMutatingAdmissionPolicyBinding(object: MutatingAdmissionPolicyBinding): FieldError[] {
  const { matchResources: match } = object.spec ?? {}
  return [...validateBinding(object), ...validateMutatingOperations(match, field('spec', 'matchResources'))]
}

function validateBinding(object: MutatingAdmissionPolicyBinding): FieldError[] {
  const spec = object.spec ?? {}
  const path = field('spec')
  return [
    ...requiredString(spec.policyName, path.child('policyName'), isDns1123Subdomain),
    ...(spec.paramRef ? validateParamRef(spec.paramRef, path.child('paramRef')) : []),
    ...validateMatchResources(spec.matchResources, path.child('matchResources')),
  ]
}

function validateParamRef({ name, selector, parameterNotFoundAction }: ParamRef, path: FieldPath): FieldError[] {
  const both = name && selector
  const exclusive = 'name and selector are mutually exclusive'
  return [
    ...(name ? validateString(name, path.child('name'), isPathSegmentName) : []),
    ...(both ? [forbiddenField(path.child('name'), exclusive)] : []),
    ...(selector ? validateLabelSelector(selector, path.child('selector')) : []),
    ...(both ? [forbiddenField(path.child('selector'), exclusive)] : []),
    ...(name || selector ? [] : [required(path, 'one of name or selector must be specified')]),
    ...requiredOneOf(parameterNotFoundAction, path.child('parameterNotFoundAction'), ['Deny', 'Allow']),
  ]
}
