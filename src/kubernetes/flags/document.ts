/** Reads YAML configuration files strictly. An unknown field, a value of the wrong type or a wrong kind is an error that has its path. */

import { CodedError, messageOf } from '../../base/errors.js'
import {
  anyObject,
  convert,
  type FieldSchemas,
  formatPath,
  type ObjectOf,
  object,
  type Path,
  type Problem,
  parse,
  type Schema,
  string,
  unsetBy,
} from '../../base/schema.js'
import { eachDocument, type YamlDocument, type YamlRules } from '../api/codec/yaml.js'

/** Reads a file that a flag names. Throws 'FileUnusable'. */
export type ReadFile = (flag: string, path: string) => string

export type Fields = Readonly<Record<string, unknown>>

/** The 'FileUnusable' error for the value at `path`, or for the whole file. */
export function fileError(file: string, message: string, ...path: Path): CodedError {
  const field = formatPath(path)
  return new CodedError('FileUnusable', `Cannot use "${file}": ${field && `${field}: `}${message}`, { details: { path: file, field } })
}

/** Validates and converts a value that is at `path` in a file. Throws 'FileUnusable'. */
export function parseValue<T>(file: string, schema: Schema<T>, value: unknown, ...path: Path): T {
  return parse(schema, value, (problem) =>
    fileError(file, describe(problem), ...path, ...(problem.type === 'unknown-field' ? problem.path.slice(0, -1) : problem.path)),
  )
}

/** Shows the value only if it is one of a few choices, because other values can be secrets. */
function describe(problem: Problem): string {
  if (problem.type === 'rule') return problem.message
  if (problem.type === 'unknown-field') return `unknown field "${problem.name}"; valid fields: ${problem.known.join(', ')}`
  const found = problem.isChoice ? `it is ${JSON.stringify(problem.value)}, ` : problem.value === null ? 'it has no value; ' : ''
  return `${found}it ${problem.message}`
}

function firstDocument(file: string, text: string, allowsMore: boolean, rules: YamlRules = 'specification'): Fields {
  let first: YamlDocument | undefined
  let second: YamlDocument | undefined
  try {
    ;[first, second] = eachDocument(text, rules)
  } catch (error) {
    throw error instanceof CodedError ? error : fileError(file, messageOf(error))
  }
  const { value, strict } = first ?? { value: {}, strict: [] }
  if (second && !allowsMore) throw fileError(file, 'it contains several YAML documents; merge them into one')
  if (strict.length > 0) throw fileError(file, strict.join(', '))
  return parseValue(file, anyObject, value)
}

/** The fields of a file with one document. An empty file has none. Throws 'FileUnusable'. */
export const readDocument = (file: string, text: string, rules?: YamlRules): Fields => firstDocument(file, text, false, rules)

interface Header {
  readonly apiVersions: readonly string[]
  readonly kind: string
}

/**
 * Reads the configuration file of an upstream component. As upstream, only its first document counts. `schema` describes the fields
 * besides apiVersion and kind. Throws 'FileUnusable'.
 */
export function readConfiguration<T>(file: string, text: string, header: Header, schema: Schema<T>): T {
  const document = firstDocument(file, text, true)
  if (Object.keys(document).length === 0) throw fileError(file, `the file is empty; expected kind: ${header.kind}`)
  const { apiVersion, kind, ...fields } = document
  if (!header.apiVersions.includes(String(apiVersion)))
    throw fileError(file, `it is ${JSON.stringify(apiVersion)}, it must be ${header.apiVersions.join(' or ')}`, 'apiVersion')
  if (kind !== header.kind) throw fileError(file, `it is ${JSON.stringify(kind)}, it must be ${header.kind}`, 'kind')
  return parseValue(file, schema, fields)
}

/** A field that may be left without a value. */
export const nullable = <T>(schema: Schema<T>): Schema<T> => unsetBy([null], schema)

/** An object whose optional fields may be left without a value, as in a Go struct. `unset` lists the values that count as none. */
export function struct<F extends FieldSchemas>(fields: F, unset: readonly unknown[] = [null]): Schema<ObjectOf<F>> {
  return object(
    Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, field.required ? field : unsetBy(unset, field)])) as F,
  )
}

/** Decodes to a string with one character per byte. */
export const base64: Schema<string> = convert(string, (text, fail) => {
  try {
    return atob(text)
  } catch {
    return fail('must be base64')
  }
})

/** The index of the first item that equals an earlier one, or -1. */
export const indexOfDuplicate = (items: readonly unknown[]): number => items.findIndex((item, i) => items.indexOf(item) !== i)
