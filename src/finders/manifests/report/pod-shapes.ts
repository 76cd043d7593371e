/** Draws the pods in the rows of a timeline chart: a bar for each pod, or a graph of their number if there are too many. */
import type { PodState } from '../types.js'
import type { Stay } from './excerpt.js'
import { box, label, letterWidth, plotWidth, rounded, shortened, withTooltip } from './svg.js'
import { clockTime, type TimeAxis } from './time-axis.js'

/** A piece of SVG whose top is at y = 0. */
export interface Drawing {
  readonly svg: string
  readonly height: number
}

/** The states that are drawn, from the bottom of a stack to its top. */
export const drawnStates: readonly PodState[] = ['ready', 'starting', 'pending', 'terminating', 'down', 'finished']

const laneHeight = 14

const barPadding = 3
/** A bar gets no label if its name would have to be cut to fewer letters than this. */
const labelLettersMin = 11

/** Draws a bar for each pod of one row. Pods that overlap in time get separate lanes, and each takes the first lane that is free. */
export function podBars(stays: readonly Stay[], x: TimeAxis): Drawing {
  const laneEnds: number[] = []
  let svg = ''
  for (const stay of stays.toSorted((a, b) => startOf(a, x) - startOf(b, x))) {
    const start = startOf(stay, x)
    const free = laneEnds.findIndex((end) => end <= start)
    const lane = free < 0 ? laneEnds.length : free
    laneEnds[lane] = endOf(stay, x)
    svg += podBar(stay, x, lane * laneHeight)
  }
  return { svg, height: Math.max(1, laneEnds.length) * laneHeight }
}

const startOf = ({ periods }: Stay, x: TimeAxis): number => x(periods[0]?.fromMs ?? 0)
const endOf = ({ periods }: Stay, x: TimeAxis): number => x(periods.at(-1)?.toMs ?? 0)

/** Draws a box for each state of one pod, with its name on top and its history as a tooltip. */
function podBar(stay: Stay, x: TimeAxis, y: number): string {
  const { name, workload, periods } = stay
  const boxes = periods.map(({ state, fromMs, toMs }) => box(state, x(fromMs), x(toMs), y + 1, laneHeight - 2))
  const letters = (endOf(stay, x) - startOf(stay, x) - 2 * barPadding) / letterWidth
  const hasRoom = letters >= Math.min(name.length, labelLettersMin)
  const caption = hasRoom ? label('pod', startOf(stay, x) + barPadding, y + 0.75 * laneHeight, shortened(name, letters)) : ''
  const history = periods.map(({ state, fromMs }) => `\n${clockTime(fromMs)} ${state}`).join('')
  return withTooltip(`${name} (${workload})${history}`, boxes.join('') + caption)
}

const columnWidth = 3
const columns = plotWidth / columnWidth
const countHeight = 16

/** Draws each row as a stacked area chart of the number of pods in each state. The rows share a scale, whose top is `peak`. */
export function podCounts(rows: readonly (readonly Stay[])[], x: TimeAxis): { drawings: Drawing[]; peak: number } {
  const stacks = rows.map((stays) => stackOf(stays, x))
  const peak = Math.max(1, ...stacks.map((layers) => Math.max(0, ...(layers[0]?.tops ?? []))))
  // A stepped SVG path: wherever the count changes, it moves right to that column (H) and then to the new height (V).
  const outline = (tops: readonly number[]): string =>
    tops.map((top, i) => (top === (tops[i - 1] ?? 0) ? '' : `H${i * columnWidth}V${rounded(countHeight * (1 - top / peak))}`)).join('')
  const drawings = stacks.map((layers) => ({
    svg: layers.map(({ state, tops }) => `<path class="${state}" d="M0 ${countHeight}${outline([...tops, 0])}Z"/>`).join(''),
    height: countHeight,
  }))
  return { drawings, peak }
}

/**
 * Returns a layer for each state that occurs. `tops` has, for each column, the number of pods in that state and those below it. The tallest
 * layer comes first, so that the others are painted over it.
 */
function stackOf(stays: readonly Stay[], x: TimeAxis): { state: PodState; tops: number[] }[] {
  const periods = stays.flatMap((stay) => stay.periods)
  const tops = new Array<number>(columns).fill(0)
  const columnOf = (ms: number): number => Math.round(x(ms) / columnWidth)
  const layers = drawnStates.flatMap((state) => {
    const own = periods.filter((period) => period.state === state)
    for (const { fromMs, toMs } of own) {
      const end = columnOf(toMs)
      for (let column = columnOf(fromMs); column < end; column++) tops[column] = (tops[column] ?? 0) + 1
    }
    return own.length > 0 ? [{ state, tops: [...tops] }] : []
  })
  return layers.reverse()
}
