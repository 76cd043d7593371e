/** A canonical text for users' values, to compare and hash them. Unlike JSON, it tells apart what JSON would lose, such as a Set or NaN. */

const depthMax = 100

/** Throws a TypeError for a value that is not plain data or is nested too deeply. */
export function canonical(value: unknown, depth = 0): string {
  if (typeof value === 'string') return JSON.stringify(value)
  if (typeof value === 'function' || typeof value === 'symbol') throw new TypeError(`Expected plain data, got a ${typeof value}`)
  if (typeof value !== 'object' || value === null) return typeof value === 'bigint' ? `${value}n` : String(value)
  if (depth >= depthMax) throw new TypeError(`Expected plain data, got a value that is circular or has more than ${depthMax} levels`)
  const all = (items: Iterable<unknown>): string => Array.from(items, (item) => canonical(item, depth + 1)).join(',')
  if (Array.isArray(value)) return `[${all(value)}]`
  if (value instanceof Uint8Array) return `bytes[${value.join(',')}]`
  if (value instanceof Set) return `Set[${all(value)}]`
  if (value instanceof Map) return `Map[${all(value)}]`
  if (value instanceof Date) return `Date(${value.getTime()})`
  const fields = Object.entries(value).flatMap(([key, field]) =>
    field === undefined ? [] : [`${JSON.stringify(key)}:${canonical(field, depth + 1)}`],
  )
  return `{${fields.sort().join(',')}}`
}
