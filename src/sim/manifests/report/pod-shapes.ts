/** Draws the pods of the chart's rows: a bar for each pod, or their number if there are too many. */
import type { PodState } from '../types.js'
import type { Stay } from './excerpt.js'
import { box, label, letterWidth, plotWidth, rounded, shortened, withTooltip } from './svg.js'
import { clockTime, type TimeAxis } from './time-axis.js'

/** Its top is at y = 0. */
export interface Drawing {
  readonly svg: string
  readonly height: number
}

/** In the order in which they are stacked. */
export const drawnStates: readonly PodState[] = ['ready', 'starting', 'pending', 'terminating', 'down', 'finished']

const laneHeight = 14

/** A pod takes the first lane that is free. */
export function podBars(stays: readonly Stay[], x: TimeAxis): Drawing {
  const laneEnds: number[] = []
  const startOf = ({ periods }: Stay): number => x(periods[0]?.fromMs ?? 0)
  const bars = stays
    .toSorted((a, b) => startOf(a) - startOf(b))
    .map((stay) => {
      const { name, workload, periods } = stay
      const [from, to] = [startOf(stay), x(periods.at(-1)?.toMs ?? 0)]
      const free = laneEnds.findIndex((end) => end <= from)
      const lane = free < 0 ? laneEnds.length : free
      laneEnds[lane] = to
      const y = lane * laneHeight
      const boxes = periods.map(({ state, fromMs, toMs }) => box(state, x(fromMs), x(toMs), y + 1, laneHeight - 2))
      const letters = (to - from - 6) / letterWidth
      const caption = letters >= Math.min(name.length, 11) ? label('pod', from + 3, y + 10.5, shortened(name, letters)) : ''
      const history = periods.map(({ state, fromMs }) => `\n${clockTime(fromMs)} ${state}`).join('')
      return withTooltip(`${name} (${workload})${history}`, boxes.join('') + caption)
    })
  return { svg: bars.join(''), height: Math.max(1, laneEnds.length) * laneHeight }
}

const columnWidth = 3
const columns = plotWidth / columnWidth
const countHeight = 16

/** Stacks the number of pods in each state, sampled once a column. The rows share a scale, whose top is `peak`. */
export function podCounts(rows: readonly (readonly Stay[])[], x: TimeAxis): { drawings: Drawing[]; peak: number } {
  const stacks = rows.map((stays) => stackOf(stays, x))
  const peak = Math.max(1, ...stacks.map((layers) => Math.max(0, ...(layers[0]?.tops ?? []))))
  const outline = (tops: readonly number[]): string =>
    tops.map((top, i) => (top === (tops[i - 1] ?? 0) ? '' : `H${i * columnWidth}V${rounded(countHeight * (1 - top / peak))}`)).join('')
  const drawings = stacks.map((layers) => ({
    svg: layers.map(({ state, tops }) => `<path class="${state}" d="M0 ${countHeight}${outline([...tops, 0])}Z"/>`).join(''),
    height: countHeight,
  }))
  return { drawings, peak }
}

/** The tallest layer comes first, and the others are painted over it. */
function stackOf(stays: readonly Stay[], x: TimeAxis): { state: PodState; tops: number[] }[] {
  const periods = stays.flatMap((stay) => stay.periods)
  const tops = new Array<number>(columns).fill(0)
  const columnOf = (ms: number): number => Math.round(x(ms) / columnWidth)
  const layers = drawnStates.flatMap((state) => {
    const own = periods.filter((period) => period.state === state)
    for (const { fromMs, toMs } of own) for (let i = columnOf(fromMs), end = columnOf(toMs); i < end; i++) tops[i] = (tops[i] ?? 0) + 1
    return own.length > 0 ? [{ state, tops: [...tops] }] : []
  })
  return layers.reverse()
}
