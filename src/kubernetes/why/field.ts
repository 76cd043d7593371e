/** The field that `troupe why --field` asks about. */
import { badRequest } from '../api/meta/status.js'
import { isConditions, pathLengthMax, type Segment } from './changes.js'

/** A key, in which `\.` is a dot as in kubectl's JSONPath; a quoted key; or a list element. */
const segment = /^(?:\.((?:[^.[\]\\\s]|\\\.)+)|\[(?:"([^"\\]+)"|'([^'\\]+)')\]|\[([\w./-]+)\])/

/** Throws ApiError 400. */
export function parseField(text: string): Segment[] {
  const segments: Segment[] = []
  let rest = text.length > pathLengthMax ? '.' : /^[.[]/.test(text) ? text : `.${text}`
  while (rest) {
    const [all, key, quoted, singleQuoted, element] = segment.exec(rest) ?? []
    if (!all)
      throw badRequest(
        `Invalid field ${JSON.stringify(text.slice(0, 100))}: expected a path of at most ${pathLengthMax} characters, such as spec.replicas, ` +
          'spec.containers[0].image, metadata.labels["a.io/b"] or status.conditions[Ready]',
      )
    segments.push(element ? { element } : (key?.replaceAll('\\.', '.') ?? quoted ?? singleQuoted ?? ''))
    rest = rest.slice(all.length)
  }
  if (segments[0] === 'metadata' && (segments[1] === 'managedFields' || segments[1] === 'resourceVersion'))
    throw badRequest(`Changes of metadata.${segments[1]} are not recorded`)
  return segments
}

/** Whether the object has the field. Replaces a condition's index in `segments` by its type, as the history names it. */
export function resolveField(object: unknown, segments: Segment[]): boolean {
  let value = object
  for (const [i, one] of segments.entries()) {
    if (typeof value !== 'object' || value === null || Array.isArray(value) === (typeof one === 'string')) return false
    if (typeof one === 'string') value = Object.hasOwn(value, one) ? (value as Record<string, unknown>)[one] : undefined
    else {
      const list = value as readonly ({ readonly type?: unknown } | null)[]
      const hasTypes = isConditions(segments.slice(0, i))
      const element = /^\d+$/.test(one.element) ? list[Number(one.element)] : list.find((item) => hasTypes && item?.type === one.element)
      if (hasTypes && typeof element?.type === 'string') segments[i] = { element: element.type }
      value = element
    }
  }
  return value !== undefined && value !== null
}

/** Whether `path` is `outer` or a field inside it. */
export const isWithin = (path: string, outer: string): boolean =>
  path.startsWith(outer) && (path.length === outer.length || path[outer.length] === '.' || path[outer.length] === '[')
