/** The shapes of the chart. Each function escapes the text that it is given. */
import { text } from '../../../faults/verdicts/report/parts.js'

/** The width of the plot, which starts at x = 0. */
export const plotWidth = 720
/** The estimated width of one character in the chart's font. */
export const letterWidth = 6.2

export const rounded = (value: number): number => Math.round(value * 10) / 10

/** Cuts a text to `length` characters by dropping its middle, because names of pods and nodes differ at their ends. */
export function shortened(value: string, length: number): string {
  const half = Math.max(1, Math.floor((length - 1) / 2))
  return value.length <= length ? value : `${value.slice(0, half)}…${value.slice(-half)}`
}

export const box = (className: string, from: number, to: number, y: number, height: number): string =>
  `<rect class="${className}" x="${rounded(from)}" y="${y}" width="${rounded(Math.max(1, to - from))}" height="${height}"/>`

export const label = (className: string, x: number, y: number, value: string): string =>
  `<text class="${className}" x="${rounded(x)}" y="${y}">${text(value)}</text>`

export const withTooltip = (tooltip: string, shapes: string): string => `<g><title>${text(shortened(tooltip, 300))}</title>${shapes}</g>`
