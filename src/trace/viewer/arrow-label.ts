/** The labels of a sequence diagram: a message's value at each end of its arrow, and what an event changed in its actor's state. */
import { isMessage, summaryOf, type TraceRecord, userRole } from '../event.js'
import type { Run } from '../run.js'
import { changesIn } from '../states.js'
import { formatChange, inlineValue } from '../value.js'
import { gutter } from './layout.js'
import { rowText, summarize } from './row-text.js'
import { ellipsize, font, type Scene } from './scene.js'

interface Part {
  readonly text: string
  readonly colour: string
  readonly weight?: number | undefined
  readonly background?: string
}

/** Whether the lane of a message's other end is left of the event's. */
export function isPeerLeft({ actors, records, actorOf }: Run, i: number): boolean {
  return actors.findIndex(({ name }) => name === records[i]?.peer) < (actorOf[i] as number)
}

function wordsOf({ model }: Scene, record: TraceRecord): readonly [name: string, content: string] {
  const { type = 'cast', method = type, value, objects = [] } = record
  if (model.hasValues) {
    const name = type === 'result' ? `${method} ↩` : type === 'failure' ? `${method} failed` : method
    return [name, value ? inlineValue(value) : summaryOf(record)]
  }
  const [name, rest] = summarize(record)
  return type === 'result' ? ['↩', `${rest} ${objects[0] ?? ''}`] : [name === 'item' ? 'watch' : name, rest]
}

function messageParts(scene: Scene, record: TraceRecord, i: number): Part[] {
  const { model, palette } = scene
  const { kind, type = 'cast', peer } = record
  const isSend = kind === 'sent'
  const [name, content] = wordsOf(scene, record)
  const isUndelivered = isSend && (model.run.partner[i] as number) < 0
  return [
    { text: name, colour: palette.of(isSend ? type : 'soft'), weight: isSend ? 600 : 400 },
    { text: content, colour: palette.of(isSend ? 'ink' : 'soft') },
    { text: isUndelivered ? `to ${peer}` : '', colour: palette.of('soft') },
  ]
}

/** A short label leaves out the values before a change. */
function partsOf(scene: Scene, record: TraceRecord, i: number, isShort: boolean): Part[] {
  const { model, palette } = scene
  const state = model.run.states.byEvent.get(i)
  const changed = (state ? changesIn(state) : []).map((one) => formatChange(isShort ? { ...one, before: undefined } : one)).join(', ')
  const isFirstStart = record.kind === 'started' && record.incarnation <= 1 && record.detail === userRole
  const own =
    isMessage(record) && !model.folds.has(i)
      ? messageParts(scene, record, i)
      : rowText(scene, record, i).map(([text, colour, weight]): Part => ({ text, colour, weight }))
  const change = { text: isFirstStart ? '' : changed, colour: palette.of('ink'), background: palette.of('change') }
  // What a crash erased matters more than its reason, which is in the panel.
  if (changed && record.kind === 'crashed') return [{ text: 'crashed', colour: palette.of('bad'), weight: 600 }, change]
  // A received value is also at the arrow's other end, so it makes room for the change.
  return [...(changed && record.kind === 'received' ? own.slice(0, 1) : own), change].filter(({ text }) => text !== '')
}

const gap = 6

/** Without a column for it, draws the label on the side of the event that its arrow leaves free, or on the side with more room if it does not fit there. */
export function drawArrowLabel(
  pen: CanvasRenderingContext2D,
  scene: Scene,
  record: TraceRecord,
  { i, x, y, width }: { i: number; x: number; y: number; width: number },
): void {
  const { palette, matches, model } = scene
  const { labelX } = scene.layout
  const sizeOf = ({ text, weight }: Part): number => {
    pen.font = font(12, weight)
    return pen.measureText(text.slice(0, 300)).width + gap
  }
  const total = (all: readonly Part[]): number => all.reduce((sum, part) => sum + sizeOf(part), 0)
  const right = labelX ?? x + 12
  const [leftRoom, rightRoom] = [labelX === undefined ? x - 10 - gutter : 0, width - right]
  const whole = partsOf(scene, record, i, false)
  const parts = total(whole) <= Math.max(leftRoom, rightRoom) ? whole : partsOf(scene, record, i, true)
  const size = total(parts)
  const isPreferredLeft = isMessage(record) && isPeerLeft(model.run, i) === (record.kind === 'sent')
  const isLeft = size <= (isPreferredLeft ? leftRoom : rightRoom) ? isPreferredLeft : leftRoom > rightRoom
  let at = isLeft ? Math.max(gutter, x - 10 - size + gap) : right
  const end = isLeft ? x - 8 : width
  // A send's label lies above its arrow.
  const middle = record.kind === 'sent' && labelX === undefined ? y - 3 : y + 0.5
  for (const { text, colour, weight, background } of parts) {
    if (end - at < 14) break
    pen.font = font(12, weight)
    const fitted = ellipsize(pen, text, end - at)
    const drawn = pen.measureText(fitted).width
    pen.fillStyle = matches.has(i) ? palette.of('match') : (background ?? 'transparent')
    pen.fillRect(at - 3, middle - 8, drawn + gap, 16)
    if (isMessage(record) && !background && !matches.has(i)) outline(pen, fitted, at, middle, palette.of('bg'))
    pen.fillStyle = colour
    pen.fillText(fitted, at, middle)
    at += drawn + gap
  }
}

/** Keeps text legible where arrows cross it. */
function outline(pen: CanvasRenderingContext2D, text: string, x: number, y: number, colour: string): void {
  pen.strokeStyle = colour
  pen.lineWidth = 5
  pen.lineJoin = 'round'
  pen.strokeText(text, x, y)
}
