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
/** The value that turns a feature on: true for `enableTls`, and false for `disableTls`. */
const onValue = (field: Field): boolean => !isNamed(field, /\b(disabled?|skip|no)\b/)

/** Returns the siblings of a field and of each of its ancestors, nearest first. */
function neighbours(field: Field): Field[] {
  const line = [field, ...ancestorsOf(field)]
  return line.flatMap(({ parent, name }) =>
    parent && parent.schema.type !== 'array' ? childrenOf(parent).filter((one) => one.name !== name) : [],
  )
}

/** Whether `other` is a boolean that turns on the field's feature, as `tls.enabled` does for `tls.port`, or `enableTls` for `tlsPort`. */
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

  const flagsOn = setEach(flags, onValue)
  const flagsOff = setEach(flags, (one) => (effectiveValue(one) === undefined && !isOnByDefault(one) ? undefined : !onValue(one)))
  // `storageType: Ephemeral` selects the section `ephemeral`.
  const sections = ancestorsOf(field).map(({ name }) => name.toLowerCase())
  const namesSection = (value: unknown): boolean => sections.includes(String(value).toLowerCase())
  const sectionSelected = setEach([...choices, ...plain], (one) => usualValues(one).find(namesSection))
  const otherChoices = Array.from({ length: choicesMax }, (_, i) => setEach(choices, (one) => usualValues(one)[i]))
    .filter((edits) => edits.length > 0)
    .map((edits) => [...edits, ...flagsOn])
  const isUnsetSibling = (one: Field): boolean => one.value === undefined && siblings.includes(one) && !isReference(one)
  const adjustable = plain.filter((one) => isUnsetSibling(one) || typeof one.value === 'number')
  const valuesChanged = [...setEach(adjustable, (one) => usualValues(one)[0]), ...flagsOn]
  // A field that the sample sets can override this one, as an image does a version.
  const siblingsRemoved = siblings.filter(({ value, isRequired }) => value !== undefined && !isRequired).map(({ path }) => ({ path }))

  const contexts = [flagsOn, sectionSelected, ...otherChoices, flagsOff, valuesChanged, siblingsRemoved]
  return distinct(contexts.filter((edits) => edits.length > 0).map((edits) => edits.slice(0, editsMax)))
}

/** Returns an edit for each field for which `pick` gives a new value. */
function setEach(fields: readonly Field[], pick: (field: Field) => unknown): Edit[] {
  return fields.flatMap((field) => {
    const value = pick(field)
    return value === undefined || value === field.value ? [] : { path: field.path, value }
  })
}
