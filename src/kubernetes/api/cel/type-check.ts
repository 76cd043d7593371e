/**
 * Type-checks a ValidatingAdmissionPolicy's expressions against the kinds that it matches, for status.typeChecking. The warnings never
 * prevent evaluation (apiserver's pkg/admission/plugin/policy/validating/typechecking.go).
 */
import type { GroupVersionKind } from '../meta/object.js'
import type { ExpressionWarning, ValidatingAdmissionPolicySpec } from '../types/admissionregistration-v1.js'
import type { Schema } from '../validation/apiextensions/schema-parts.js'
import { compileFor } from './admission.js'
import { declare, type NamedTypes, namedTypesOf } from './declarations.js'
import { compileVariables } from './policy.js'

/** The schemas of an OpenAPI v3 document, by name. */
export type PublishedSchemas = Readonly<Record<string, PublishedSchema>>
type PublishedSchema = Schema & {
  readonly $ref?: string
  readonly allOf?: readonly { readonly $ref?: string }[]
  readonly 'x-kubernetes-group-version-kind'?: readonly GroupVersionKind[]
}

export interface CheckedKind {
  readonly gvk: GroupVersionKind
  readonly types: NamedTypes
}

/** Returns the CEL types of a kind, or undefined if the document has no schema for it. */
export function checkedKind(gvk: GroupVersionKind, schemas: PublishedSchemas): CheckedKind | undefined {
  const schema = Object.values(schemas).find((one) =>
    one['x-kubernetes-group-version-kind']?.some(
      ({ group, version, kind }) => group === gvk.group && version === gvk.version && kind === gvk.kind,
    ),
  )
  const declaration = schema && declare(inlineReferences(schema, schemas, new Set()), true)
  return declaration && { gvk, types: namedTypesOf(declaration, gvk.kind) }
}

const prefix = '#/components/schemas/'

/** Inlines all references of a schema. A recursive reference becomes an object without fields. */
function inlineReferences(given: PublishedSchema, schemas: PublishedSchemas, ancestors: ReadonlySet<string>): Schema {
  const reference = given.$ref ?? given.allOf?.find(({ $ref }) => $ref)?.$ref
  if (reference && ancestors.has(reference)) return { type: 'object' }
  const schema = reference ? (schemas[reference.slice(prefix.length)] ?? {}) : given
  const within = reference ? new Set([...ancestors, reference]) : ancestors
  const inner = (one: unknown): Schema => inlineReferences(one as PublishedSchema, schemas, within)
  const { properties, additionalProperties, items } = schema
  return {
    ...schema,
    ...(schema.format === 'int-or-string' ? { 'x-kubernetes-int-or-string': true } : {}),
    ...(properties ? { properties: Object.fromEntries(Object.entries(properties).map(([name, one]) => [name, inner(one)])) } : {}),
    ...(typeof additionalProperties === 'object' ? { additionalProperties: inner(additionalProperties) } : {}),
    ...(items ? { items: inner(items) } : {}),
  }
}

/** Returns a warning for each expression with type errors. `params` is the policy's paramKind, if its schema is known. */
export function typeWarnings(
  { validations = [], variables, paramKind }: ValidatingAdmissionPolicySpec,
  kinds: readonly CheckedKind[],
  params: CheckedKind | undefined,
): ExpressionWarning[] {
  const scopes = kinds.map(({ gvk, types }) => {
    const typed = { object: types, params: params?.types }
    return { gvk, scope: compileVariables(variables, { hasParams: paramKind !== undefined, hasAuthorizer: true, typed }).scope }
  })
  const warn = (fieldRef: string, expression: string | undefined): ExpressionWarning[] => {
    if (!expression) return []
    const found = scopes.flatMap(({ gvk: { group, version, kind }, scope }) => {
      const { error, isInternal } = compileFor(expression, scope, [])
      return error && !isInternal ? [`${group}/${version}, Kind=${kind}: ${error.replace('compilation failed: ', '')}\n`] : []
    })
    return found.length > 0 ? [{ fieldRef, warning: found.join('\n') }] : []
  }
  return validations.flatMap(({ expression, messageExpression }, i) => [
    ...warn(`spec.validations[${i}].expression`, expression),
    ...warn(`spec.validations[${i}].messageExpression`, messageExpression),
  ])
}
