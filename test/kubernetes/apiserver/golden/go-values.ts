/**
 * Compares the values in error messages, which are in Go syntax (`%#v`) up to 1.30 and JSON since 1.31. Values behind pointers, which Go
 * does not print, are not compared.
 */

/** A message with its structured values extracted. */
export interface ExtractedValues {
  readonly text: string
  readonly values: readonly string[]
}

/** Takes a message's first line, and replaces each structure after `value: ` or `Not found: ` with `<value>`. */
export function extractValues(message: string | undefined): ExtractedValues {
  const line = (message ?? '').split('\n')[0] ?? ''
  const values: string[] = []
  let text = ''
  for (let i = 0; i < line.length;) {
    const value = /(?:value|Not found): /y
    value.lastIndex = i
    if (!value.test(line)) {
      text += line[i++]
      continue
    }
    text += line.slice(i, value.lastIndex)
    i = value.lastIndex
    const end = structureEnd(line, i)
    if (end > i) {
      text += '<value>'
      values.push(line.slice(i, end))
      i = end
    }
  }
  return { text, values }
}

/** Returns the end of the structure at `start`, or `start` if there is none. */
function structureEnd(line: string, start: number): number {
  const head = /^(?:null|(?:[&*]?(?:\[\]|map\[\w+\])?[\w.]*(?:\[\]\w+|)\(nil\))|(?:&|\*)?(?:\[\]|map\[[\w.]+\])*[\w.]*[{[])/.exec(
    line.slice(start),
  )
  if (!head) return start
  if (!/[{[]$/.test(head[0])) return start + head[0].length
  let depth = 0
  let quoted = false
  for (let i = start + head[0].length - 1; i < line.length; i++) {
    const at = line[i] ?? ''
    if (quoted) {
      if (at === '\\') i++
      else if (at === '"') quoted = false
    } else if (at === '"') quoted = true
    else if ('{[('.includes(at)) depth++
    else if ('}])'.includes(at) && --depth === 0) return i + 1
  }
  return line.length
}

/** Stands for a value that Go does not print. */
const hidden = Symbol('hidden')

/** Whether the Go and JSON texts are the same value. An empty value differs from a missing one. */
export function sameValue(go: string, json: string): boolean {
  if (go === json) return true
  let value: unknown
  try {
    value = JSON.parse(json)
  } catch {
    return false
  }
  const read = new GoReader(go).value()
  if (!same(read, value)) return false
  const bare = (one: unknown): boolean =>
    one === null || (typeof one === 'object' && !(one instanceof Struct) && Object.keys(one).length === 0)
  return !bare(read) || JSON.stringify(read) === json
}

function same(go: unknown, json: unknown): boolean {
  if (go === hidden || (isEmpty(go) && isEmpty(json))) return true
  if (Array.isArray(go)) return Array.isArray(json) && go.length === json.length && go.every((item, i) => same(item, json[i]))
  if (go instanceof Struct) return sameStruct(go, json)
  if (typeof go !== 'object' || go === null) return go === json
  if (typeof json !== 'object' || json === null) return false
  return (
    JSON.stringify(Object.keys(go).sort()) === JSON.stringify(Object.keys(json).sort()) &&
    Object.entries(go).every(([name, member]) => same(member, (json as Record<string, unknown>)[name]))
  )
}

/** A versioned (v1) struct uses JSON names and omits empty fields. An internal one shows every field by its Go name. */
function sameStruct({ type, fields }: Struct, json: unknown): boolean {
  if (typeof json !== 'object' || json === null) return false
  const members = new Map(Object.entries(json))
  for (const [goName, member] of Object.entries(fields)) {
    const name = type.startsWith('v1.') ? `${goName[0]?.toLowerCase()}${goName.slice(1)}` : goName
    if (!type.startsWith('v1.') && !members.has(name)) return false
    if (!same(member, members.get(name))) return false
    members.delete(name)
  }
  return [...members.values()].every(isEmpty)
}

function isEmpty(value: unknown): boolean {
  if (value === undefined || value === null || value === '' || value === 0 || value === false) return true
  return typeof value === 'object' && Object.values(value).every(isEmpty)
}

class Struct {
  readonly type: string
  readonly fields: Readonly<Record<string, unknown>>
  constructor(type: string, fields: Readonly<Record<string, unknown>>) {
    this.type = type
    this.fields = fields
  }
}

/** Parses one value in Go syntax. Anything that it cannot parse becomes `hidden`. */
class GoReader {
  #at = 0
  readonly #text: string
  constructor(text: string) {
    this.#text = text
  }

  value(): unknown {
    const string = this.#take(/"(?:[^"\\]|\\.)*"/y)
    if (string !== undefined) return JSON.parse(string)
    const number = this.#take(/-?\d+(?:\.\d+)?/y)
    if (number !== undefined) return Number(number)
    const word = this.#take(/true|false|<nil>|null/y)
    if (word !== undefined) return word === 'true' ? true : word === 'false' ? false : null
    if (this.#take(/\(\*?[\w.[\]]+\)\(0x[0-9a-f]+\)/y) !== undefined) return hidden
    if (this.#take(/\(\*?[\w.[\]]+\)\(nil\)/y) !== undefined || this.#take(/[\w.[\]*]+\(nil\)/y) !== undefined) return null
    const type = this.#take(/&?(?:\[\]|map\[[\w.]+\])*[\w.]*\{/y)
    return type === undefined ? hidden : this.#members(type)
  }

  #members(type: string): unknown {
    const list: unknown[] = []
    const fields: Record<string, unknown> = {}
    while (this.#take(/\}/y) === undefined) {
      const name = type.startsWith('map[') ? undefined : this.#take(/\w+(?=:)/y)
      const value = name ?? this.value()
      if (value === hidden) return hidden
      if (this.#take(/:/y) !== undefined) fields[String(value)] = this.value()
      else list.push(value)
      if (this.#take(/, /y) === undefined && this.#text[this.#at] !== '}') return hidden
    }
    if (type.startsWith('intstr.')) return fields['Type'] === 1 ? fields['StrVal'] : fields['IntVal']
    if (type.startsWith('resource.Quantity')) return hidden
    if (type.startsWith('[]')) return list
    return /^map\[|ResourceList\{$/.test(type) ? fields : new Struct(type, fields)
  }

  #take(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at
    const found = pattern.exec(this.#text)?.[0]
    if (found !== undefined) this.#at += found.length
    return found
  }
}
