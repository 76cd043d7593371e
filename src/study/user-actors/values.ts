/** Compares and copies users' values. Unlike JSON and structuredClone(), it keeps what a value means or refuses it by name. */

const depthMax = 100

/** The built-in type, such as 'Set'. Unlike instanceof, it works across a test runner's realms. */
export function typeOf(value: object): string {
  if (Array.isArray(value)) return 'Array'
  const tag = Object.prototype.toString.call(value)
  return tag === '[object Object]' ? 'Object' : tag.slice(8, -1)
}

/** Whether it is an object or array of this realm, without a class. */
export function isPlain(value: object): boolean {
  const prototype = Object.getPrototypeOf(value)
  return prototype === Object.prototype || prototype === Array.prototype
}

/** Whether every kind of copy keeps it as it is. */
export const isScalar = (value: unknown): boolean =>
  typeof value === 'string' || typeof value === 'boolean' || value === null || Number.isFinite(value)

/** The prototypes that the user's classes add to a built-in type, innermost first. */
export function classesOf(value: object): object[] {
  const classes: object[] = []
  for (let level = Object.getPrototypeOf(value); level && !isBuiltIn(level); level = Object.getPrototypeOf(level)) classes.push(level)
  return classes
}

const isBuiltIn = (prototype: object): boolean =>
  prototype === Object.prototype ||
  prototype === Array.prototype ||
  prototype === Set.prototype ||
  prototype === Map.prototype ||
  (Object.hasOwn(prototype, 'constructor') && /\[native code\]\s*\}$/.test(String(prototype.constructor)))

export const hasPrivateFields = (prototype: object): boolean => /\.#\w/.test(String(prototype.constructor))

/** `path` has the keys that lead to the value. */
export const refusal = (what: string, path: readonly string[]): TypeError =>
  new TypeError(`Expected plain data, got ${what}${path.length > 0 ? ` in "${path.join('.')}"` : ''}`)

export function checkDepth(depth: number): void {
  if (depth >= depthMax) throw refusal(`a value that is circular or has more than ${depthMax} levels`, [])
}

/** A text that is equal for equal values. With `unordered`, the order within a Set or Map does not count. */
export function canonical(value: unknown, unordered = false, depth = 0): string {
  if (typeof value === 'string') return quoted(value)
  if (typeof value === 'function' || typeof value === 'symbol') throw refusal(`a ${typeof value}`, [])
  if (typeof value !== 'object' || value === null) return typeof value === 'bigint' ? `${value}n` : String(value)
  checkDepth(depth)
  const type = typeOf(value)
  if (type === 'Array' && Object.keys(value).length === (value as unknown[]).length) return `[${textsOf(value, unordered, depth).join()}]`
  if (type === 'Uint8Array' || type === 'ArrayBuffer') return `bytes[${new Uint8Array(value as ArrayBuffer)}]`
  if (type === 'Date') return `Date(${Number(value)})`
  let fields = ''
  for (const key of Object.keys(value).sort()) {
    const field = (value as Record<string, unknown>)[key]
    if (field !== undefined) fields += `${fields && ','}${quoted(key)}:${canonical(field, unordered, depth + 1)}`
  }
  if (type === 'Set' || type === 'Map') {
    const items = textsOf(value, unordered, depth)
    return `${type}[${(unordered ? items.sort() : items).concat(fields || [])}]`
  }
  if (type === 'Error' || type === 'RegExp') return `${value}{${fields}}`
  return `${type === 'Array' ? `Array(${(value as unknown[]).length})` : (classesOf(value)[0]?.constructor.name ?? '')}{${fields}}`
}

const quoted = (text: string): string => (/^\w*$/.test(text) ? `"${text}"` : JSON.stringify(text))

function textsOf(items: object, unordered: boolean, depth: number): string[] {
  const texts: string[] = []
  for (const item of items as unknown[]) texts.push(canonical(item, unordered, depth + 1))
  return texts
}

/** A quick test that a value still equals its copy. It knows only plain objects, arrays, Sets and Maps, and is false for other objects. */
export function isUnchanged(value: unknown, copy: unknown): boolean {
  if (typeof value !== 'object' || value === null || typeof copy !== 'object' || copy === null) return Object.is(value, copy)
  const prototype = Object.getPrototypeOf(value)
  if (prototype !== Object.getPrototypeOf(copy)) return false
  if (prototype === Array.prototype && isDense(value) && isDense(copy)) return hasSameItems(value, copy)
  if (prototype === Set.prototype || prototype === Map.prototype) {
    const now = value as Set<unknown>
    const before = copy as Set<unknown>
    if (!hasSameItems([...now.keys()], [...before.keys()])) return false
    if (prototype === Map.prototype && !hasSameItems([...now.values()], [...before.values()])) return false
  } else if (prototype !== Object.prototype) return false
  const keys = Object.getOwnPropertyNames(value)
  let count = 0
  for (const key in copy) if (key !== keys[count++] || !isUnchanged(value[key as never], copy[key as never])) return false
  return count === keys.length
}

/** Whether it is an array without holes, undefined items or named fields. Listing an array's keys is slow. */
const isDense = (value: object): value is unknown[] =>
  Array.isArray(value) && !value.includes(undefined) && Object.values(value).length === value.length

function hasSameItems(items: readonly unknown[], copies: readonly unknown[]): boolean {
  if (items.length !== copies.length) return false
  for (let i = 0; i < items.length; i++) if (!isUnchanged(items[i], copies[i])) return false
  return true
}

/** A quick test that two copies have different canonical texts. If it is false, they may still differ. */
export function plainlyDiffers(one: unknown, other: unknown): boolean {
  if (typeof one !== 'object' || one === null || typeof other !== 'object' || other === null) return one !== other && !Object.is(one, other)
  if (Array.isArray(one) && Array.isArray(other))
    return one.length !== other.length || one.some((item, i) => plainlyDiffers(item, other[i]))
  if (one instanceof Map && other instanceof Map) return plainlyDiffers([...one.values()], [...other.values()])
  if (!isPlain(one) || !isPlain(other)) return false
  for (const key in one) if (Object.hasOwn(other, key) && plainlyDiffers(one[key as never], other[key as never])) return true
  return false
}

/** Copies an actor's state for its properties. An instance keeps its class, and its getters keep the values that they have now. */
export class StateCopier {
  /** Set if the copy lacks some object's private fields. */
  isPartial = false
  readonly #path: string[] = []
  /** The classes whose getters are being copied. A getter may return a new instance, which has the same getter. */
  readonly #reading = new Set<object>()

  copy(value: unknown): unknown {
    if (typeof value === 'function' || typeof value === 'symbol') throw refusal(`a ${typeof value}`, this.#path)
    if (typeof value !== 'object' || value === null) return value
    checkDepth(this.#path.length)
    if (isDense(value) && isPlain(value)) return value.map((item, i) => this.#field(i, item))
    const type = typeOf(value)
    if (type === 'Date' || type === 'RegExp' || type === 'ArrayBuffer' || (ArrayBuffer.isView(value) && type !== 'DataView'))
      return structuredClone(value)
    const copy = this.#containerOf(type, value) as Record<string, unknown>
    for (const key of Object.getOwnPropertyNames(value)) {
      if ((key === 'length' && type === 'Array') || (key === 'stack' && type === 'Error')) continue
      const field = this.#field(key, (value as typeof copy)[key])
      if (key === '__proto__') define(copy, key, field)
      else copy[key] = field
    }
    const classes = classesOf(value)
    for (const prototype of classes) this.#copyMembers(prototype, value, copy)
    return classes.length > 0 || type === 'Error' ? Object.setPrototypeOf(copy, Object.getPrototypeOf(value)) : copy
  }

  #field(key: string | number, value: unknown): unknown {
    if (isScalar(value)) return value
    this.#path.push(String(key))
    try {
      return this.copy(value)
    } finally {
      this.#path.pop()
    }
  }

  #containerOf(type: string, value: object): object {
    if (type === 'Object') return {}
    if (type === 'Array') return new Array((value as unknown[]).length)
    if (type === 'Error') return new Error()
    if (type !== 'Set' && type !== 'Map') throw refusal(`a ${type}`, this.#path)
    const items = Array.from(value as Set<unknown>, (item, i) => this.#field(i, item))
    return type === 'Set' ? new Set(items) : new Map(items as [unknown, unknown][])
  }

  #copyMembers(prototype: object, original: object, copy: object): void {
    this.isPartial ||= hasPrivateFields(prototype)
    if (this.#reading.has(prototype)) return
    this.#reading.add(prototype)
    for (const [key, { get, value: method }] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
      if (key === 'constructor' || Object.hasOwn(copy, key)) continue
      try {
        if (get) define(copy, key, this.#field(key, get.call(original)))
        else if (/\.#\w/.test(String(method)))
          throw new TypeError(`${prototype.constructor.name}.${key}() uses a private field. Expose its result, or make it a getter`)
      } catch (error) {
        // Only a property that reads this member is affected.
        Object.defineProperty(copy, key, {
          get() {
            throw error
          },
        })
      }
    }
    this.#reading.delete(prototype)
  }
}

export const define = (target: object, key: string, value: unknown): object =>
  Object.defineProperty(target, key, { value, enumerable: true, writable: true, configurable: true })
