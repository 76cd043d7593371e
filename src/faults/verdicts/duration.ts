/** Durations in plans: a number of milliseconds, or a Go duration such as `250ms`, `1.5s` or `1h30m`. */
import { parseDuration as parseGoDuration } from '../../kubernetes/api/meta/duration.js'

/** Returns milliseconds, or undefined if the value is not a duration. */
export function parseDuration(value: unknown): number | undefined {
  if (typeof value === 'number') return Number.isFinite(value) ? value : undefined
  return typeof value === 'string' ? parseGoDuration(value) : undefined
}

/** Formats a duration as `250 ms`, `1.5 s` or `2 min`. */
export function formatDuration(ms: number): string {
  if (Math.abs(ms) < 1_000) return `${round(ms)} ms`
  if (Math.abs(ms) < 120_000) return `${round(ms / 1_000)} s`
  return `${round(ms / 60_000)} min`
}

function round(value: number): number {
  return Math.round(value * 100) / 100
}
