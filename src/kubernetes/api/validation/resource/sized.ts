/**
 * Validators for lists and maps with a size limit (validateSlice, validateSet and validateMap in pkg/apis/resource/validation). An
 * oversized collection gets only that error, and its items are not validated.
 */
import { type Check, each, entriesOf } from '../checks.js'
import { duplicate, errorsOf, type FieldError, type FieldPath, tooMany } from '../field-path.js'

/** Validates each item of a list of at most `max` items. */
export function validateSlice<T>(max: number, items: readonly T[] | undefined, path: FieldPath, check: Check<T>): FieldError[] {
  const count = items?.length ?? 0
  return count > max ? [tooMany(path, count, max)] : each(items, path, check)
}

/** Like validateSlice(), and keys must be unique. `shown` returns the value to report for a duplicate. It defaults to the key. */
export function validateSet<T>(
  max: number,
  items: readonly T[] | undefined,
  path: FieldPath,
  { key, shown = key, check }: { readonly key: (item: T) => string; readonly shown?: (item: T) => unknown; readonly check: Check<T> },
): FieldError[] {
  const errors = validateSlice(max, items, path, check)
  if ((items?.length ?? 0) > max) return errors
  const seen = new Set<string>()
  const repeated = each(items, path, (item, at) => {
    const isRepeated = seen.has(key(item))
    seen.add(key(item))
    return isRepeated ? [duplicate(at, shown(item))] : []
  })
  return [...errors, ...repeated]
}

/** Validates a map's keys and values. Key errors name the map, unless `reportsOnKey`. Paths shorten keys to `keyBytesMax` characters. */
export function validateMap<T>(
  map: Readonly<Record<string, T>> | undefined,
  path: FieldPath,
  {
    max = Number.POSITIVE_INFINITY,
    keyBytesMax,
    reportsOnKey,
  }: { readonly max?: number; readonly reportsOnKey?: boolean; readonly keyBytesMax: number },
  checkKey: Check<string>,
  check: Check<T>,
): FieldError[] {
  const entries = entriesOf(map)
  if (entries.length > max) return [tooMany(path, entries.length, max)]
  return errorsOf(entries, ([key, value]) => {
    const at = path.key(shortened(key, keyBytesMax))
    return [...checkKey(key, reportsOnKey ? at : path), ...check(value, at)]
  })
}

/** Replaces the middle of an overlong text with '...'. */
function shortened(text: string, max: number): string {
  if (text.length <= max) return text
  const left = max - 3
  return `${text.slice(0, Math.floor((left + 1) / 2))}...${text.slice(text.length - Math.floor(left / 2))}`
}
