/** Finds the values that broke a property, by running it once more and recording what it reads. */
import type { Properties, States } from '../../types.js'
import { typeOf } from '../../values.js'
import { isShort, keyOf, type Path } from './changes.js'

export interface Read {
  readonly path: Path
  readonly value: unknown
}

/** Returns the values that the property reads, in the order of reading. An object is left out if one of its fields is listed. */
export function readsOf(property: Properties[string], states: States): Read[] {
  const reads = new Map<string, Read>()
  const opened = new Set<string>()
  function record(parent: readonly string[], key: string, value: unknown): unknown {
    const path = [...parent, key] as unknown as Path
    opened.add(JSON.stringify(parent))
    reads.delete(JSON.stringify(path))
    reads.set(JSON.stringify(path), { path, value })
    return watched(value, path)
  }
  function watched(value: unknown, path: readonly string[]): unknown {
    if (typeof value !== 'object' || value === null || (path.length > 1 && isShort(value))) return value
    const type = typeOf(value)
    if (type !== 'Object' && type !== 'Array' && type !== 'Map') return value
    return new Proxy(value, {
      get(_, key) {
        const found = Reflect.get(value, key)
        if (typeof found !== 'function') return typeof key === 'string' ? record(path, key, found) : found
        if (type !== 'Map') return found
        return key === 'get' ? (name: unknown) => record(path, keyOf(name), found.call(value, name)) : found.bind(value)
      },
    })
  }
  try {
    // An async property has already been reported as an error. The catch only prevents an unhandled rejection.
    Promise.resolve(property(watched(states, []) as States)).catch(() => {})
  } catch {
    // A property may fail by throwing. The verdict has its message.
  }
  return [...reads].flatMap(([key, read]) => (opened.has(key) ? [] : [read]))
}
