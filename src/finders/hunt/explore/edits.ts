/** Changes to a JSON object, as plain data. */

import { isRecord } from '../../../base/records.js'
import { isSame } from '../../../faults/verdicts/invariants/kubernetes/same.js'

export type Path = readonly (string | number)[]

/** Sets the field at `path`, or removes it if there is no value. */
export interface Edit {
  readonly path: Path
  readonly value?: unknown
}

const valueLengthMax = 80

export const dotted = (path: Path): string => path.join('.')

/** Whether one edit is to the other's field, or to a part of it. */
export const overlap = (a: Edit, b: Edit): boolean => a.path.slice(0, b.path.length).every((key, i) => key === b.path[i])

export function valueAt(root: unknown, path: Path): unknown {
  return path.reduce<unknown>(
    (value, key) => (typeof value === 'object' && value !== null && Object.hasOwn(value, key) ? Reflect.get(value, key) : undefined),
    root,
  )
}

/** Returns a copy of `root` with the edits applied. Missing parents are created. */
export function edited<T>(root: T, edits: readonly Edit[]): T {
  return edits.reduce<unknown>((result, { path, value }) => withValue(result, path, value), root) as T
}

function withValue(parent: unknown, [key, ...rest]: Path, value: unknown): unknown {
  if (key === undefined) return value
  const old = valueAt(parent, [key])
  if (old === undefined && value === undefined) return parent
  const child = withValue(old, rest, value)
  if (typeof key === 'number') return (Array.isArray(parent) ? parent : []).toSpliced(key, 1, ...(child === undefined ? [] : [child]))
  return Object.fromEntries(Object.entries({ ...(isRecord(parent) ? parent : {}), [key]: child }).filter(([, one]) => one !== undefined))
}

/** Returns the edit that restores `root` after this one. It also removes the parents that this one created. */
export function undoOf(root: unknown, { path }: Edit): Edit {
  const missing = path.findIndex((_, i) => valueAt(root, path.slice(0, i + 1)) === undefined)
  return missing < 0 ? { path, value: valueAt(root, path) } : { path: path.slice(0, missing + 1) }
}

export function describeEdit({ path, value }: Edit): string {
  if (value === undefined) return `remove ${dotted(path)}`
  const text = JSON.stringify(value)
  return `set ${dotted(path)} to ${text.length > valueLengthMax ? `${text.slice(0, valueLengthMax)}...` : text}`
}

/** Drops undefined values, and those that are deeply equal to an earlier one. */
export function distinct<T>(values: readonly (T | undefined)[]): T[] {
  return values.filter((value, i): value is T => value !== undefined && values.findIndex((one) => isSame(one, value)) === i)
}
