/** Counts a client's acknowledged writes over time, for the chart of lost writes. */

export interface WriteCounts {
  /** The number of acknowledged writes, without the lost ones. */
  readonly acknowledged: number
  /** The number of acknowledged writes that were lost. */
  readonly lost: number
}

const slots = 96

/** One entry for each of equal parts of `length`. */
export function countWrites(writes: readonly { readonly at: number; readonly isLost: boolean }[], length: number): WriteCounts[] {
  const counts = Array.from({ length: slots }, () => ({ acknowledged: 0, lost: 0 }))
  for (const { at, isLost } of writes) {
    const slot = counts[Math.min(slots - 1, Math.floor((at / length) * slots))]
    if (slot) slot[isLost ? 'lost' : 'acknowledged']++
  }
  return counts
}
