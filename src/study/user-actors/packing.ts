/** Turns users' messages and stored values into what msgpack and JSON keep, and back. A Set becomes `{ $Set: [...] }`, for example. */
import { checkDepth, classesOf, hasPrivateFields, isPlain, isScalar, refusal, typeOf } from './values.js'

type Entries = [string, unknown][]

const revivers = new Map<string, (content: never) => unknown>([
  ['$Set', (items: unknown[]) => new Set(items)],
  ['$Map', (entries: Entries) => new Map(entries)],
  ['$Object', (entries: Entries) => Object.fromEntries(entries)],
  ['$Error', (fields: object) => Object.assign(new Error(), fields)],
  ['$Date', (ms: number) => new Date(ms)],
  ['$Bytes', (bytes: number[]) => Uint8Array.from(bytes)],
  ['$BigInt', BigInt],
  ['$Number', Number],
  ['$undefined', () => undefined],
])

const reviverOf = (key: string) => (key[0] === '$' ? revivers.get(key) : undefined)

/** Throws a TypeError that names a value which would not come back the same. */
export const pack = (root: unknown, format: 'msgpack' | 'json'): unknown => new Packer(format === 'json').field('', root)

class Packer {
  readonly #path: string[] = []
  readonly #isJson: boolean

  constructor(isJson: boolean) {
    this.#isJson = isJson
  }

  field(key: string | number, value: unknown): unknown {
    checkDepth(this.#path.length + 1)
    if (isScalar(value)) return value
    this.#path.push(String(key))
    const packed = typeof value === 'object' ? this.#object(value as object) : this.#primitive(value)
    this.#path.pop()
    return packed
  }

  #list(items: unknown): unknown[] {
    return [...(items as unknown[])].map((item, i) => this.field(i, item))
  }

  #primitive(value: unknown): unknown {
    if (typeof value === 'function' || typeof value === 'symbol') throw refusal(`a ${typeof value}`, this.#path.slice(1))
    if (typeof value === 'bigint') return { $BigInt: String(value) }
    if (this.#isJson && value === undefined) return { $undefined: 0 }
    return this.#isJson && typeof value === 'number' && !Number.isFinite(value) ? { $Number: String(value) } : value
  }

  #object(value: object): unknown {
    const type = typeOf(value)
    if (type === 'Uint8Array') return this.#isJson ? { $Bytes: this.#list(value) } : value
    if (type === 'Date') return { $Date: this.#primitive(Number(value)) }
    if (type === 'Error') return { $Error: this.#object({ ...value, name: (value as Error).name, message: (value as Error).message }) }
    const { toJSON, cancel } = value as Record<string, unknown>
    if (typeof toJSON === 'function') return this.field('toJSON()', toJSON.call(value))
    // A handler such as `() => after(10, run)` returns its timer by accident.
    if (!this.#isJson && typeof cancel === 'function' && Object.keys(value).length === 1) return {}
    if (type !== 'Object' && type !== 'Array' && type !== 'Set' && type !== 'Map') throw refusal(`a ${type}`, this.#path.slice(1))
    if (!isPlain(value)) checkClass(value, this.#path)
    if (type === 'Object') return this.#fields(value)
    return type === 'Array' ? this.#list(value) : { [`$${type}`]: this.#list(value) }
  }

  #fields(value: object): unknown {
    const packed: Record<string, unknown> = {}
    for (const key of Object.keys(value)) {
      if (reviverOf(key) || key === '__proto__')
        return { $Object: this.#list(Object.entries(value).filter(([, item]) => !this.#isJson || item !== undefined)) }
      const item = value[key as never]
      if (!this.#isJson || item !== undefined) packed[key] = this.field(key, item)
    }
    return packed
  }
}

function checkClass(value: object, path: readonly string[]): void {
  if (classesOf(value).some((prototype) => Reflect.ownKeys(prototype).some((key) => key !== 'constructor') || hasPrivateFields(prototype)))
    throw refusal(`an instance of ${value.constructor.name} (a copy would lose its methods, getters and private fields)`, path.slice(1))
}

export function unpack(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return value
  if (Array.isArray(value)) return value.map(unpack)
  const unpacked: Record<string, unknown> = {}
  for (const key of Object.keys(value)) {
    const item = value[key as never]
    const revive = reviverOf(key)
    if (revive) return revive(unpack(item) as never)
    unpacked[key] = unpack(item)
  }
  return unpacked
}

/** Decodes an actor's storage. Without a `"$`, the text has no packed value. */
export const parseStored = (json = '{}'): Record<string, unknown> =>
  json.includes('"$') ? (unpack(JSON.parse(json)) as Record<string, unknown>) : JSON.parse(json)

/** structuredClone(), but it throws a TypeError for an instance that would lose its behaviour. */
export function cloneData<T>(root: T): T {
  const seen = new Set<object>()
  const visit = (value: unknown, path: readonly string[]): void => {
    if (typeof value !== 'object' || value === null || seen.has(value) || ArrayBuffer.isView(value) || typeOf(value) === 'Error') return
    seen.add(value)
    checkClass(value, path)
    for (const [key, item] of Object.entries(Symbol.iterator in value ? [...(value as unknown[])] : value)) visit(item, [...path, key])
  }
  visit(root, [''])
  return structuredClone(root)
}
