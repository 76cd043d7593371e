/** Parses the conditions of cluster.waitFor(). It takes the values of `kubectl wait --for`, and shorter forms of them. */

import { CodedError } from '../../../base/errors.js'
import { type JsonPath, JsonPathError, parseJsonPath } from '../../../kubernetes/api/custom/json-path.js'
import type { Unstructured } from './kinds.js'

/** Receives undefined while the object does not exist. */
export type Check = (object: Unstructured | undefined) => unknown

/** Waiting longer cannot make the condition hold. Any other error of a check means "not yet". */
export class ConditionError extends CodedError {
  constructor(message: string) {
    super('InvalidOption', message)
  }
}

export const isAbsent: Check = (object) => !object

const forms = "'Ready', 'condition=Ready=False', a phase, 'jsonpath={.status.readyReplicas}=3', 'create', 'delete' or a function"

/** Throws ConditionError. */
export function checkOf(condition: unknown): Check {
  if (typeof condition === 'function') return (object) => object && condition(object)
  if (typeof condition !== 'string') throw new ConditionError(`expected a condition such as ${forms}`)
  const text = withoutFlag(condition)
  if (text === 'exists' || /^create$/i.test(text)) return (object) => object
  if (text === 'deleted' || /^delete$/i.test(text)) return isAbsent
  if (text.startsWith('jsonpath=')) return jsonPathCheck(text.slice('jsonpath='.length))
  const { type, status } = conditionOf(condition) ?? {}
  if (type && !/^(condition|jsonpath|(status|spec|metadata)\.[^/]*)$/.test(type))
    return (object) => hasCondition(object, type, status) || (!status && isSameWord(object?.status?.phase, type))
  const field = /^\{?\.?((?:status|spec|metadata)\.[\w.]+)\}?(=[^=]+)?$/.exec(text)
  throw new ConditionError(
    field ? `for a field, write 'jsonpath={.${field[1]}}${field[2] ?? ''}'` : `expected a condition such as ${forms}`,
  )
}

const withoutFlag = (condition: string): string => unquoted(condition.replace(/^--for[= ]/, ''))

/** Splits a condition type or a phase from its status. */
export function conditionOf(condition: unknown): { readonly type: string; readonly status: string | undefined } | undefined {
  if (typeof condition !== 'string') return undefined
  const [, type, status] = /^(?:condition=)?(\w[-\w./:]*)(?:=(true|false|unknown))?$/i.exec(withoutFlag(condition)) ?? []
  return type ? { type, status } : undefined
}

/** Removes the quotes that a shell would have removed from a copied command. */
const unquoted = (text: string): string => /^(['"])(.*)\1$/s.exec(text)?.[2] ?? text

/** `input` is PATH or PATH=VALUE. The `==` and `!=` of a filter belong to the path. */
function jsonPathCheck(input: string): Check {
  const [, expression = '', value] = /^((?:\[\?\(.*?\)\]|[^=])*?)(?:=([^=]*))?$/s.exec(input) ?? []
  const path = pathOf(unquoted(expression))
  const wanted = value?.replace(/^['"]+|['"]+$/g, '').trim()
  if (wanted === '') throw new ConditionError('the JSONPath has no value after "="')
  return (object) => {
    const [found, ...others] = object ? path(object) : []
    if (found === undefined) return false
    if (others.length > 0) throw new ConditionError(`the JSONPath matches ${others.length + 1} values, and must match one`)
    if (wanted === undefined) return true
    if (typeof found === 'object' && found !== null)
      throw new ConditionError('the JSONPath matches an object or list, which has no value to compare')
    return String(found).trim() === wanted
  }
}

/** As for kubectl, the braces and the first dot are optional. */
function pathOf(expression: string): JsonPath {
  const inner = /^\{(.*)\}$/s.exec(expression)?.[1] ?? expression
  const steps = inner.replace(/^\$?\.?/, '')
  if (steps === '' || /[{}]/.test(steps) || /[!<>=]/.test(steps.replace(/\[.*?\]/g, '')))
    throw new ConditionError("expected one JSONPath and at most one value, such as 'jsonpath={.status.readyReplicas}=3'")
  try {
    return parseJsonPath(`.${steps}`, { isStrict: true })
  } catch (error) {
    throw error instanceof JsonPathError ? new ConditionError(`invalid JSONPath: ${error.message}`) : error
  }
}

const isSameWord = (found: unknown, wanted: string): boolean => typeof found === 'string' && found.toLowerCase() === wanted.toLowerCase()

/** Like `kubectl wait`, ignores a condition that describes an older generation. */
export function hasCondition(object: Unstructured | undefined, type: string, status = 'True'): boolean {
  const conditions = object?.status?.conditions
  const found = Array.isArray(conditions) ? conditions.find((one) => isSameWord(one?.type, type)) : undefined
  if (!object || !isSameWord(found?.status, status)) return false
  return !((found.observedGeneration ?? object.status.observedGeneration) < (object.metadata.generation ?? 0))
}
