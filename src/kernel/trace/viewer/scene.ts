/** What the drawing modules share: the scene, its colours and a few canvas helpers. */
import { contextOf } from './dom.js'
import type { Layout } from './layout.js'
import type { Model } from './model.js'

export interface Palette {
  of(name: string): string
}

/** The style sheet's colours, resolved for the current colour scheme through a hidden element. */
export function readPalette(swatch: HTMLElement): Palette {
  const known = new Map<string, string>()
  const resolve = (name: string): string => {
    swatch.style.setProperty('color', `var(--trace-${name})`)
    const colour = window.getComputedStyle(swatch).getPropertyValue('color')
    known.set(name, colour)
    return colour
  }
  return { of: (name) => known.get(name) ?? resolve(name) }
}

/** What a label's text and colours depend on. */
export type LabelScene = Pick<Scene, 'model' | 'palette'>

export interface Scene {
  readonly model: Model
  readonly palette: Palette
  readonly layout: Layout
  /** Horizontal scroll offset in pixels. */
  readonly left: number
  readonly hovered: number
  readonly matches: ReadonlySet<number>
  /** Whether events concurrent with the selected one are faded. */
  readonly showsCausality: boolean
  /** The first record that differs from the compared run, or -1. */
  readonly divergence: number
}

export const font = (size: number, weight = 400): string => `${weight} ${size}px Inter, system-ui, "DejaVu Sans", sans-serif`

/** Shortens a text to one line of at most `width` pixels in the pen's font. */
export function ellipsize(pen: CanvasRenderingContext2D, text: string, width: number): string {
  let fitted = text.slice(0, 300)
  for (let size = pen.measureText(fitted).width; size > width && fitted.length > 1; size = pen.measureText(fitted).width)
    fitted = `${fitted.slice(0, Math.max(0, Math.floor((fitted.length * width) / size) - 1))}…`
  return fitted
}

/** Sizes a canvas's buffer to its CSS size, and returns a context that draws in CSS pixels. */
export function preparePen(canvas: HTMLCanvasElement): { pen: CanvasRenderingContext2D; width: number; height: number } {
  const { width, height } = canvas.getBoundingClientRect()
  const ratio = window.devicePixelRatio
  const w = Math.round(width * ratio)
  const h = Math.round(height * ratio)
  if (canvas.width !== w || canvas.height !== h) {
    canvas.width = w
    canvas.height = h
  }
  const pen = contextOf(canvas)
  pen.setTransform(ratio, 0, 0, ratio, 0, 0)
  return { pen, width, height }
}

export function line(pen: CanvasRenderingContext2D, x1: number, y1: number, x2: number, y2: number): void {
  pen.beginPath()
  pen.moveTo(x1, y1)
  pen.lineTo(x2, y2)
  pen.stroke()
}

export function colourOfLife(palette: Palette, kind: string): string {
  switch (kind) {
    case 'crashed':
    case 'violation':
      return palette.of('bad')
    case 'fault':
      return palette.of('fault')
    case 'started':
    case 'ready':
      return palette.of('good')
    default:
      return palette.of('note')
  }
}
