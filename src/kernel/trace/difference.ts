/**
 * Finds the first record in which two runs differ. Runs of the same seed and program never differ. After a code change, the first
 * difference shows the change's earliest effect.
 */
import { lineOf, type TraceRecord } from './event.js'

export interface Divergence {
  /** The index of the first records that differ. */
  readonly at: number
  /** Undefined if that run has ended. */
  readonly a: TraceRecord | undefined
  readonly b: TraceRecord | undefined
  /** The fields that differ. */
  readonly fields: readonly string[]
}

/** The fields to compare, most informative first. */
const compared = ['actor', 'incarnation', 'kind', 'peer', 'type', 'method', 'id', 'objects', 'detail', 'value', 'at', 'clock'] as const

/** Returns the first difference, or undefined if the runs are equal. `ignore` lists fields to skip, such as 'at'; 'detail' covers values too. */
export function firstDivergence(
  a: readonly TraceRecord[],
  b: readonly TraceRecord[],
  ignore: readonly (typeof compared)[number][] = [],
): Divergence | undefined {
  const fields = compared.filter((field) => !ignore.includes(field === 'value' ? 'detail' : field))
  for (let at = 0; at < Math.max(a.length, b.length); at++) {
    const one = a[at]
    const other = b[at]
    if (!one || !other) return { at, a: one, b: other, fields: [] }
    const different = fields.filter((field) => !same(one[field], other[field]))
    if (different.length > 0) return { at, a: one, b: other, fields: different }
  }
  return undefined
}

function same(a: unknown, b: unknown): boolean {
  if (!Array.isArray(a) || !Array.isArray(b)) return a === b
  return a.length === b.length && a.every((value, i) => value === b[i])
}

export function formatDivergence({ at, a, b, fields }: Divergence): string {
  const line = (record: TraceRecord | undefined) =>
    record ? `${record.at.toFixed(3)} ms ${record.actor}#${record.incarnation} ${lineOf(record)}` : 'end of the run'
  const what = fields.length > 0 ? ` in ${fields.join(', ')}` : ''
  return [`The runs first differ at record ${at + 1}${what}:`, `  a: ${line(a)}`, `  b: ${line(b)}`].join('\n')
}
