/**
 * Draws an event's label: the most informative fields of its message, and the changes to its actor's state. The details panel has the rest.
 */
import { isMessage, summaryOf, type TraceRecord, userRole } from '../event.js'
import { changesIn } from '../states.js'
import { briefValue, withRest } from '../telling-fields.js'
import { foldText, type Part, rowText } from './row-text.js'
import { ellipsize, font, type LabelScene, type Scene } from './scene.js'

interface Detail {
  readonly fields: number
  readonly valueChars: number
  /** Whether to show the values before a change. */
  readonly hasBefore: boolean
}

const fullDetail: Detail = { fields: 3, valueChars: 48, hasBefore: true }
/** The levels of detail, most detailed first. A label uses the first level that fits. */
const details: readonly Detail[] = [
  fullDetail,
  { fields: 3, valueChars: 48, hasBefore: false },
  ...[3, 2, 1].map((fields) => ({ fields, valueChars: 20, hasBefore: false })),
]
/**
 * The least width at which a label names the sender and the receiver. Below it, only the arrow shows them. A cluster's trace needs more
 * room than a trace of the user's own actors, because its names are longer.
 */
const routeWidthMin = { own: 400, cluster: 560 }
const gap = 6

function changeText({ model }: LabelScene, record: TraceRecord, i: number, { fields, valueChars, hasBefore }: Detail): string {
  const state = model.run.states.byEvent.get(i)
  const isFirstStart = record.kind === 'started' && record.incarnation <= 1 && record.detail === userRole
  const changes = state && !isFirstStart ? changesIn(state) : []
  const texts = changes.slice(0, fields).map(({ path, before, after }) => {
    const values = hasBefore && before !== undefined ? [before, after] : [after]
    return `${path && `${path}: `}${values.map((value) => briefValue(value, valueChars)).join(' → ')}`
  })
  return withRest(texts, changes.length)
}

function messageParts({ model, palette }: LabelScene, record: TraceRecord, i: number, content: string, hasRoute: boolean): Part[] {
  const { kind, actor, peer, type = 'cast', method = type } = record
  const name = type === 'result' ? `${method} ↩` : type === 'failure' ? `${method} failed` : method
  const soft = palette.of('soft')
  const ink = palette.of('ink')
  if (kind === 'received') return [hasRoute ? `${actor} gets ${name}` : name, content].map((text) => ({ text, colour: soft }))
  const isUndelivered = (model.run.partner[i] as number) < 0
  return [
    { text: hasRoute ? `${actor} → ${peer}` : '', colour: ink },
    { text: name, colour: palette.of(type), weight: 600 },
    { text: content, colour: ink },
    { text: isUndelivered && !hasRoute ? `to ${peer}` : '', colour: soft },
  ]
}

function partsOf(scene: LabelScene, record: TraceRecord, i: number, detail: Detail, hasRoute: boolean): Part[] {
  const { model, palette } = scene
  const change = { text: changeText(scene, record, i, detail), colour: palette.of('ink'), background: palette.of('change') }
  // What a crash erased matters more than its reason, which is in the panel.
  if (change.text && record.kind === 'crashed') return [{ text: `${record.actor} crashed`, colour: palette.of('bad'), weight: 600 }, change]
  if (!model.hasValues || !isMessage(record)) return [...rowText(scene, record, hasRoute), change]
  const content = record.value ? model.tellingFields.format(record, detail.fields, detail.valueChars) : summaryOf(record)
  // The label of the send already shows a received message's content, so the content is left out here if there is a change to show.
  return [...messageParts(scene, record, i, change.text && record.kind === 'received' ? '' : content, hasRoute), change]
}

/** An event's label as it reads where there is room for all of it. */
export function labelText(scene: LabelScene, record: TraceRecord, i: number): string {
  return partsOf(scene, record, i, fullDetail, true)
    .flatMap(({ text }) => text.trim() || [])
    .join(' ')
}

function fittingParts(pen: CanvasRenderingContext2D, scene: Scene, record: TraceRecord, i: number, room: number): Part[] {
  const folded = scene.model.folds.get(i)
  if (folded) return [foldText(scene, record, folded)]
  const sizeOf = ({ text, weight }: Part): number => {
    pen.font = font(12, weight)
    return pen.measureText(text.slice(0, 300)).width + gap
  }
  const hasRoute = room >= routeWidthMin[scene.model.hasValues ? 'own' : 'cluster']
  let parts: Part[] = []
  for (const detail of details) {
    parts = partsOf(scene, record, i, detail, hasRoute).filter(({ text }) => text !== '')
    if (parts.reduce((sum, part) => sum + sizeOf(part), 0) <= room) break
  }
  return parts
}

export function drawLabel(
  pen: CanvasRenderingContext2D,
  scene: Scene,
  record: TraceRecord,
  { i, y, width }: { i: number; y: number; width: number },
): void {
  const { palette, matches } = scene
  let x = scene.layout.labelX
  for (const { text, colour, weight, background } of fittingParts(pen, scene, record, i, width - x)) {
    if (width - x < 14) break
    pen.font = font(12, weight)
    const fitted = ellipsize(pen, text, width - x - 2)
    const size = pen.measureText(fitted).width + gap
    pen.fillStyle = matches.has(i) ? palette.of('match') : (background ?? 'transparent')
    pen.fillRect(x - gap / 2, y - 7.5, size, 16)
    pen.fillStyle = colour
    pen.fillText(fitted, x, y + 0.5)
    x += size
  }
}
