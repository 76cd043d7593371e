/** A patched document of kubeadm or containerd. It records which fields were read, so that all others can be refused. */
import { isDeepStrictEqual } from 'node:util'
import { isRecord } from '../../../base/records.js'
import type { Schema } from '../../../base/schema.js'
import { valueAt } from '../../../cluster/config/option-table.js'
import type { Report } from './report.js'

type Path = readonly string[]

/**
 * Error messages for unsupported fields. Each entry has a pattern for the field's path, and a message that gives the reason and the nearest
 * alternative. The first match applies.
 */
export type Alternatives = readonly (readonly [RegExp, string])[]

export class Document {
  readonly #name: string
  readonly #value: unknown
  readonly #template: unknown
  readonly #report: Report
  readonly #read = new Set<string>()

  /** `template` is the document before any patch. A field that still has its value from `template` is never refused. */
  constructor(name: string, value: unknown, template: unknown, report: Report) {
    this.#name = name
    this.#value = value
    this.#template = template
    this.#report = report
  }

  fieldOf(...path: Path): string {
    return [this.#name, ...path.map((key) => (/^[\w-]+$/.test(key) ? key : JSON.stringify(key)))].join('.')
  }

  /**
   * Returns a field's value and marks the field as read. Returns undefined if the field is unset or invalid, and reports an invalid value.
   */
  read<T>(schema: Schema<T>, ...path: Path): T | undefined {
    this.#read.add(this.fieldOf(...path))
    const value = valueAt(this.#value, path) ?? ''
    return value === '' ? undefined : this.#report.parse(this.fieldOf(...path), schema, value)
  }

  keys(...path: Path): string[] {
    const value = valueAt(this.#value, path)
    return isRecord(value) ? Object.keys(value) : []
  }

  isPatched(...path: Path): boolean {
    return !isDeepStrictEqual(valueAt(this.#value, path), valueAt(this.#template, path))
  }

  /** Reports an error for each patched field at or below `path` that read() was never called for. */
  refuseUnread(alternatives: Alternatives, ...path: Path): void {
    const field = this.fieldOf(...path)
    if (this.#read.has(field) || !this.isPatched(...path)) return
    if (isRecord(valueAt(this.#value, path))) for (const key of this.keys(...path)) this.refuseUnread(alternatives, ...path, key)
    else this.#report.refuse(field, alternatives.find(([pattern]) => pattern.test(field))?.[1] ?? 'Troupe has no such setting. Remove it')
  }
}
