/** Draws the lanes: actor names, lifelines and Raft roles. */
import type { RoleChange } from '../raft-roles.js'
import { gutter, slant } from './layout.js'
import { type Model, roleAt } from './model.js'
import { ellipsize, font, line, type Scene } from './scene.js'

/** The visible part of the diagram, in pixels from its top. */
export interface Sight {
  readonly top: number
  readonly bottom: number
  readonly width: number
}

/** Each role of a Raft member as a coloured bar along its lifeline. */
export function drawRoleBars(pen: CanvasRenderingContext2D, { model, palette }: Scene, a: number, x: number, { top, bottom }: Sight): void {
  const changes = model.roles[a] ?? []
  for (const [n, { record, role }] of changes.entries()) {
    const next = changes[n + 1]
    const from = Math.max(top, model.yOf(record))
    const to = Math.min(bottom, next ? model.yOf(next.record) : model.height())
    if (role === 'unknown' || to <= from) continue
    pen.fillStyle = palette.of(role)
    pen.fillRect(x - 6, from, 12, to - from)
  }
}

/** Names the role just above each change, unless the next change follows at once. */
export function drawRoleChanges(pen: CanvasRenderingContext2D, scene: Scene, a: number, x: number, { top, bottom }: Sight): void {
  const { model } = scene
  const changes = model.roles[a] ?? []
  for (const [n, change] of changes.entries()) {
    const y = model.yOf(change.record)
    // A hidden record already lies between two rows.
    const lift = model.rowOf[change.record] === -1 ? 0 : 10
    const next = changes[n + 1]
    if (y > top && y < bottom && (!next || next.role === 'unknown' || model.yOf(next.record) - y >= 16))
      drawRoleBadge(pen, scene, change, x, y - lift)
  }
}

function drawRoleBadge(pen: CanvasRenderingContext2D, { palette, layout }: Scene, { role, term }: RoleChange, x: number, y: number): void {
  if (role === 'unknown') return
  const text = layout.isSlanted ? `${role.charAt(0).toUpperCase()}${term}` : `${role} t${term}`
  pen.font = font(10, role === 'leader' ? 600 : 400)
  const width = pen.measureText(text).width + 10
  pen.fillStyle = palette.of(role)
  pen.beginPath()
  pen.roundRect(x - width / 2, y - 7, width, 14, 7)
  pen.fill()
  pen.fillStyle = palette.of('ink')
  pen.fillText(text, x - width / 2 + 5, y + 0.5)
}

/** The band of actor names, with each Raft member's role at the top edge of the view. */
export function drawHead(pen: CanvasRenderingContext2D, scene: Scene, laneX: ReadonlyMap<number, number>, width: number): void {
  const { model, palette } = scene
  const { headHeight, laneWidth, labelX, isSlanted } = scene.layout
  pen.fillStyle = palette.of('panel')
  pen.fillRect(0, 0, width, headHeight)
  pen.strokeStyle = palette.of('faint')
  pen.lineWidth = 1
  line(pen, 0, headHeight - 0.5, width, headHeight - 0.5)
  for (const [a, x] of laneX) {
    if (x < gutter || x > labelX) continue
    const name = model.run.actors[a]?.name ?? ''
    const role = roleAt(model, a, model.rows[model.rowAt(model.top)] ?? 0)
    pen.save()
    pen.font = font(12, isSlanted ? 400 : 600)
    pen.fillStyle = palette.of(a === model.run.actorOf[model.selected] ? 'accent' : 'ink')
    if (isSlanted) {
      pen.translate(x, headHeight - (role ? 28 : 10))
      pen.rotate(-slant)
      pen.fillText(ellipsize(pen, name, headHeight * 1.4), 0, 0)
    } else if (model.hasValues && a === model.columns.at(-1)) {
      pen.fillText(name, x - Math.min(laneWidth - 6, pen.measureText(name).width) / 2, 17)
    } else {
      pen.textAlign = 'center'
      const lines =
        !role && !model.hasValues && pen.measureText(name).width > laneWidth - 6 ? name.replace(/-| /, '$&\n').split('\n') : [name]
      for (const [n, text] of lines.entries()) pen.fillText(ellipsize(pen, text, laneWidth - 6), x, 17 + 16 * n)
    }
    pen.restore()
    if (role) drawRoleBadge(pen, scene, role, x, headHeight - 13)
  }
  pen.font = font(12)
  pen.fillStyle = palette.of('soft')
  pen.fillText('Time, ms', 8, 17)
  const hidden = [...laneX.values()].filter((x) => x < gutter || x > labelX).length
  const hint = `Drag sideways for ${hidden} more`
  if (hidden > 0) pen.fillText(hint, width - pen.measureText(hint).width - 8, headHeight - 12)
}

/** Solid while an incarnation lives, dotted while none does. */
export function drawLifeline(pen: CanvasRenderingContext2D, { model, palette }: Scene, a: number, x: number, { top, bottom }: Sight): void {
  const { records, actors } = model.run
  const events = actors[a]?.events ?? []
  let from = Number.NEGATIVE_INFINITY
  // An actor that appears before its start record was already running when the recording began.
  let alive = records[events[0] ?? 0]?.kind !== 'started'
  const stretch = (to: number): void => {
    const y1 = Math.max(top - 5, from)
    const y2 = Math.min(bottom + 5, to)
    if (y2 <= y1) return
    pen.setLineDash(alive ? [] : [2, 6])
    pen.strokeStyle = palette.of(alive ? 'alive' : 'faint')
    pen.lineWidth = 1
    line(pen, x, y1, x, y2)
  }
  for (const i of lifeOf(model, a)) {
    const y = model.yOf(i)
    stretch(y)
    from = y
    alive = records[i]?.kind === 'started'
  }
  stretch(Number.POSITIVE_INFINITY)
  pen.setLineDash([])
}

const lives = new WeakMap<object, readonly number[]>()

/** Starts and ends of an actor, found once. */
function lifeOf(model: Model, a: number): readonly number[] {
  const actor = model.run.actors[a]
  if (!actor) return []
  const found = lives.get(actor) ?? actor.events.filter((i) => ['started', 'crashed', 'stopped'].includes(model.run.records[i]?.kind ?? ''))
  lives.set(actor, found)
  return found
}
