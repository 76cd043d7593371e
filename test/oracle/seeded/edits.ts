/** Seeded changes to one field of an object. The schema supplies the fields that the object lacks, so any field can be chosen. */

import type { Random } from '../../../src/base/random.js'
import { isRecord } from '../../../src/base/records.js'
import { enumValuesOf } from '../../../src/kubernetes/api/openapi/enumerations.js'
import { childType, typeOf } from '../../../src/kubernetes/api/patch/typed-value.js'
import type { TypeSchema } from '../../../src/kubernetes/api/schema/types.js'
import type { Loose } from '../../kubernetes/apiserver/golden/replay.js'
import type { Sample } from './samples.js'

type Path = readonly (string | number)[]

export interface Edit {
  readonly path: Path
  /** Undefined removes the field. */
  readonly value: unknown
}

interface Field extends Edit {
  readonly type: TypeSchema
  /** The name of the enclosing definition. */
  readonly definition: string
}

function childrenOf({ path, value, type, definition }: Field): Field[] {
  if (type.type === 'any' && type.object && isRecord(value)) return childrenOf({ path, value, type: typeOf(type.object), definition })
  if (type.type === 'list')
    return ((value as unknown[]) ?? [undefined]).map((item, i) => ({ path: [...path, i], value: item, type: type.items, definition }))
  const declared = type.type === 'object' ? type.object.fields.keys() : type.type === 'map' ? ['extra'] : []
  return [...new Set([...declared, ...(isRecord(value) ? Object.keys(value) : [])])].map((name) => ({
    path: [...path, name],
    value: value?.[name],
    type: childType(type, name),
    definition: type.type === 'object' ? type.object.name : definition,
  }))
}

/** The fields that are set, and their unset siblings. */
const fieldsBelow = (field: Field): Field[] =>
  childrenOf(field).flatMap((child) => [child, ...(child.value === undefined ? [] : fieldsBelow(child))])

/** `allowed` must match the dotted path. */
export function pickField(random: Random, { kind, object }: Sample, allowed: RegExp): Field {
  const root = { path: [], value: object, type: typeOf(kind.schema), definition: '' }
  const all = fieldsBelow(root).filter(({ path }) => allowed.test(path.join('.')))
  const isSet = random.chance(0.55)
  // apiVersion, kind and metadata are the same in every kind, and would be most of a small one.
  const skipped: Path = random.chance(0.05) ? [] : ['apiVersion', 'kind', ...(random.chance(0.3) ? [] : ['metadata'])]
  const preferred = all.filter(({ path, value }) => (value !== undefined) === isSet && !skipped.includes(path[0]))
  let field = random.pick(preferred.length > 0 ? preferred : all)
  while (field.value === undefined && childrenOf(field).length > 0 && random.chance(0.65)) field = random.pick(childrenOf(field))
  return field
}

const texts = ['Bad Value!', 'UPPER', '-a', 'a.b', 'a/b', 'a/b/c', '/a', '../a', '*', ' ', '1', '010.0.0.1', 'é<"', 'a%', 'kubernetes.io/a']
const longTexts = [64, 300, 1100].map((length) => 'x'.repeat(length))

/** By format or type: the zero value, values that are often valid, and values that seldom are. */
const scalars: Record<string, { zero: unknown; usual: unknown[]; odd: unknown[] }> = {
  string: { zero: '', usual: ['b', 'other'], odd: [...texts, ...longTexts] },
  byte: { zero: '', usual: ['AwQ='], odd: ['!', 'AQ'] },
  quantity: { zero: '0', usual: ['2', '1000m', 1, '0.5Gi'], odd: ['-1', '1x', '', '0.0001', '1500m', '9Ei'] },
  'int-or-string': { zero: 0, usual: [1, '20%'], odd: [-1, 70_000, '', '0%', '200%', '-1%', '5', 'Bad Value!'] },
  'date-time': { zero: null, usual: ['2002-03-04T05:06:07Z', '2002-03-04T05:06:07.5+01:00'], odd: ['', 'noon', '2002-13-01T00:00:00Z'] },
  'micro-time': { zero: null, usual: ['2002-03-04T05:06:07.000008Z'], odd: ['', '2002-03-04T05:06:07Z'] },
  integer: { zero: 0, usual: [1, 2, 7], odd: [-1, -1, 3, 101, 70_000, 2 ** 31 - 1, 2 ** 32] },
  number: { zero: 0, usual: [1, 2.5], odd: [-1] },
  boolean: { zero: false, usual: [true, false], odd: [true] },
  any: { zero: {}, usual: [{ c: 1 }, { c: null }, { c: [] }], odd: ['a', 1, [], true] },
}
const scalarOf = (type: Loose) => scalars[type.format] ?? scalars[type.type]

/** Absent, null or the zero value. */
export const emptyValue = (random: Random, { type }: Field): unknown =>
  random.chance(0.5) ? random.pick([undefined, null]) : type.type === 'list' ? [] : (scalarOf(type) ?? scalars['any']).zero

export function usualValue(random: Random, field: Field): unknown {
  const { type, value, definition } = field
  if (type.type === 'list') return random.shuffle([...((value as unknown[]) ?? []), usualValue(random, random.pick(childrenOf(field)))])
  if (type.type !== 'object' && type.type !== 'map')
    return random.pick((type.type === 'string' && type.goName && enumValuesOf(type.goName, definition)) || scalarOf(type).usual)
  const isNeeded = (name: Loose): boolean =>
    type.type === 'map' || (value ? name === 'name' && field.path[0] !== 'metadata' : type.object.fields.get(name).required)
  const members = childrenOf(field).filter(({ path }) => isNeeded(path.at(-1)))
  return { ...(value as object), ...Object.fromEntries(members.map((child) => [child.path.at(-1), usualValue(random, child)])) }
}

export function oddValue(random: Random, field: Field): unknown {
  const { type } = field
  if (random.chance(0.08)) return random.pick(['text', 5, 1.5, true, ['a'], { a: 'b' }])
  if (scalarOf(type)) return random.pick(scalarOf(type).odd)
  const value: Loose = field.value ?? usualValue(random, field)
  if (type.type === 'list') return [...value, ...value]
  return { ...value, [random.pick([...texts, longTexts[1]])]: type.type === 'map' ? Object.values(value)[0] : 1 }
}

/** Returns a changed copy. Missing parents are created. */
export function withEdit(object: Loose, { path: [key, ...path], value }: Edit): Loose {
  if (key === undefined) return value
  if (value === undefined && object?.[key] === undefined) return object
  const member = withEdit(object?.[key], { path, value })
  if (typeof key === 'string') return { ...(isRecord(object) && object), [key]: member }
  return (Array.isArray(object) ? object : []).toSpliced(key, 1, ...(member === undefined ? [] : [member]))
}

export const printEdit = ({ path, value }: Edit): string =>
  value === undefined ? `without ${path.join('.')}` : `${path.join('.')}=${JSON.stringify(value)}`
