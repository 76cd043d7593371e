/**
 * Which old value belongs to which new one in an update of a custom resource: what has not changed is not judged anew, so
 * that a stricter schema does not lock anybody out (apiserver's pkg/cel/common/equality.go, KEP-4008).
 */
import { getOwn } from '../../../base/records.js'
import { equalJson } from '../../patch/json-patch.js'
import { additionalOf, itemsOf, type Schema } from './schema-parts.js'

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> | undefined =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Record<string, unknown>) : undefined

/** A value and the one that was there before it; the schema tells how items of lists are known again. */
export class Correlation {
  readonly value: unknown
  readonly old: unknown
  readonly #schema: Schema

  constructor(value: unknown, old: unknown, schema: Schema) {
    this.value = value
    this.old = old
    this.#schema = schema
  }

  get unchanged(): boolean {
    return equalJson(this.value, this.old)
  }

  /** The field of this name; undefined when it is new or no schema says what it is. */
  key(name: string): Correlation | undefined {
    const [value, old] = [fieldsOf(this.value), fieldsOf(this.old)]
    if (!value || !old || !Object.hasOwn(value, name) || !Object.hasOwn(old, name)) return undefined
    const { properties } = this.#schema
    const schema = properties && Object.hasOwn(properties, name) ? properties[name] : additionalOf(this.#schema)?.schema
    return schema && new Correlation(getOwn(value, name), getOwn(old, name), schema)
  }

  /** The item at this place; only items of lists with keys are known again. */
  index(i: number): Correlation | undefined {
    const items = itemsOf(this.#schema)?.schema
    if (!items || this.#schema['x-kubernetes-list-type'] !== 'map' || !Array.isArray(this.value) || !Array.isArray(this.old))
      return undefined
    const keys = this.#schema['x-kubernetes-list-map-keys'] ?? []
    const item = fieldsOf(this.value[i])
    const old: unknown = item && this.old.find((one) => keys.every((key) => getOwn(fieldsOf(one), key) === getOwn(item, key)))
    return old === undefined ? undefined : new Correlation(item, old, items)
  }
}
