/** Turns users' messages and stored values into what msgpack and JSON keep, and back. A Set becomes `{ $Set: [...] }`, for example. */
import { checkDepth, classesOf, hasPrivateFields, refusal, typeOf } from './values.js'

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

/** Throws a TypeError that names a value which would not come back the same. */
export function pack(root: unknown, format: 'msgpack' | 'json'): unknown {
  const path: string[] = []
  const isJson = format === 'json'
  function field(key: string, value: unknown): unknown {
    checkDepth(path.push(key))
    const packed = typeof value === 'object' && value !== null ? packObject(value) : packPrimitive(value)
    path.pop()
    return packed
  }
  const list = (items: unknown): unknown[] => [...(items as unknown[])].map((item, i) => field(String(i), item))
  function packPrimitive(value: unknown): unknown {
    if (typeof value === 'function' || typeof value === 'symbol') throw refusal(`a ${typeof value}`, path.slice(1))
    if (typeof value === 'bigint') return { $BigInt: String(value) }
    if (isJson && value === undefined) return { $undefined: 0 }
    return isJson && typeof value === 'number' && !Number.isFinite(value) ? { $Number: String(value) } : value
  }
  function packObject(value: object): unknown {
    const type = typeOf(value)
    if (type === 'Uint8Array') return isJson ? { $Bytes: list(value) } : value
    if (type === 'Date') return { $Date: packPrimitive(Number(value)) }
    if (type === 'Error') return { $Error: packObject({ ...value, name: (value as Error).name, message: (value as Error).message }) }
    if ('toJSON' in value && typeof value.toJSON === 'function') return field('toJSON()', value.toJSON())
    // A handler such as `() => after(10, run)` returns its timer by accident.
    if (!isJson && 'cancel' in value && typeof value.cancel === 'function' && Object.keys(value).length === 1) return {}
    if (type !== 'Object' && type !== 'Array' && type !== 'Set' && type !== 'Map') throw refusal(`a ${type}`, path.slice(1))
    checkClass(value, path)
    if (type !== 'Object') return type === 'Array' ? list(value) : { [`$${type}`]: list(value) }
    const keys = Object.keys(value)
    if (keys.some((key) => revivers.has(key) || key === '__proto__'))
      return { $Object: list(Object.entries(value).filter(([, item]) => !isJson || item !== undefined)) }
    const packed: Record<string, unknown> = {}
    for (const key of keys) {
      const item = value[key as never]
      if (!isJson || item !== undefined) packed[key] = field(key, item)
    }
    return packed
  }
  return field('', root)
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
    const revive = revivers.get(key)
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
