/** Many fields act only together with others. A context is a set of edits to those other fields. */
import { distinct, type Edit } from './edits.js'
import {
  ancestorsOf,
  childrenOf,
  effectiveValue,
  type Field,
  isNamed,
  isOnByDefault,
  isPause,
  isReference,
  isScalar,
  wordsOf,
} from './field.js'
import { requiredPart, usualValues } from './values.js'

const choicesMax = 4
const editsMax = 24
const switchWords = /\b(enabled?|disabled?|use|create)\b/g
const onValue = (field: Field): boolean => !isNamed(field, /\b(disabled?|skip|no)\b/)

/** The other properties of its parent and of each further ancestor, nearest first. */
function neighbours(field: Field): Field[] {
  const line = [field, ...ancestorsOf(field)]
  return line.flatMap(({ parent, name }) =>
    parent && parent.schema.type !== 'array' ? childrenOf(parent).filter((one) => one.name !== name) : [],
  )
}

/** `tls.enabled` is a switch of `tls.port`, and `enableTls` one of `tlsPort`. */
function isSwitchOf(field: Field, other: Field): boolean {
  const words = wordsOf(other.name)
  const topic = words.replace(switchWords, '').trim()
  if (other.schema.type !== 'boolean' || other.name === field.name || isPause(other)) return false
  if (topic === '') return true
  return [field, ...ancestorsOf(field)].some(({ name }) => ` ${wordsOf(name)} `.includes(` ${topic} `))
}

/** What the field needs before it can be set: its missing parents with their required properties, and its switches turned on. */
export function basicContext(field: Field): Edit[] {
  const parents = ancestorsOf(field)
    .reverse()
    .filter(({ value, schema }) => value === undefined && schema.type !== 'array')
    .map((parent) => ({ path: parent.path, value: parent.schema.default ?? requiredPart(parent) }))
  const switches = neighbours(field).filter((other) => isSwitchOf(field, other) && effectiveValue(other) !== onValue(other))
  return [...parents, ...switches.map((other) => ({ path: other.path, value: onValue(other) }))]
}

/** Further contexts to try before a field is reported as having no effect. Each changes many fields at once, to keep them few. */
export function widerContexts(field: Field): Edit[][] {
  const near = neighbours(field).filter((other) => !isPause(other) && !isSwitchOf(field, other))
  // The switch can also be in another section, as `tls.enabled` is for `service.httpsPort`.
  const nested = near.flatMap((other) => (other.schema.type === 'object' && !other.schema.required ? childrenOf(other) : []))
  const flags = [...near, ...nested.filter((other) => isNamed(other, /^enabled?$/))].filter(({ schema }) => schema.type === 'boolean')
  const choices = near.filter(({ schema }) => schema.enum)
  const plain = near.filter((other) => isScalar(other) && !flags.includes(other) && !choices.includes(other))
  const siblings = plain.filter(({ parent }) => parent === field.parent)
  const set = (fields: readonly Field[], pick: (one: Field) => unknown): Edit[] =>
    fields.map((one) => ({ path: one.path, value: pick(one) })).filter(({ value }, i) => value !== undefined && value !== fields[i]?.value)
  const on = set(flags, onValue)
  const sections = ancestorsOf(field).map(({ name }) => name.toLowerCase())
  const contexts = [
    on,
    // `storageType: Ephemeral` selects the section `ephemeral`.
    set([...choices, ...plain], (one) => usualValues(one).find((value) => sections.includes(String(value).toLowerCase()))),
    ...Array.from({ length: choicesMax }, (_, i) => set(choices, (one) => usualValues(one)[i])).map((edits) =>
      edits.length ? [...edits, ...on] : [],
    ),
    set(flags, (one) => (effectiveValue(one) === undefined && !isOnByDefault(one) ? undefined : !onValue(one))),
    [
      ...set(
        plain.filter((one) => (one.value === undefined ? siblings.includes(one) && !isReference(one) : typeof one.value === 'number')),
        (one) => usualValues(one)[0],
      ),
      ...on,
    ],
    // A field that the sample sets can override this one, as an image does a version.
    siblings.filter(({ value, isRequired }) => value !== undefined && !isRequired).map(({ path }) => ({ path })),
  ]
  return distinct(contexts.filter((edits) => edits.length > 0).map((edits) => edits.slice(0, editsMax)))
}
