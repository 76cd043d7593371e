/** Draws the overview strip beside the diagram. */

import type { TraceRecord } from '../event.js'
import { isIncident } from '../focus.js'
import { topicOf } from '../topic.js'
import { contextOf } from './dom.js'
import type { Model } from './model.js'
import { colourOfLife, type Palette, preparePen, type Scene } from './scene.js'

/** The whole run in one strip: how much happens where, faults, matches, and what is in sight. */
export function drawMap(canvas: HTMLCanvasElement, scene: Scene): void {
  const { pen, width, height } = preparePen(canvas)
  if (width === 0) return
  const { model, palette, matches } = scene
  const { run } = model
  pen.fillStyle = palette.of('panel')
  pen.fillRect(0, 0, width, height)
  const total = Math.max(1, model.height())
  pen.drawImage(thumbnailOf(scene, width, height, total), 0, 0, width, height)
  const marks: (readonly [y: number, colour: string])[] = []
  for (const i of eventfulOf(model)) {
    if ((model.rowOf[i] ?? -1) >= 0) marks.push([(model.yOf(i) / total) * height, colourOfLife(palette, run.records[i]?.kind ?? '')])
  }
  pen.fillStyle = palette.of('mark')
  for (const i of matches) if ((model.rowOf[i] ?? -1) >= 0) pen.fillRect(0, (model.yOf(i) / total) * height - 1, 14, 2)
  for (const [y, colour] of marks) {
    pen.fillStyle = colour
    pen.fillRect(width - 16, y - 1, 16, 3)
  }
  const seen = height - scene.layout.headHeight
  const top = (model.top / total) * height
  const size = Math.max(6, (seen / total) * height)
  pen.strokeStyle = palette.of('accent')
  pen.lineWidth = 2
  pen.strokeRect(1, Math.min(height - 7, top) + 1, width - 2, Math.min(height - 2, size) - 2)
  if (model.selected >= 0) {
    pen.fillStyle = palette.of('ink')
    pen.fillRect(0, (model.yOf(model.selected) / total) * height - 1, width, 2)
  }
}

let thumbnail: { readonly of: string; readonly rows: Int32Array; readonly palette: Palette; readonly image: HTMLCanvasElement } | undefined

/** The run at a glance: a mark where an actor does something. Drawn once for each choice of rows. */
function thumbnailOf({ model, palette }: Scene, width: number, height: number, total: number): HTMLCanvasElement {
  const of = `${width}x${height} ${model.axis}`
  if (thumbnail?.of === of && thumbnail.rows === model.rows && thumbnail.palette === palette) return thumbnail.image
  const image = document.createElement('canvas')
  const ratio = window.devicePixelRatio
  image.width = Math.round(width * ratio)
  image.height = Math.round(height * ratio)
  const pen = contextOf(image)
  pen.setTransform(ratio, 0, 0, ratio, 0, 0)
  const { run, rows, columns } = model
  const cell = (width - 10) / Math.max(1, columns.length)
  const laneX = new Map(columns.map((a, position) => [a, 5 + position * cell]))
  pen.globalAlpha = rows.length > height * 4 ? 0.25 : 0.6
  for (const i of rows) {
    const x = laneX.get(run.actorOf[i] as number)
    if (x === undefined) continue
    pen.fillStyle = palette.of(topicOf(run.records[i] as TraceRecord))
    pen.fillRect(x, (model.yOf(i) / total) * height, Math.max(1, cell - 0.5), 1)
  }
  thumbnail = { of, rows, palette, image }
  return image
}

const eventful = new WeakMap<object, readonly number[]>()

/** Faults, crashes and violations of a run, found once. */
function eventfulOf({ run }: Model): readonly number[] {
  const known = eventful.get(run)
  if (known) return known
  const found = [...run.records.keys()].filter((i) => isIncident(run.records[i] as TraceRecord))
  eventful.set(run, found)
  return found
}
