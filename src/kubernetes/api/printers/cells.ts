/** Helpers for Table printers: column definitions, and cells for ages, containers, selectors and truncated lists. */

import { defined } from '../../../base/assert.js'
import type { KubernetesVersion } from '../../../base/kubernetes-version.js'
import type { Strategy, TableColumn } from '../kind.js'
import { SelectorError } from '../meta/fields.js'
import { formatLabelQuery, labelSelectorQuery } from '../meta/labels.js'
import type { ApiObject, LabelSelector } from '../meta/object.js'
import { parseTime } from '../meta/time.js'
import { tableColumns } from '../schema/columns.js'
import { humanDuration } from './human-duration.js'

/** Returns a row's cells in column order. `now` is in milliseconds since the epoch. */
export type Row<T> = (object: T, now: number) => unknown[]
export type Printer<T> = Required<Pick<Strategy<T>, 'columns' | 'row'>>

/** Pairs a row function with the generated columns of the named upstream printer (see tableColumns()). */
export function tablePrinter<T>(printer: string, row: Row<T>, version?: KubernetesVersion): Printer<T> {
  return { columns: defined(tableColumns(printer, version), `there is a table of ${printer}`), row }
}

/** Like tablePrinter(), with explicit [name, type] columns. The Name column is added in front. */
export function tablePrinterWithColumns<T>(
  columns: readonly (readonly [string, 'string' | 'integer' | 'boolean'])[],
  row: Row<T>,
): Printer<T> {
  const named = columns.map(([name, type]): TableColumn => ({ name, type, format: '', description: '', priority: 0 }))
  return { columns: [{ name: 'Name', type: 'string', format: 'name', description: '', priority: 0 }, ...named], row }
}

/** NAME AGE, for kinds without other columns. */
export function ageRow(object: ApiObject, now: number): unknown[] {
  return [object.metadata.name, createdAgo(object, now)]
}

/** Formats the time elapsed since an RFC 3339 timestamp. */
export function ageOf(time: string | undefined | null, now: number): string {
  const then = time ? parseTime(time) : undefined
  return then === undefined ? '<unknown>' : humanDuration(now - then)
}

/** The AGE cell. */
export function createdAgo({ metadata }: ApiObject, now: number): string {
  return ageOf(metadata.creationTimestamp, now)
}

/** The CONTAINERS and IMAGES cells. */
export function containerCells(
  containers: readonly { readonly name: string; readonly image?: string | undefined }[] | undefined,
): [string, string] {
  const list = containers ?? []
  return [list.map(({ name }) => name).join(','), list.map(({ image }) => image ?? '').join(',')]
}

/** Formats a label selector: `<none>` if it is empty, and `<error>` if it is invalid. */
export function selectorCell(selector: LabelSelector | undefined): string {
  return selectorText(selector, '<error>') || '<none>'
}

/** Formats a label selector, or returns `invalidText` if it is invalid. */
export function selectorText(selector: LabelSelector | undefined, invalidText: string): string {
  try {
    return formatLabelQuery(labelSelectorQuery(selector))
  } catch (error) {
    if (error instanceof SelectorError) return invalidText
    throw error
  }
}

/** Formats labels, or returns `<none>`. */
export function labelsCell(labels: Readonly<Record<string, string>> | undefined): string {
  const pairs = Object.entries(labels ?? {}).map(([key, value]) => `${key}=${value}`)
  return pairs.sort().join(',') || '<none>'
}

/** Lists the first three items and the number of remaining ones. */
export function listCell(items: readonly string[], none: string): string {
  const shown = items.slice(0, 3).join(',')
  if (items.length > 3) return `${shown} + ${items.length - 3} more...`
  return shown || none
}

/** Formats an optional boolean as upstream does. */
export function booleanCell(value: boolean | undefined): string {
  return value === undefined ? '<unset>' : value ? 'True' : 'False'
}
