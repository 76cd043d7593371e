/** Match conditions of authorization webhooks. The variable `request` is a SubjectAccessReview's spec (apiserver/pkg/authorization/cel). */
import type { SubjectAccessReviewSpec } from '../types/authorization-v1.js'
import { functions, type Struct } from './environment.js'
import { CompileError, compile, type Program } from './program.js'
import { declareIn, stringFields } from './structs.js'
import { boolType, formatType, listOf, mapOf, stringType, type Type } from './types.js'
import { CelError, fromJson } from './values.js'

const structs = new Map<string, Struct>()
const struct = declareIn(structs)
const strings = listOf(stringType)

const selector = (name: string): Type =>
  struct(`${name}Attributes`, {
    ...stringFields('rawSelector'),
    requirements: listOf(struct(`${name}Requirement`, { ...stringFields('key', 'operator'), values: strings })),
  })
const requestType = struct('SubjectAccessReviewSpec', {
  ...stringFields('user', 'uid'),
  groups: strings,
  extra: mapOf(stringType, strings),
  resourceAttributes: struct('ResourceAttributes', {
    ...stringFields('namespace', 'verb', 'group', 'version', 'resource', 'subresource', 'name'),
    fieldSelector: selector('FieldSelector'),
    labelSelector: selector('LabelSelector'),
  }),
  nonResourceAttributes: struct('NonResourceAttributes', stringFields('path', 'verb')),
})

/** The cost budget that all conditions of one webhook share. */
const budget = 2_500_000

/** Compiles a match condition. Returns the program or an error message. */
export function compileAccessCondition(text: string): Program | string {
  const program = compile(text, { variables: new Map([['request', requestType]]), functions, struct: (name) => structs.get(name) })
  if (program instanceof CompileError) return `compilation failed: ${program.message}`
  return program.type === boolType || formatType(program.type) === 'bool' ? program : 'must evaluate to bool'
}

/** Evaluates the conditions in order. Each result is a boolean or an error message. */
export function evaluateAccessConditions(
  conditions: readonly Program[],
  spec: SubjectAccessReviewSpec,
): readonly (boolean | { readonly error: string })[] {
  const request = fromJson(spec)
  let remaining = budget
  return conditions.map((program) => {
    const { value, cost } = program.run((name) => (name === 'request' ? request : undefined), remaining)
    remaining -= cost
    return value instanceof CelError ? { error: value.message } : value === true
  })
}
