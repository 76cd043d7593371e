/** Interval arithmetic for estimated costs and sizes. Results saturate at 2^64. */

export interface Range {
  readonly min: number
  readonly max: number
}

export const uint64Max = 2 ** 64
const capped = (value: number): number => Math.min(value, uint64Max)

export const exactly = (value: number): Range => ({ min: value, max: value })
export const unknownRange: Range = { min: 0, max: uint64Max }
export const zeroRange = exactly(0)

export const plus = (...ranges: readonly Range[]): Range => ({
  min: capped(ranges.reduce((sum, { min }) => sum + min, 0)),
  max: capped(ranges.reduce((sum, { max }) => sum + max, 0)),
})
export const times = (a: Range, b: Range): Range => ({ min: capped(a.min * b.min), max: capped(a.max * b.max) })

/** Multiplies by a factor and rounds up. */
export const scaled = ({ min, max }: Range, factor: number): Range => ({
  min: capped(Math.ceil(min * factor)),
  max: capped(Math.ceil(max * factor)),
})
export const union = (a: Range, b: Range): Range => ({ min: Math.min(a.min, b.min), max: Math.max(a.max, b.max) })
