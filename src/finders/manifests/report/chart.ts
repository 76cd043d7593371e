/**
 * Draws the pods on each node over virtual time, as inline SVG. From top to bottom, a chart has the titles of the phases, a row for each
 * node, a row for unscheduled pods, the time axis, and a numbered circle for each line of a finding's story. Lengths are in SVG units.
 */
import { count, some, text } from '../../../faults/verdicts/report/parts.js'
import type { PodTimeline, StoryLine } from '../types.js'
import { type Excerpt, excerptOf, type Focus, type NodeRow } from './excerpt.js'
import { type Drawing, drawnStates, podBars, podCounts } from './pod-shapes.js'
import { box, label, letterWidth, plotWidth, rounded, shortened, withTooltip } from './svg.js'
import { clockTime, compressedAxis, type TimeAxis } from './time-axis.js'

/** States that outlast the axis reach into this width, so that the last change is visible too. */
const tailWidth = 30
/** The most characters shown of a node's name, and of a phase's slanted title. */
const nameLetters = 26
const slantedLetters = 36
/** The least distance between two neighbours of each type. One that would be closer is left out. */
const spacing = { band: 2, slantedTitle: 17, tick: 72, storyMark: 18 }
/** The room below the rows. */
const footerHeight = { ticksOnly: 20, withStoryMarks: 42 }
/** Above either number, pods are counted instead of drawn one by one. */
const barLimits = { overview: { periods: 1_500, height: 1_100 }, finding: { periods: 300, height: 560 } }

/** Returns a <figure> with the pods of one finding or, without a focus, with all pods of the run. */
export function podChart(run: PodTimeline, focus?: Focus): string {
  const excerpt = excerptOf(run, focus)
  const { nodes, unscheduled, fromMs } = excerpt
  const subject = `${focus ? `Pods of ${shortened(some(focus.workloads), 400)}` : 'All pods'}, with seed ${run.seed}`
  const podPeriods = [...unscheduled, ...nodes.flatMap(({ stays }) => stays)].flatMap(({ periods }) => periods)
  if (podPeriods.length === 0) return `<p class="meta">${text(subject)}: there were none to draw.</p>`
  const periods = [...podPeriods, ...nodes.flatMap(({ outages }) => outages)]
  const story = focus?.story ?? []
  const ends = (period: { fromMs: number; toMs: number }): number[] => [period.fromMs, period.toMs]
  const changes = [...periods.flatMap(ends), ...story.map(({ atMs }) => atMs)]
  const x = axisOf(excerpt, changes, story)

  const pods = drawPods(excerpt, x, podPeriods.length, focus ? barLimits.finding : barLimits.overview)
  const rows = drawRows([...nodes, { name: 'Unscheduled', zone: '', outages: [], stays: unscheduled }], pods.drawings, x)
  const titles = phaseTitles(excerpt, x)
  const marks = storyMarks(story, fromMs, x, rows.height)
  const left = nameColumnWidth(nodes)
  const footer = marks ? footerHeight.withStoryMarks : footerHeight.ticksOnly
  const viewBox = [-left, -titles.height, left + titles.right, titles.height + rows.height + footer].join(' ')
  const omitted = [...excerpt.omitted, ...(titles.missing > 0 ? [`the titles of ${count(titles.missing, 'narrow phase')}`] : [])]
  const caption = [
    `${subject}. Times are virtual minutes and seconds, and the axis is not to scale.`,
    pods.caption,
    ...(marks ? ['The circles are lines of the story.'] : []),
    ...(omitted.length > 0 ? [`Not shown: ${omitted.join('; ')}.`] : []),
  ]
  const shapes = phaseBands(excerpt, x, rows.height) + titles.svg + rows.svg + ticks(excerpt, changes, x, rows.height) + marks
  return `<figure><div class="scroll"><svg viewBox="${viewBox}" role="img" aria-label="${text(subject)}">${shapes}</svg></div>
${legend(new Set(periods.map(({ state }) => state)))}<figcaption>${text(caption.join(' '))}</figcaption></figure>`
}

/** Builds the time axis. Each phase gets a section of its own, and so does the story. */
function axisOf({ fromMs, toMs, phases }: Excerpt, changes: readonly number[], story: readonly StoryLine[]): TimeAxis {
  const sectionStarts = [...phases.map((phase) => phase.fromMs), story[0]?.atMs ?? 0].filter((ms) => ms > fromMs)
  const axis = compressedAxis([fromMs, toMs, ...sectionStarts], changes, plotWidth - tailWidth)
  return (ms) => (ms > toMs ? plotWidth : axis(ms))
}

function nameColumnWidth(nodes: readonly NodeRow[]): number {
  const margin = 16
  const lettersMin = 12
  const longestName = Math.max(lettersMin, ...nodes.map(({ name }) => name.length))
  return Math.ceil(margin + letterWidth * Math.min(nameLetters, longestName))
}

/** Returns a drawing for each node, and a last one for the unscheduled pods. It uses bars if they fit in the limit, and else counts. */
function drawPods(
  { nodes, unscheduled }: Excerpt,
  x: TimeAxis,
  periods: number,
  limit: typeof barLimits.finding,
): { drawings: Drawing[]; caption: string } {
  const bound = nodes.map(({ stays }) => stays)
  if (periods <= limit.periods) {
    const drawings = [...bound, unscheduled].map((stays) => podBars(stays, x))
    if (drawings.reduce((sum, { height }) => sum + height, 0) <= limit.height) return { drawings, caption: 'Each bar is a pod.' }
  }
  const placed = podCounts(bound, x)
  const waiting = podCounts([unscheduled], x)
  return {
    drawings: [...placed.drawings, ...waiting.drawings],
    caption: `There are too many pods to draw each, so a row shows their number, and can miss brief states. A full row is ${count(placed.peak, 'pod')} on a node, or ${waiting.peak} unscheduled.`,
  }
}

/** Stacks the rows, with a heading for each zone. A row is shaded while its node is cordoned or stopped. */
function drawRows(rows: readonly NodeRow[], drawings: readonly Drawing[], x: TimeAxis): Drawing {
  const padding = 4
  let svg = ''
  let y = 0
  for (const [i, { name, zone, outages }] of rows.entries()) {
    const startsZone = zone !== (rows[i - 1]?.zone ?? '')
    if (startsZone) {
      if (zone) svg += label('zone', 3, y + 14, `Zone: ${shortened(zone, 63)}`)
      y += zone ? 19 : 8
    }
    const { svg: pods = '', height = 0 } = drawings[i] ?? {}
    const full = height + 2 * padding
    const shades = outages.map(({ state, fromMs, toMs }) =>
      withTooltip(`${name} is ${state} from ${clockTime(fromMs)}`, box(state, x(fromMs), x(toMs), -padding, full)),
    )
    const heading = withTooltip(name, label('label', -8, height / 2 + 4, shortened(name, nameLetters)))
    svg += `<g class="row" transform="translate(0 ${y + padding})">${heading}${box('frame', 0, plotWidth, -padding, full)}${shades.join('')}${pods}</g>`
    y += full
  }
  return { svg, height: y }
}

/** Keeps the items that are at least `distance` from every one kept before. */
function spaced<T>(items: readonly T[], positionOf: (item: T) => number, distance: number): T[] {
  const taken: number[] = []
  return items.filter((item) => {
    const position = positionOf(item)
    const hasRoom = taken.every((other) => Math.abs(other - position) >= distance)
    if (hasRoom) taken.push(position)
    return hasRoom
  })
}

/** Shades every second phase. */
function phaseBands({ phases }: Excerpt, x: TimeAxis, height: number): string {
  return spaced(phases, ({ fromMs }) => x(fromMs), spacing.band)
    .map(({ title, fromMs, toMs }, i) =>
      withTooltip(
        `${title}, ${clockTime(fromMs)} to ${clockTime(toMs)}`,
        box(i % 2 ? 'clear' : 'band', x(fromMs), x(toMs), -4, height + 4),
      ),
    )
    .join('')
}

/**
 * Draws the phases' titles above the plot, slanted unless each fits over its phase. `right` is the width that the chart needs for them, and
 * `missing` counts those that had no room.
 */
function phaseTitles({ phases }: Excerpt, x: TimeAxis): Drawing & { right: number; missing: number } {
  const all = phases.map(({ title, fromMs, toMs }) => ({ title, middle: (x(fromMs) + x(toMs)) / 2, width: x(toMs) - x(fromMs) }))
  const right = plotWidth + 20
  if (all.every(({ title, width }) => title.length * letterWidth <= width))
    return { svg: all.map(({ title, middle }) => label('phase middle', middle, -9, title)).join(''), height: 24, right, missing: 0 }
  const widestFirst = all.toSorted((a, b) => b.width - a.width)
  const kept = spaced(widestFirst, ({ middle }) => middle, spacing.slantedTitle)
  // The width, and also the height, of a title at 45 degrees.
  const extentOf = (title: string): number => Math.min(title.length, slantedLetters) * letterWidth * Math.SQRT1_2
  const titles = kept.map(
    ({ title, middle }) =>
      `<g transform="translate(${rounded(middle)} -7) rotate(-45)">${label('phase', 0, 0, shortened(title, slantedLetters))}</g>`,
  )
  return {
    svg: titles.join(''),
    height: Math.ceil(16 + Math.max(...kept.map(({ title }) => extentOf(title)))),
    right: Math.ceil(Math.max(right, ...kept.map(({ title, middle }) => middle + extentOf(title)))),
    missing: all.length - kept.length,
  }
}

/** Labels the time axis. Where room is short, its ends and the starts of phases take precedence. */
function ticks({ fromMs, toMs, phases }: Excerpt, changes: readonly number[], x: TimeAxis, y: number): string {
  const times = [fromMs, toMs, ...phases.map((phase) => phase.fromMs), ...changes.filter((ms) => ms > fromMs && ms < toMs)]
  return spaced(times, x, spacing.tick)
    .map((ms) => `<path class="tick" d="M${rounded(x(ms))} ${y}v4"/>${label('middle', x(ms), y + 15, clockTime(ms))}`)
    .join('')
}

/** Draws a numbered circle for each line of the story. Where circles would overlap, the later line wins. */
function storyMarks(story: readonly StoryLine[], fromMs: number, x: TimeAxis, y: number): string {
  const lines = story.map((line, i) => ({ ...line, number: i + 1, at: rounded(x(line.atMs)) })).filter(({ atMs }) => atMs >= fromMs)
  return spaced(lines.reverse(), ({ at }) => at, spacing.storyMark)
    .map((line) =>
      withTooltip(
        line.text,
        `<path class="moment" d="M${line.at} 0V${y}"/><circle cx="${line.at}" cy="${y + 30}" r="8.5"/>${label('number middle', line.at, y + 34, String(line.number))}`,
      ),
    )
    .join('')
}

function legend(used: ReadonlySet<string>): string {
  const entries = (states: readonly string[], noun: string): string[] =>
    states.filter((state) => used.has(state)).map((state) => `<span><i class="${state}"></i>${noun} ${state}</span>`)
  return `<p class="legend">${[...entries(drawnStates, 'pod'), ...entries(['cordoned', 'stopped'], 'node')].join(' ')}</p>`
}
