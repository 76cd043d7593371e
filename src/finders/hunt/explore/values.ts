/** Generates values for a field from its schema, its name and the sample's value. The API server has the last word on their validity. */

import { isRecord } from '../../../base/records.js'
import { isSame } from '../../../faults/verdicts/invariants/kubernetes/same.js'
import { distinct } from './edits.js'
import { childOf, childrenOf, effectiveValue, type Field, isCount, isNamed, isScalar, wordsOf } from './field.js'
import { matchesPattern, stringsMatching } from './pattern.js'
import { shapeStrings, shapeValues } from './shapes.js'

const depthMax = 16
const itemsMax = 20
/** The largest number of pods to ask for. More would only test the machine. */
const countMax = 7
const byFormat: Readonly<Record<string, readonly string[]>> = {
  'date-time': ['2040-01-02T03:04:05Z', '2041-01-02T03:04:05Z'],
  date: ['2040-01-02', '2041-01-02'],
  duration: ['90m', '3h'],
  byte: ['b25l', 'dHdv'],
  uri: ['https://one.invalid', 'https://two.invalid'],
  email: ['one@example.com', 'two@example.com'],
  hostname: ['one.invalid', 'two.invalid'],
  ipv4: ['192.0.2.1', '192.0.2.2'],
  ipv6: ['2001:db8::1', '2001:db8::2'],
  cidr: ['192.0.2.0/25', '192.0.2.128/25'],
  mac: ['02:00:00:00:00:01', '02:00:00:00:00:02'],
  uuid: ['00000000-0000-4000-8000-000000000001', '00000000-0000-4000-8000-000000000002'],
}

/** Values that a user might choose, best first. None equals the field's present value. */
export function usualValues(field: Field): unknown[] {
  if (field.path.length > depthMax) return []
  return distinct(candidates(field)).filter((value) => value !== null && !isSame(value, effectiveValue(field)))
}

/** Zero, empty and extreme values. They may rightly mean the same as another value. */
export function edgeValues(field: Field): unknown[] {
  const { schema, value } = field
  if (schema.enum) return []
  const edges = (): unknown[] => {
    if (schema.type === 'integer' || schema.type === 'number')
      return [0, schema.minimum, schema.maximum, -1].filter((n) => isInRange(field, n))
    if (schema.type === 'array') return [Array.isArray(value) && value.length > 1 ? value.slice(0, -1) : undefined, []]
    if (schema.type === 'string') return ['']
    if (schema.type !== 'object') return []
    const entries = Object.entries(isRecord(value) ? value : {})
    return [entries.length > 1 && shapeValues(field) ? Object.fromEntries(entries.slice(0, -1)) : undefined, requiredPart(field)]
  }
  return distinct(edges()).filter((edge) => !isSame(edge, effectiveValue(field)))
}

/** An object with only the properties that its schema requires. */
export function requiredPart(field: Field, variant = 0): Record<string, unknown> {
  const children = (field.schema.required ?? []).map((key) => childOf(field, key))
  return Object.fromEntries(children.map((child) => [child.name, effectiveValue(child) ?? example(child, variant)]))
}

/** Returns some value for a required field. Variants 0 and 1 differ where possible. */
function example(field: Field, variant: number): unknown {
  const isPlainObject = field.schema.properties && !shapeValues(field) && field.path.length <= depthMax
  if (isPlainObject) return requiredPart(field, variant)
  const values = usualValues(field)
  return values[variant] ?? values[0] ?? {}
}

function candidates(field: Field): readonly unknown[] {
  const { schema } = field
  if (schema.enum) return schema.enum
  if (schema.type === 'boolean') return [true, false]
  if (schema.type === 'integer' || schema.type === 'number') return numbers(field)
  if (schema['x-kubernetes-int-or-string'] && !schema.type) return schema.pattern ? strings(field) : numbers(field)
  if (schema.type === 'string') return strings(field)
  return schema.type === 'array' ? lists(field) : objects(field)
}

function isInRange(field: Field, n: number | undefined): boolean {
  const { minimum = -Infinity, maximum = Infinity, exclusiveMinimum, exclusiveMaximum } = field.schema
  if (n === undefined || (isCount(field) && n > Math.max(countMax, Number(field.value ?? 0) + 2))) return false
  return (exclusiveMinimum ? n > minimum : n >= minimum) && (exclusiveMaximum ? n < maximum : n <= maximum)
}

/** Starting values for the fields in which a small number would be invalid, or would end the pods. */
const usualNumbers: readonly (readonly [RegExp, number])[] = [
  [/\bnode port$/, 30_080],
  [/\bport$/, 18_080],
  [/\b(deadline|ttl)\b/, 3_600],
]

/** Returns numbers around the field's present value, or around a typical one. */
function numbers(field: Field): number[] {
  const { minimum, maximum, multipleOf: step = 1, type } = field.schema
  const given = effectiveValue(field)
  const typical = usualNumbers.find(([name]) => isNamed(field, name))?.[1] ?? 1
  const usual = Math.min(Math.max(minimum ?? 1, typical), maximum ?? Infinity)
  const start = typeof given === 'number' ? given : Math.ceil(usual / step) * step
  const middle = type === 'number' && minimum !== undefined && maximum !== undefined ? [(minimum + maximum) / 2] : []
  // A far value comes second, for an operator that rounds or has a threshold.
  const far = isCount(field) ? start + 2 * step : start * 10 + 100 * step
  return [start + step, far, start - step, start + 2 * step, start, ...middle].filter((n) => n !== 0 && isInRange(field, n))
}

/** Returns strings that fit the schema: meaningful ones if there are any, and otherwise ever more arbitrary ones. */
function strings(field: Field): string[] {
  const { pattern, minLength = 0, maxLength = Infinity, example: documented } = field.schema
  const given = effectiveValue(field)
  const current = typeof given === 'string' ? given : ''
  const isBase64 = isNamed(field.parent, /^data$/) && /^([\w+/]{4})+([\w+/]{2}==|[\w+/]{3}=)?$/.test(current)
  const format = field.schema.format ?? (isBase64 ? 'byte' : '')
  const known = [...(byFormat[format] ?? []), ...shapeStrings(field, `${wordsOf(field.parent?.name ?? '')}/${wordsOf(field.name)}`)]
  const madeUp = ['one', 'two'].map((word) => `${current.slice(0, 30) || 'explored'}-${word}`.padEnd(Math.min(Number(minLength), 256), 'x'))
  const meaningful = [
    ...(format ? [] : successors(current)),
    ...known,
    ...(typeof documented === 'string' ? [documented] : []),
    ...documentedChoices(field),
  ]
  const fallback = pattern ? ['2Gi', '3Gi', '90m', '3h', ...stringsMatching(pattern)] : []
  const fits = (text: string): boolean =>
    text.length >= minLength && text.length <= maxLength && (!pattern || matchesPattern(pattern, text))
  return (
    [meaningful, madeUp, ['one', 'two'], fallback, ['a', 'b']]
      .map((texts) => texts.filter((text) => text !== current && fits(text)))
      .find((texts) => texts.length > 0) ?? []
  )
}

/** Raises the last number, which keeps the form of an image tag, version, quantity or duration. */
function successors(text: string): string[] {
  const [, before, digits, after] = /^(.*?)(\d{1,9})(\D*)$/s.exec(text.slice(0, 4096)) ?? []
  if (digits === undefined || text.length > 4096 || text.includes('@sha256:')) return []
  return [1, 2].map((step) => `${before}${Number(digits) + step}${after}`)
}

/** Extracts a string's values from its description, as in "one of fast, safe or off". Many CRDs have no enum for them. */
function documentedChoices({ schema: { description = '' }, parent }: Field): string[] {
  const quoted = [...description.matchAll(/["`']([A-Za-z][\w-]{1,30})["`']/g)].map(([, word = '']) => word)
  const listed = /(?:one of|values are|options are|either):? ((?:[\w-]+(?:,? or |,? and |, ?|\|))+[\w-]+)/i.exec(description)?.[1]
  const words = [...quoted, ...(listed?.split(/,? or |,? and |, ?|\|/) ?? [])]
  return words.length > 1 ? words.filter((word) => !(word in (parent?.schema.properties ?? {}))) : []
}

/** Returns up to two versions of a list with a new item, or with as many as minItems needs. A full list first loses its last item. */
function lists(field: Field): unknown[][] {
  const given = effectiveValue(field)
  const current: unknown[] = Array.isArray(given) ? given : []
  const first = childOf(field, 0)
  const items = (shapeValues(first) ?? (isScalar(first) ? usualValues(first) : newItems(first))).filter(
    (item) => !current.some((one) => isSame(one, item)),
  )
  const { minItems = 0, maxItems = Infinity } = field.schema
  const kept = current.length >= maxItems ? current.slice(0, -1) : current
  const count = Math.min(Math.max(1, Number(minItems) - kept.length), itemsMax)
  return items.slice(0, 2).map((_, i) => [...kept, ...Array.from({ length: count }, (_, k) => items[(i + k) % items.length])])
}

/** Returns two new items for a list. Each is like the first item, with other values in the fields that can identify it. */
function newItems(first: Field): unknown[] {
  if (first.schema.type === 'array' || !childrenOf(first).length) return usualValues(first)
  const scalars = childrenOf(first).filter(isScalar)
  const keys = first.parent?.schema['x-kubernetes-list-map-keys'] ?? []
  const identifying = scalars.filter((child) => keys.includes(child.name) || isNamed(child, /^(key|id|value)$|\b(name|port|path)$/))
  const isUsed = (child: Field): boolean => child.value !== undefined || child.isRequired || isNamed(child, /^(name|key|value)$/)
  const varied = identifying.some(isUsed) ? identifying.filter(isUsed) : scalars.slice(0, 2)
  // The first values may be those of the list's other items.
  const siblings: unknown[] = Array.isArray(first.parent?.value) ? first.parent.value : []
  const unused = (child: Field): unknown[] =>
    usualValues(child).filter((value) => !siblings.some((one) => isRecord(one) && one[child.name] === value))
  return [0, 1].map((variant) => {
    const newValues = varied.map((child) => [child.name, unused(child)[variant]]).filter(([, value]) => value !== undefined)
    return { ...requiredPart(first, variant), ...(isRecord(first.value) ? first.value : {}), ...Object.fromEntries(newValues) }
  })
}

/** Returns versions of a map with an entry added or changed. An object with declared properties has none: those are explored instead. */
function objects(field: Field): object[] {
  const given = effectiveValue(field)
  const current = isRecord(given) ? given : {}
  const shaped = shapeValues(field)
  if (shaped) return shaped.map((entries) => ({ ...current, ...entries }))
  if (!isRecord(field.schema.additionalProperties)) return []
  const entry = childOf(field, 'explored')
  const values = isScalar(entry) ? usualValues(entry) : newItems(entry)
  const added = values.slice(0, 2).map((explored) => ({ ...current, explored }))
  const [firstKey] = Object.keys(current)
  if (firstKey === undefined) return added
  const [changed] = usualValues(childOf(field, firstKey))
  return changed === undefined ? added : [...added, { ...current, [firstKey]: changed }]
}
