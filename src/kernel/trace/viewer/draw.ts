/** Draws the visible rows of the diagram and the arrows that touch them. When zoomed far out, it draws an even sample of the arrows. */
import type { TraceRecord } from '../event.js'
import type { Run } from '../run.js'
import { topicOf } from '../topic.js'
import { drawLabel } from './label.js'
import { drawHead, drawLifeline, drawRoleBars, drawRoleChanges, type Sight } from './lanes.js'
import { gutter } from './layout.js'
import { coneOf } from './model.js'
import { colourOfLife, font, line, preparePen, type Scene } from './scene.js'

const arrowsMax = 3_000

export interface Drawn {
  readonly arrows: number
  readonly arrowsInSight: number
}

export function drawDiagram(canvas: HTMLCanvasElement, scene: Scene): Drawn {
  const { pen, width, height } = preparePen(canvas)
  const { model, palette } = scene
  const { laneWidth, headHeight, labelX } = scene.layout
  const laneX = new Map(model.columns.map((a, position) => [a, gutter + (position + 0.5) * laneWidth - scene.left]))
  pen.fillStyle = palette.of('bg')
  pen.fillRect(0, 0, width, height)
  pen.textBaseline = 'middle'
  pen.save()
  pen.translate(0, headHeight - model.top)
  const sight = { top: model.top, bottom: model.top + height - headHeight, width }
  const firstRow = Math.max(0, model.rowAt(sight.top) - 1)
  const lastRow = Math.min(model.rows.length - 1, model.rowAt(sight.bottom) + 1)
  const shade = shading(scene)
  bands(pen, scene, sight, firstRow, lastRow)
  const inSight = { firstRow, lastRow, laneX, shade, width, height }
  drawLabels(pen, scene, inSight)
  // Lanes that are scrolled out of sight must not reach under the text.
  pen.beginPath()
  pen.rect(gutter - 6, sight.top, labelX - gutter + 2, height)
  pen.clip()
  for (const [a, x] of laneX) {
    drawRoleBars(pen, scene, a, x, sight)
    drawLifeline(pen, scene, a, x, sight)
  }
  const arrows = model.arrows(firstRow, lastRow)
  const drawn = drawArrows(pen, scene, arrows, laneX, shade)
  for (const [a, x] of laneX) drawRoleChanges(pen, scene, a, x, sight)
  drawEvents(pen, scene, inSight)
  pen.restore()
  drawHead(pen, scene, laneX, width)
  return { arrows: drawn, arrowsInSight: arrows.length }
}

type Shade = (record: number) => 'self' | 'past' | 'future' | 'apart' | 'none'

/** Returns a function that gives a record's causal relation to the selected one. */
function shading({ model: { run, selected }, showsCausality }: Scene): Shade {
  if (selected < 0 || !showsCausality) return () => 'none'
  const cone = coneOf(run, selected)
  return (record) => {
    if (record === selected) return 'self'
    const { past = -1, future = 0 } = cone[run.actorOf[record] as number] ?? {}
    const position = (run.indexOf[record] as number) - 1
    return position <= past ? 'past' : position >= future ? 'future' : 'apart'
  }
}

const bandColours: Readonly<Record<string, string>> = { violation: 'band', crashed: 'band', fault: 'fault-band' }

/** Highlights the rows of incidents, the selection and the first difference between two runs. */
function bands(
  pen: CanvasRenderingContext2D,
  { model, palette, divergence, hovered }: Scene,
  sight: Sight,
  firstRow: number,
  lastRow: number,
): void {
  for (const i of model.rows.subarray(firstRow, lastRow + 1)) {
    const colour = bandColours[model.run.records[i]?.kind ?? ''] ?? (i === model.selected || i === hovered ? 'hover' : undefined)
    if (!colour) continue
    const y = model.yOf(i)
    pen.fillStyle = palette.of(colour)
    pen.fillRect(0, y - Math.max(3, Math.min(12, model.zoom / 2)), sight.width, Math.max(6, Math.min(24, model.zoom)))
  }
  if (divergence < 0) return
  const y = model.yOf(divergence)
  pen.strokeStyle = palette.of('mark')
  pen.lineWidth = 2
  line(pen, 0, y - 1, sight.width, y - 1)
}

const faded = 0.16

function drawArrows(
  pen: CanvasRenderingContext2D,
  { model, palette, hovered }: Scene,
  arrows: readonly number[],
  laneX: ReadonlyMap<number, number>,
  shade: Shade,
): number {
  const { run } = model
  const step = Math.max(1, Math.ceil(arrows.length / arrowsMax))
  let drawn = 0
  for (let n = 0; n < arrows.length; n += step) {
    const to = arrows[n] as number
    const from = run.partner[to] as number
    const x1 = laneX.get(run.actorOf[from] as number)
    const x2 = laneX.get(run.actorOf[to] as number)
    if (x1 === undefined || x2 === undefined) continue
    drawn++
    const related = shade(from) !== 'apart' && shade(to) !== 'apart' && sameSide(shade(from), shade(to))
    const strong = [from, to].some((end) => end === model.selected || end === hovered)
    pen.globalAlpha = strong ? 1 : related ? (step > 1 ? 0.35 : 0.9) : faded
    pen.strokeStyle = palette.of(run.records[from]?.type ?? 'cast')
    pen.lineWidth = strong ? 2.2 : 1.3
    const y1 = model.yOf(from)
    const y2 = model.yOf(to)
    line(pen, x1, y1, x2, y2)
    if (model.zoom > 5 || strong) arrowHead(pen, x1, y1, x2, y2)
  }
  pen.globalAlpha = 1
  return drawn
}

function sameSide(a: string, b: string): boolean {
  return a === b || a === 'self' || b === 'self'
}

function arrowHead(pen: CanvasRenderingContext2D, x1: number, y1: number, x2: number, y2: number): void {
  const angle = Math.atan2(y2 - y1, x2 - x1)
  const x = x2 - 4 * Math.cos(angle)
  const y = y2 - 4 * Math.sin(angle)
  pen.fillStyle = pen.strokeStyle
  pen.beginPath()
  pen.moveTo(x, y)
  pen.lineTo(x - 7 * Math.cos(angle - 0.38), y - 7 * Math.sin(angle - 0.38))
  pen.lineTo(x - 7 * Math.cos(angle + 0.38), y - 7 * Math.sin(angle + 0.38))
  pen.closePath()
  pen.fill()
}

interface EventsInSight {
  readonly firstRow: number
  readonly lastRow: number
  readonly laneX: ReadonlyMap<number, number>
  readonly shade: Shade
  readonly width: number
  readonly height: number
}

function drawEvents(pen: CanvasRenderingContext2D, scene: Scene, { firstRow, lastRow, laneX, shade, height }: EventsInSight): void {
  const { model } = scene
  const { run } = model
  // Draw dashes when dots would overlap.
  const small = (lastRow - firstRow) * 4 > height
  let lastDot = ''
  for (let row = firstRow; row <= lastRow; row++) {
    const i = model.rows[row] as number
    const x = laneX.get(run.actorOf[i] as number)
    const y = model.yOf(i)
    const record = run.records[i] as TraceRecord
    const side = shade(i)
    // Rows within one pixel share a mark.
    const dot = `${Math.round(y)}/${x}`
    const message = record.kind === 'sent' || record.kind === 'received'
    if (message && dot === lastDot && i !== model.selected) continue
    lastDot = dot
    pen.globalAlpha = side === 'apart' ? faded * 2 : 1
    if (x !== undefined && !model.folds.has(i)) mark(pen, scene, record, { i, x, y, small, side })
  }
  pen.globalAlpha = 1
}

const labelHeight = 13

/** Draws the time and the label of each row that has room for them, and a dotted line from the event to its label. */
function drawLabels(pen: CanvasRenderingContext2D, scene: Scene, { firstRow, lastRow, laneX, shade, width }: EventsInSight): void {
  const { model, palette, layout } = scene
  const selectedY = (model.rowOf[model.selected] ?? -1) < 0 ? Number.NEGATIVE_INFINITY : model.yOf(model.selected)
  let labelled = Number.NEGATIVE_INFINITY
  for (const i of model.rows.subarray(firstRow, lastRow + 1)) {
    const y = model.yOf(i)
    if (i !== model.selected && Math.min(y - labelled, Math.abs(y - selectedY)) < labelHeight) continue
    labelled = y
    const record = model.run.records[i] as TraceRecord
    pen.globalAlpha = shade(i) === 'apart' ? 0.55 : 1
    pen.font = font(11)
    pen.fillStyle = palette.of('soft')
    pen.fillText(timeText(record.at), 8, y)
    drawLabel(pen, scene, record, { i, y, width })
    const x = laneX.get(model.run.actorOf[i] as number)
    if (x === undefined || x > layout.labelX || model.folds.has(i)) continue
    pen.strokeStyle = palette.of('alive')
    pen.lineWidth = 1
    pen.setLineDash([1, 3])
    line(pen, Math.max(gutter, x), y, layout.labelX - 5, y)
    pen.setLineDash([])
  }
  pen.globalAlpha = 1
}

function timeText(at: number): string {
  return `${at < 100_000 ? at.toFixed(3) : at.toFixed(1)}`
}

/** Whether the lane of a message's other end is left of the event's. */
function isPeerLeft({ actors, records, actorOf }: Run, i: number): boolean {
  return actors.findIndex(({ name }) => name === records[i]?.peer) < (actorOf[i] as number)
}

function mark(
  pen: CanvasRenderingContext2D,
  { model, palette, hovered, layout }: Scene,
  record: TraceRecord,
  { i, x, y, small, side }: { i: number; x: number; y: number; small: boolean; side: string },
): void {
  const { kind } = record
  if (i === model.selected || i === hovered) {
    pen.strokeStyle = palette.of(i === model.selected ? 'ink' : 'soft')
    pen.lineWidth = 2
    pen.beginPath()
    pen.arc(x, y, 7, 0, 2 * Math.PI)
    pen.stroke()
  }
  if (kind === 'sent' || kind === 'received') {
    pen.fillStyle = side === 'past' || side === 'future' ? palette.of(side) : palette.of(topicOf(record))
    if (small) return pen.fillRect(x - 2, y - 0.5, 4, 1)
    pen.beginPath()
    pen.arc(x, y, kind === 'sent' ? 2.6 : 3.4, 0, 2 * Math.PI)
    pen.fill()
    const reach = Math.min(36, layout.laneWidth * 0.7)
    if (kind === 'sent' && (model.run.partner[i] as number) < 0) unfinishedArrow(pen, x, y, isPeerLeft(model.run, i) ? -reach : reach)
    return
  }
  const colour = colourOfLife(palette, kind)
  if (kind === 'crashed' || kind === 'violation') return cross(pen, x, y, 6, colour)
  pen.fillStyle = colour
  pen.beginPath()
  pen.rect(x - 4, y - 4, 8, 8)
  if (kind === 'started') {
    pen.strokeStyle = colour
    pen.lineWidth = 1.6
    pen.stroke()
  } else pen.fill()
}

/** A message that was lost or is still in flight. */
function unfinishedArrow(pen: CanvasRenderingContext2D, x: number, y: number, reach: number): void {
  pen.strokeStyle = pen.fillStyle
  pen.lineWidth = 1.3
  pen.setLineDash([3, 3])
  line(pen, x, y, x + reach * 0.8, y + 5)
  pen.setLineDash([])
  arrowHead(pen, x, y, x + reach, y + 6)
}

function cross(pen: CanvasRenderingContext2D, x: number, y: number, size: number, colour: string): void {
  pen.strokeStyle = colour
  pen.lineWidth = size > 4 ? 2.6 : 1.4
  line(pen, x - size, y - size, x + size, y + size)
  line(pen, x - size, y + size, x + size, y - size)
}
