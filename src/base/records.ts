/** Access to plain objects whose keys come from users. `constructor`, `toString` and `__proto__` are valid keys like any other. */

/** The value of an own property. `record[key]` would also find what Object.prototype has. */
export function getOwn<T>(record: Readonly<Record<string, T>> | null | undefined, key: string): T | undefined {
  const value = record?.[key]
  return value !== undefined && Object.hasOwn(record as object, key) ? value : undefined
}

/** Sets an own property. Assigning to `__proto__` would change the prototype instead. */
export function put<T>(record: Record<string, T>, key: string, value: NoInfer<T>): void {
  if (key === '__proto__') Object.defineProperty(record, key, { value, enumerable: true, configurable: true, writable: true })
  else record[key] = value
}

/** Object.assign() that also copies a `__proto__` key. */
export function putAll(record: Record<string, unknown>, from: object): void {
  for (const [key, value] of Object.entries(from)) put(record, key, value)
}

/** Whether the value is a JSON object: not null and not an array. */
export const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** A deep copy of a JSON value, which may hold bigints. It is several times faster than structuredClone(), and shares the strings. */
export function cloneJson<T>(value: T): T {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(cloneJson) as T
  const copy: Record<string, unknown> = {}
  for (const key of Object.keys(value)) put(copy, key, cloneJson(value[key as keyof T]))
  return copy as T
}

/** The strings in a JSON value, at any depth. */
export const stringsIn = (value: unknown): string[] => (typeof value === 'string' ? [value] : Object.values(value ?? {}).flatMap(stringsIn))

export function deepFreeze<T>(value: T): T {
  if (typeof value === 'object' && value !== null && !Object.isFrozen(value)) {
    Object.freeze(value)
    for (const inner of Object.values(value)) deepFreeze(inner)
  }
  return value
}
