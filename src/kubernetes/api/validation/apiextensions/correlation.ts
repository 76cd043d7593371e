/**
 * Pairs each value of an updated custom resource with its old value, for validation ratcheting: unchanged values are not validated again,
 * so a stricter schema does not block updates (apiserver's pkg/cel/common/equality.go, KEP-4008).
 */

import { grouped } from '../../../../base/lists.js'
import { getOwn, isRecord } from '../../../../base/records.js'
import { exactJson } from '../../codec/exact-json.js'
import { equalJson } from '../../patch/json-patch.js'
import { additionalOf, itemsOf, type Schema } from './schema-parts.js'

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> | undefined => (isRecord(value) ? value : undefined)

/** A value and its old value. The schema determines how list items are paired. */
export class Correlation {
  readonly value: unknown
  readonly old: unknown
  readonly #schema: Schema
  #oldItems: ReadonlyMap<string, readonly unknown[]> | undefined

  constructor(value: unknown, old: unknown, schema: Schema) {
    this.value = value
    this.old = old
    this.#schema = schema
  }

  get unchanged(): boolean {
    return equalJson(this.value, this.old)
  }

  /** Correlates a field. Returns undefined if the field is new or has no schema. */
  key(name: string): Correlation | undefined {
    const value = fieldsOf(this.value)
    const old = fieldsOf(this.old)
    if (!value || !old || !Object.hasOwn(value, name) || !Object.hasOwn(old, name)) return undefined
    const { properties } = this.#schema
    const schema = properties && Object.hasOwn(properties, name) ? properties[name] : additionalOf(this.#schema)?.schema
    return schema && new Correlation(getOwn(value, name), getOwn(old, name), schema)
  }

  /** Correlates a list item. Only items of list-type map can be paired, by their keys. */
  index(i: number): Correlation | undefined {
    const items = itemsOf(this.#schema)?.schema
    if (!items || this.#schema['x-kubernetes-list-type'] !== 'map' || !Array.isArray(this.value) || !Array.isArray(this.old))
      return undefined
    const keys = this.#schema['x-kubernetes-list-map-keys'] ?? []
    const keyOf = (one: unknown): string => exactJson(keys.map((key) => ({ value: getOwn(fieldsOf(one), key) })))
    this.#oldItems ??= grouped(this.old, keyOf)
    const item = fieldsOf(this.value[i])
    const old = item && this.#oldItems.get(keyOf(item))?.[0]
    return old === undefined ? undefined : new Correlation(item, old, items)
  }
}
