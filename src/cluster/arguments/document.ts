/**
 * Configuration files, read strictly: a field that there is not, a value of another form and a kind of another name are
 * errors that say where they are.
 */
import { parseYamlDocuments } from '../../api/codec/yaml.js'
import { CodedError, messageOf } from '../../base/errors.js'

/** Reads a file that a flag names. Throws code 'FileUnusable'. */
export type ReadFile = (flag: string, path: string) => string

/** The place of a value in a file, for errors. */
export class Place {
  readonly file: string
  readonly path: string

  constructor(file: string, path = '') {
    this.file = file
    this.path = path
  }

  field(name: string): Place {
    return new Place(this.file, this.path === '' ? name : `${this.path}.${name}`)
  }

  item(index: number): Place {
    return new Place(this.file, `${this.path}[${index}]`)
  }

  fail(text: string): never {
    throw new CodedError('FileUnusable', `Cannot use "${this.file}": ${this.path === '' ? '' : `${this.path}: `}${text}`, {
      details: { path: this.file, field: this.path },
    })
  }
}

export type Fields = Readonly<Record<string, unknown>>

/** The one document of a file, with its apiVersion and kind when it must have them. An empty file has no fields. */
export function readDocument(
  file: string,
  text: string,
  header?: { readonly apiVersions: readonly string[]; readonly kind: string },
): Fields {
  const place = new Place(file)
  let value: unknown
  try {
    const [document = { value: {}, strict: [] }, second] = parseYamlDocuments(text, 'specification')
    // Upstream's components read only the first document of their files.
    if (second && !header) place.fail('it contains several YAML documents; merge them into one')
    if (document.strict.length > 0) place.fail(document.strict.join(', '))
    value = document.value
  } catch (error) {
    if (error instanceof CodedError) throw error
    place.fail(messageOf(error))
  }
  const fields = asFields(value, place)
  if (header) {
    if (Object.keys(fields).length === 0) place.fail(`the file is empty; expected kind: ${header.kind}`)
    if (!header.apiVersions.includes(String(fields.apiVersion)))
      place.field('apiVersion').fail(`it is ${JSON.stringify(fields.apiVersion)}, it must be ${header.apiVersions.join(' or ')}`)
    if (fields.kind !== header.kind) place.field('kind').fail(`it is ${JSON.stringify(fields.kind)}, it must be ${header.kind}`)
  }
  return fields
}

function mismatch(value: unknown, place: Place, expected: string): never {
  return place.fail(`${value === null ? 'it has no value; ' : ''}it must be ${expected}`)
}

/** An object. With `known`, one that has no other fields. */
export function asFields(value: unknown, place: Place, known?: readonly string[]): Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) mismatch(value, place, 'an object')
  const unknown = known && Object.keys(value as object).find((name) => !known.includes(name))
  if (unknown !== undefined) place.fail(`unknown field "${unknown}"; valid fields: ${known?.join(', ')}`)
  return value as Fields
}

export function asList(value: unknown, place: Place): readonly unknown[] {
  if (value === undefined || value === null) return []
  if (!Array.isArray(value)) mismatch(value, place, 'a list')
  return value as unknown[]
}

export function asText(value: unknown, place: Place): string {
  if (typeof value !== 'string') mismatch(value, place, 'a string')
  return value as string
}

export function asTexts(value: unknown, place: Place, oneOf?: readonly string[]): readonly string[] {
  return asList(value, place).map((one, i) => {
    const text = asText(one, place.item(i))
    if (oneOf && !oneOf.includes(text)) place.item(i).fail(`it is "${text}", it must be one of ${oneOf.join(', ')}`)
    return text
  })
}

export function asBoolean(value: unknown, place: Place): boolean {
  if (typeof value !== 'boolean') mismatch(value, place, 'true or false')
  return value as boolean
}

export function asInteger(value: unknown, place: Place, min = 0): number {
  if (typeof value !== 'number' || !Number.isInteger(value) || value < min) mismatch(value, place, `a whole number of at least ${min}`)
  return value as number
}
