/** Lists the strings, numbers and booleans within a JSON value. */

export interface Scalar {
  /** A dotted path, such as 'spec.ports.0.name'. */
  readonly path: string
  readonly value: string | number | boolean
}

export function scalarsOf(value: unknown, path = ''): Scalar[] {
  if (value === null || value === undefined) return []
  if (typeof value !== 'object') return [{ path, value: value as Scalar['value'] }]
  return Object.entries(value).flatMap(([key, item]) => scalarsOf(item, path ? `${path}.${key}` : key))
}
