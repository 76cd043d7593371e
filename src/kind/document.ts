/** A patched document of kubeadm or containerd. It records which fields were read, so that all others can be refused. */
import { isDeepStrictEqual } from 'node:util'
import { isRecord } from '../base/records.js'
import type { Schema } from '../base/schema.js'
import { valueAt } from '../config/option-table.js'
import type { Report } from './report.js'

type Path = readonly string[]

/** For fields that are not supported: a pattern for their path, and the reason with the nearest alternative. The first match applies. */
export type Alternatives = readonly (readonly [RegExp, string])[]

export class Document {
  readonly #name: string
  readonly #value: unknown
  readonly #template: unknown
  readonly #report: Report
  readonly #read = new Set<string>()

  /** A field that has the value in `template` only repeats kind's own setup, and need not be read. */
  constructor(name: string, value: unknown, template: unknown, report: Report) {
    this.#name = name
    this.#value = value
    this.#template = template
    this.#report = report
  }

  fieldOf(...path: Path): string {
    return [this.#name, ...path.map((key) => (/^[\w-]+$/.test(key) ? key : JSON.stringify(key)))].join('.')
  }

  /** Undefined if the field is not set, or is invalid, which is reported. */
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

  refuseUnread(alternatives: Alternatives, ...path: Path): void {
    const field = this.fieldOf(...path)
    if (this.#read.has(field) || !this.isPatched(...path)) return
    if (isRecord(valueAt(this.#value, path))) for (const key of this.keys(...path)) this.refuseUnread(alternatives, ...path, key)
    else this.#report.refuse(field, alternatives.find(([pattern]) => pattern.test(field))?.[1] ?? 'Troupe has no such setting. Remove it')
  }
}
