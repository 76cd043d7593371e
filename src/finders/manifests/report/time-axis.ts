/** A time axis on which a burst of milliseconds is visible next to minutes of idleness. */

/** Maps a virtual time to a position. Times outside the axis map to its ends. */
export type TimeAxis = (ms: number) => number

const ascending = (times: readonly number[]): number[] => [...new Set(times)].sort((a, b) => a - b)

/** The relative width of the gap between two changes. It is logarithmic: five minutes are about five times as wide as a millisecond. */
const weightOf = (gapMs: number): number => 1 + Math.log10(1 + gapMs / 3)

/** Builds an axis on which every gap between two `changes` is visible. `bounds` has the axis's two ends and the start of each phase. */
export function compressedAxis(bounds: readonly number[], changes: readonly number[], width: number): TimeAxis {
  const edges = ascending(bounds)
  const first = edges[0] ?? 0
  const last = edges.at(-1) ?? 0
  const times = ascending([...edges, ...changes.filter((ms) => ms > first && ms < last)])
  const positions = positionsOf(times, new Set(edges))
  const scale = width / (positions.at(-1) || 1)
  return (ms) => {
    if (ms <= first) return 0
    if (ms >= last) return width
    // Between two neighbouring times, the axis is linear.
    const i = gapIndexOf(times, ms)
    const [fromMs = 0, toMs = 0] = times.slice(i, i + 2)
    const [from = 0, to = 0] = positions.slice(i, i + 2)
    return scale * (from + ((to - from) * (ms - fromMs)) / (toMs - fromMs))
  }
}

/**
 * Returns the unscaled position of each time. A phase is as wide as the square root of the total weight of its gaps, so that a busy phase
 * does not squeeze out the others. Its gaps share that width in proportion to their weights.
 */
function positionsOf(times: readonly number[], phaseEdges: ReadonlySet<number>): number[] {
  const positions = [0]
  let weights: number[] = []
  for (const [i, ms] of times.slice(1).entries()) {
    const previousMs = times[i] ?? 0
    weights.push(weightOf(ms - previousMs))
    if (!phaseEdges.has(ms)) continue
    const divisor = Math.sqrt(weights.reduce((sum, weight) => sum + weight))
    for (const weight of weights) positions.push((positions.at(-1) ?? 0) + weight / divisor)
    weights = []
  }
  return positions
}

/** Finds the index i for which times[i] <= ms < times[i + 1], by binary search. */
function gapIndexOf(times: readonly number[], ms: number): number {
  let low = 0
  let high = times.length - 1
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2)
    if ((times[middle] ?? 0) <= ms) low = middle
    else high = middle
  }
  return low
}

/** Formats a time as minutes and seconds, such as 6:05.120. */
export function clockTime(atMs: number): string {
  const ms = Math.round(atMs)
  return `${Math.floor(ms / 60_000)}:${((ms % 60_000) / 1_000).toFixed(3).padStart(6, '0')}`
}
