/**
 * Converts objects to the JSON form of Kubernetes' internal structs, with all fields, even empty ones, under their Go names and in Go's
 * order. Errors about forbidden updates show a diff of two such objects (validation/unified-diff.ts).
 *
 * The table in src/kubernetes/api/generated/internal-types.ts has one struct per line, `Name field...`. A field is `GoName[=json]:type`, or `+type`
 * for an embedded struct. The types are s string, i integer, b boolean, y bytes, q quantity, x int or string, t time, l LabelSelector, m
 * ObjectMeta, r any JSON, *T pointer, [T slice and {T map. Any other name is a struct in the table.
 */

import { isRecord } from '../../../base/records.js'
import { internalTypes } from '../generated/internal-types.js'
import { metadataFields, type ObjectMeta } from '../meta/object.js'
import { equalJson } from '../patch/json-patch.js'
import { quantityOf, same, selectorValue } from '../validation/checks.js'

interface InternalField {
  /** '' for an embedded struct. */
  readonly name: string
  readonly json: string
  readonly type: string
}

type Fields = Readonly<Record<string, unknown>>

const structs = new Map(
  internalTypes.split('\n').map((line) => {
    const [name = '', ...fields] = line.split(' ')
    return [name, fields] as const
  }),
)
const parsed = new Map<string, readonly InternalField[]>()

/** Converts a versioned value to the named internal struct. Throws if the struct is not in the table. */
export function internalForm(struct: string, value: object): unknown {
  return structForm(struct, value as Fields)
}

/**
 * Compares two values as the named struct, like apiequality.Semantic.DeepEqual. An empty list or map equals an absent one, but an empty
 * struct behind a pointer does not. Quantities are compared by amount.
 */
export function sameInternal(struct: string, a: object, b: object): boolean {
  return sameValue(struct, a, b)
}

function sameValue(type: string, a: unknown, b: unknown): boolean {
  if (equalJson(a ?? null, b ?? null)) return true
  if (type === 'q') return quantityOf(a as string).equals(quantityOf(b as string))
  if (type === 'r') return false
  if (type.length === 1) return same(scalarForm(type, a), scalarForm(type, b))
  if (type[0] === '*') return a !== undefined && b !== undefined && sameValue(type.slice(1), a, b)
  const [x = {}, y = {}] = [a, b].map((value) =>
    type === 'PodSpec' ? withNodeSharing((value ?? {}) as Fields) : ((value ?? {}) as Fields),
  )
  if (type[0] === '[' || type[0] === '{') {
    const keys = Object.keys(x)
    return keys.length === Object.keys(y).length && keys.every((key) => Object.hasOwn(y, key) && sameValue(type.slice(1), x[key], y[key]))
  }
  return fieldsOf(type).every(({ name, json, type: inner }) => {
    if (inner === 'm') return same(x['metadata'], y['metadata'])
    return name === '' ? sameValue(inner, x, y) : sameValue(inner, x[json], y[json])
  })
}

function structForm(struct: string, value: Fields): Record<string, unknown> {
  const form: Record<string, unknown> = {}
  const fields = struct === 'PodSpec' ? withNodeSharing(value) : value
  for (const { name, json, type } of fieldsOf(struct)) {
    if (name !== '') form[name] = formOf(type, fields[json])
    else Object.assign(form, type === 'm' ? metaForm(value['metadata'] as Fields | undefined) : structForm(type, value))
  }
  return form
}

/** The internal PodSpec keeps the host namespace fields in its security context, which is always present. */
function withNodeSharing(spec: Fields): Fields {
  const { hostNetwork, hostPID, hostIPC, shareProcessNamespace, hostUsers } = spec
  const context = spec['securityContext'] as Fields | undefined
  return { ...spec, securityContext: { ...context, hostNetwork, hostPID, hostIPC, shareProcessNamespace, hostUsers } }
}

function formOf(type: string, value: unknown): unknown {
  const rest = type.slice(1)
  switch (type[0]) {
    case '*':
      return value === undefined || value === null ? null : formOf(rest, value)
    case '[':
      return Array.isArray(value) ? value.map((item) => formOf(rest, item)) : null
    case '{':
      return mapForm(value as Fields | undefined, rest)
    default:
      return type.length > 1 ? structForm(type, (value ?? {}) as Fields) : scalarForm(type, value)
  }
}

function mapForm(map: Fields | undefined, type: string): unknown {
  if (map === undefined || map === null) return null
  const keys = Object.keys(map).sort()
  return Object.fromEntries(keys.map((key) => [key, formOf(type, map[key])]))
}

function scalarForm(type: string, value: unknown): unknown {
  if (type === 'l') return selectorValue(value as Parameters<typeof selectorValue>[0])
  if (value !== undefined && value !== null) return type === 'q' ? String(value) : value
  const zeros: Readonly<Record<string, unknown>> = { s: '', i: 0, b: false, q: '0', x: 0 }
  return zeros[type] ?? null
}

/** metav1.ObjectMeta has no internal form, so it keeps its JSON names and omits empty fields. */
export function metaForm(meta: Partial<ObjectMeta> = {}): Record<string, unknown> {
  return Object.fromEntries(metadataFields.flatMap((name) => (same(meta[name], undefined) ? [] : [[name, sortedMap(meta[name])]])))
}

function sortedMap(value: unknown): unknown {
  if (!isRecord(value)) return value
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
}

function fieldsOf(struct: string): readonly InternalField[] {
  const known = parsed.get(struct)
  if (known) return known
  const texts = structs.get(struct)
  if (!texts) throw new Error(`Cannot print a ${struct}: it is not among the internal structs`)
  const fields = texts.map((text): InternalField => {
    if (text.startsWith('+')) return { name: '', json: '', type: text.slice(1) }
    const [left = '', type = ''] = text.split(':')
    const [name = '', json = jsonNameOf(name)] = left.split('=')
    return { name, json, type }
  })
  parsed.set(struct, fields)
  return fields
}

/** Derives a field's JSON name by lower-casing its leading capitals, except one that starts the next word. */
const jsonNameOf = (name: string): string => name.replace(/^[A-Z]+(?=[A-Z][a-z])|^[A-Z]+$|^[A-Z]/, (start) => start.toLowerCase())
