/** Readers that compose into the schema of a KubeSchedulerConfiguration. Each returns the value or fails with the field's path. */
import { parseDuration } from '../../api/meta/duration.js'
import { asFields, asInteger, asList, asText, type Place } from './document.js'

export type Reader<T> = (value: unknown, place: Place) => T
type Values<S> = { -readonly [K in keyof S]?: S[K] extends Reader<infer T> ? T : never }

/** An object with no other fields than those of `schema`. `problem` checks the rules that span fields. */
export function object<S extends Record<string, Reader<unknown>>>(
  schema: S,
  problem?: (values: Values<S>) => string | false | undefined,
): Reader<Values<S>> {
  return (value, place) => {
    const given = Object.entries(asFields(value, place, Object.keys(schema))).filter(([, one]) => one !== null)
    const values = Object.fromEntries(given.map(([name, one]) => [name, schema[name]?.(one, place.field(name))])) as Values<S>
    const message = problem?.(values)
    return message ? place.fail(message) : values
  }
}

/** With `keyOf`, no two items may have the same key. */
export function list<T>(read: Reader<T>, keyOf?: (item: T) => string | undefined): Reader<T[]> {
  return (value, place) => {
    const items = asList(value, place).map((one, i) => read(one, place.item(i)))
    const keys = keyOf ? items.map(keyOf) : []
    const duplicate = keys.findIndex((key, i) => keys.indexOf(key) !== i)
    return duplicate < 0 ? items : place.item(duplicate).fail(`duplicate value "${keys[duplicate]}"`)
  }
}

export function integer(min: number, max = Number.MAX_SAFE_INTEGER): Reader<number> {
  return (value, place) => (asInteger(value, place, min) <= max ? Number(value) : place.fail(`must be between ${min} and ${max}`))
}

export function oneOf(...allowed: readonly string[]): Reader<string> {
  return (value, place) =>
    allowed.includes(asText(value, place))
      ? String(value)
      : place.fail(`unsupported value "${value}"; expected one of ${allowed.join(', ')}`)
}

/** A Go duration, in milliseconds. */
export function duration(minMs: number): Reader<number> {
  return (value, place) => {
    const ms = parseDuration(asText(value, place)) ?? place.fail('must be a duration such as 30s')
    return ms >= minMs ? ms : place.fail(`must be at least ${minMs}ms`)
  }
}

export function unsupported(reason: string): Reader<never> {
  return (_value, place) => place.fail(`not supported: ${reason}`)
}

export const requiresName = ({ name }: { readonly name?: string }): string | false => !name && 'name is required'
