/** One test of --explore, as a plan file holds it. */

import { isRecord } from '../../../base/records.js'
import type { Edit, Path } from './edits.js'

export interface ExplorePoint {
  readonly fault: 'explore'
  /**
   * With 'change', the updates to the changed sample and back must each end like a creation. With 'rollback', the value is a bad one, and
   * undoing it must repair the application.
   */
  readonly check: 'change' | 'rollback'
  /** Keys and list indexes, such as ['spec', 'replicas']. */
  readonly path: Path
  /** Absent to remove the field. */
  readonly value?: unknown
  /** Edits that are made to the sample first, such as turning on the feature that the field belongs to. */
  readonly context?: readonly Edit[]
  /** If present, `value` or one of these must have an effect. */
  readonly otherValues?: readonly unknown[]
}

const keys = ['fault', 'check', 'path', 'value', 'context', 'otherValues']
const lengthMax = 64
const isList = (value: unknown): value is unknown[] => Array.isArray(value) && value.length <= lengthMax
const isKey = (key: unknown): boolean => (typeof key === 'string' && key !== '') || (Number.isInteger(key) && Number(key) >= 0)
const isPath = (path: unknown): boolean =>
  isList(path) && path.every(isKey) && typeof path[0] === 'string' && !['apiVersion', 'kind', 'metadata', 'status'].includes(path[0])
const isEdit = (edit: unknown): boolean =>
  isRecord(edit) && isPath(edit['path']) && Object.keys(edit).every((key) => key === 'path' || key === 'value')

/** Validates the `sampleChanges` of a plan file, and returns the error message if they are invalid. */
export function sampleChangesProblem(changes: unknown = []): string | undefined {
  const isInMap = ([first, second]: unknown[]): boolean => first === 'metadata' && (second === 'labels' || second === 'annotations')
  const isOfMetadata = (edit: unknown): boolean =>
    isRecord(edit) && isList(edit['path']) && edit['path'].every(isKey) && isInMap(edit['path'])
  if (isList(changes) && changes.every((edit) => isEdit(edit) || isOfMetadata(edit))) return undefined
  return `sampleChanges must be a list of up to ${lengthMax} objects with a path, such as [spec, replicas], and a value`
}

/** Validates the point of a plan file, and returns the error message if it is invalid. */
export function explorePointProblem(point: Record<string, unknown>): string | undefined {
  const { fault, check, path, context = [], otherValues = [] } = point
  const unknown = Object.keys(point).find((key) => !keys.includes(key))
  if (unknown !== undefined) return `point.${unknown} is not a field of an explore point`
  if (fault !== 'explore') return 'point.fault must be explore'
  if (check !== 'change' && check !== 'rollback') return 'point.check must be change or rollback'
  if (!isPath(path)) return `point.path must be a list of up to ${lengthMax} keys outside metadata and status, such as [spec, replicas]`
  if (!isList(context) || !context.every(isEdit))
    return `point.context must be a list of up to ${lengthMax} objects with a path and a value`
  if (!isList(otherValues)) return `point.otherValues must be a list of up to ${lengthMax} values`
  if (check === 'rollback' && 'otherValues' in point) return 'point.otherValues needs the check "change"'
  return undefined
}
