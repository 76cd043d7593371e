/** A time axis on which a burst of milliseconds is visible next to minutes of idleness. */

/** Maps a virtual time to a position. Times outside the axis map to its ends. */
export type TimeAxis = (ms: number) => number

const ascending = (times: readonly number[]): number[] => [...new Set(times)].sort((a, b) => a - b)

/** Five minutes are about six times as wide as a millisecond. */
const weightOf = (gapMs: number): number => 1 + Math.log10(1 + gapMs / 3)

/**
 * `bounds` divide the axis into phases, and include its ends. A phase's width grows with the square root of its weight, so that a busy one
 * does not squeeze out the others.
 */
export function compressedAxis(bounds: readonly number[], changes: readonly number[], width: number): TimeAxis {
  const edges = ascending(bounds)
  const [first, last] = [edges[0] ?? 0, edges.at(-1) ?? 0]
  const times = ascending([...edges, ...changes.filter((ms) => ms > first && ms < last)])
  const isEdge = new Set(edges)
  const positions = [0]
  let weights: number[] = []
  for (const [i, ms] of times.slice(1).entries()) {
    weights.push(weightOf(ms - (times[i] ?? 0)))
    if (!isEdge.has(ms)) continue
    const divisor = Math.sqrt(weights.reduce((sum, weight) => sum + weight))
    for (const weight of weights) positions.push((positions.at(-1) ?? 0) + weight / divisor)
    weights = []
  }
  const scale = width / (positions.at(-1) || 1)
  return (ms) => {
    if (ms <= first) return 0
    if (ms >= last) return width
    let [low, high] = [0, times.length - 1]
    while (high - low > 1) {
      const middle = (low + high) >> 1
      if ((times[middle] ?? 0) <= ms) low = middle
      else high = middle
    }
    const [fromMs = 0, toMs = 0, from = 0, to = 0] = [times[low], times[high], positions[low], positions[high]]
    return scale * (from + ((to - from) * (ms - fromMs)) / (toMs - fromMs))
  }
}

/** Such as 6:05.120. */
export function clockTime(atMs: number): string {
  const ms = Math.round(atMs)
  return `${Math.floor(ms / 60_000)}:${((ms % 60_000) / 1_000).toFixed(3).padStart(6, '0')}`
}
