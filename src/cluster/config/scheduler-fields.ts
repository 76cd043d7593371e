/** Schemas for the fields of a KubeSchedulerConfiguration. */

import { anything, convert, type FieldSchemas, list, type ObjectOf, type Schema, string, wholeNumber } from '../../base/schema.js'
import { parseDuration } from '../../kubernetes/api/meta/duration.js'
import { indexOfDuplicate, struct } from '../../kubernetes/flags/document.js'

/** A struct with rules that span its fields. `problemOf` returns the message of a broken rule. */
export function checkedStruct<F extends FieldSchemas>(
  fields: F,
  problemOf: (values: ObjectOf<F>) => string | false | undefined,
): Schema<ObjectOf<F>> {
  return convert(struct(fields), (values, fail) => {
    const problem = problemOf(values)
    return problem ? fail(problem) : values
  })
}

/** A list in which no two items have the same key. */
export function uniqueList<T>(item: Schema<T>, keyOf: (item: T) => string | undefined): Schema<T[]> {
  return convert(list(item), (items, fail) => {
    const keys = items.map(keyOf)
    const duplicate = indexOfDuplicate(keys)
    return duplicate < 0 ? items : fail(`duplicate value "${keys[duplicate]}"`, duplicate)
  })
}

export const between = (min: number, max = Number.MAX_SAFE_INTEGER): Schema<number> =>
  convert(wholeNumber(min), (value, fail) => (value <= max ? value : fail(`must be between ${min} and ${max}`)))

export const supported = (...allowed: readonly string[]): Schema<string> =>
  convert(string, (value, fail) =>
    allowed.includes(value) ? value : fail(`unsupported value "${value}"; expected one of ${allowed.join(', ')}`),
  )

export const unsupported = (reason: string): Schema<never> => convert(anything, (_, fail) => fail(`not supported: ${reason}`))

/** Converts a Go duration to milliseconds. */
export const duration = (minMs: number): Schema<number> =>
  convert(string, (text, fail) => {
    const ms = parseDuration(text) ?? fail('must be a duration such as 30s')
    return ms >= minMs ? ms : fail(`must be at least ${minMs}ms`)
  })

export const requiresName = ({ name }: { readonly name?: string }): string | false => !name && 'name is required'
