import { gutter, type Layout, layoutOf, rowHeight } from './layout.js'
import type { Model } from './model.js'

const pixelsPerMsMax = 100_000

export class Viewport {
  /** Horizontal scroll offset in pixels. */
  left = 0
  /** The height at the last scroll. */
  #heightBefore = 0
  readonly #canvas: HTMLCanvasElement
  readonly #model: () => Model
  readonly #changed: () => void

  constructor(canvas: HTMLCanvasElement, model: () => Model, changed: () => void) {
    this.#canvas = canvas
    this.#model = model
    this.#changed = changed
  }

  get width(): number {
    return this.#canvas.getBoundingClientRect().width
  }

  /** The height below the lane names. */
  get height(): number {
    return this.#canvas.getBoundingClientRect().height - this.layout.headHeight
  }

  get layout(): Layout {
    const { columns, hasValues, run } = this.#model()
    const names = columns.map((a) => run.actors[a]?.name ?? '')
    return layoutOf(names, this.width, !hasValues)
  }

  scrollTo(top: number): void {
    const model = this.#model()
    model.top = Math.max(0, Math.min(top, model.height() - this.height))
    this.#heightBefore = this.height
    this.slideBy(0)
  }

  /** Call it when the canvas has changed its size. The selected event stays in view if it was. */
  resized(): void {
    const model = this.#model()
    const y = model.selected < 0 ? -1 : model.yOf(model.selected) - model.top
    const isCovered = y >= 0 && y <= this.#heightBefore && y > this.height - rowHeight
    this.scrollBy(isCovered ? this.#heightBefore - this.height : 0)
  }

  scrollBy(pixels: number): void {
    this.scrollTo(this.#model().top + pixels)
  }

  /** `share` is from 0 to 1 of the whole run. */
  scrollToShare(share: number): void {
    this.scrollTo(share * this.#model().height() - this.height / 2)
  }

  slideBy(pixels: number): void {
    const whole = this.#model().columns.length * this.layout.laneWidth + gutter
    this.left = Math.max(0, Math.min(this.left + pixels, whole - this.layout.labelX))
    this.#changed()
  }

  /** Scrolls so that a record is `share` of the way down. */
  scrollToRecord(record: number, share = 0.5): void {
    // Half a row more, so that the top edge falls between two rows.
    this.scrollTo(this.#model().yOf(record) - (Math.floor((this.height * share) / rowHeight) + 0.5) * rowHeight)
  }

  /** Centres a record unless it is in view already. */
  reveal(record: number): void {
    const model = this.#model()
    const y = model.yOf(record) - model.top
    if (y < 30 || y > this.height - 30) this.scrollToRecord(record)
    const x = this.#xOf(record)
    const { labelX } = this.layout
    if (x < gutter + 10 || x > labelX - 10) this.slideBy(x - (gutter + labelX) / 2)
  }

  /** Zooms around the point `at` pixels below the lane names. */
  zoomBy(factor: number, at = this.height / 2): void {
    const model = this.#model()
    if (model.rows.length === 0) return
    const share = (model.top + at) / model.height()
    model.zoom = Math.min(model.axis === 'order' ? 60 : pixelsPerMsMax, Math.max(this.fitZoom(), model.zoom * factor))
    this.scrollTo(share * model.height() - at)
  }

  fitZoom(): number {
    const { axis, rows, run } = this.#model()
    const room = Math.max(1, this.height - 34)
    if (axis === 'order') return Math.min(rowHeight, room / rows.length)
    return Math.min(pixelsPerMsMax, room / Math.max(0.001, (run.records[rows.at(-1) ?? 0]?.at ?? 0) - (run.records[0]?.at ?? 0)))
  }

  fit(): void {
    this.#model().zoom = this.fitZoom()
    this.scrollTo(0)
  }

  /** The record to keep in view when the layout changes. */
  anchor(): number {
    const model = this.#model()
    return model.selected >= 0 ? model.selected : (model.rows[model.rowAt(model.top + this.height / 2)] ?? model.rows.at(-1) ?? 0)
  }

  toggleAxis(): void {
    const model = this.#model()
    const anchor = this.anchor()
    model.axis = model.axis === 'order' ? 'time' : 'order'
    const span = Math.max(0.001, model.run.records.at(-1)?.at ?? 1)
    model.zoom = model.axis === 'order' ? rowHeight : Math.max(this.fitZoom(), (rowHeight * model.rows.length) / span / 4)
    this.scrollToRecord(anchor)
  }

  /** The record at a point of the canvas, or -1. */
  recordAt(x: number, y: number): number {
    const model = this.#model()
    const { headHeight, labelX } = this.layout
    if (y < headHeight) return -1
    const inside = y - headHeight + model.top
    if (model.axis === 'order' && model.zoom >= 12) return model.rows[model.rowAt(inside)] ?? -1
    const reach = 14
    let best = -1
    let bestDistance = reach
    for (const record of model.rows.subarray(model.rowAt(inside - reach), model.rowAt(inside + reach) + 1)) {
      const distance = Math.hypot(x < labelX ? this.#xOf(record) - x : 0, model.yOf(record) - inside)
      if (distance < bestDistance) [best, bestDistance] = [record, distance]
    }
    return best
  }

  #xOf(record: number): number {
    const { columns, run } = this.#model()
    return gutter + (columns.indexOf(run.actorOf[record] ?? -1) + 0.5) * this.layout.laneWidth - this.left
  }
}
