/** Optional report sections: commands that ran during the plan, extra checks, and memory over time. */
import { formatDuration } from '../verdicts/duration.js'
import type { Block } from '../verdicts/report/model.js'
import { percentile, table, text } from '../verdicts/report/parts.js'
import { type Band, curves, dotPlot } from './charts.js'

/** One run of a command, such as kubectl. */
export interface CommandRun {
  readonly what: string
  /** The start time, relative to the start of the run. */
  readonly atMs: number
  readonly ms: number
  readonly ok: boolean
  /** The error output. */
  readonly error: string
}

/** The result of a check over the whole run. */
export interface Check {
  readonly name: string
  /** Describes what the check covered. */
  readonly scope: string
  /** The problems found. Empty if the check passed. */
  readonly found: readonly string[]
}

export interface MemorySeries {
  readonly name: string
  readonly samples: readonly { readonly atMs: number; readonly bytes: number }[]
  /** The trend, ignoring the first quarter of the run. */
  readonly slopeBytesPerMinute: number
  readonly peakBytes: number
}

export interface ReportMore {
  readonly commands?: readonly CommandRun[]
  readonly checks?: readonly Check[]
  readonly memory?: readonly MemorySeries[]
}

export function moreBlocks({ checks = [], commands = [], memory = [] }: ReportMore, faults: readonly Band[], lengthMs: number): Block[] {
  return [
    { title: 'Checks', html: () => checksHtml(checks) },
    { title: 'kubectl', html: () => commandsHtml(commands, faults, lengthMs) },
    { title: 'Memory', html: () => memoryHtml(memory, lengthMs) },
  ]
}

function checksHtml(checks: readonly Check[]): string {
  if (checks.length === 0) return ''
  const rows = checks.map(
    ({ name, scope, found }) =>
      `<tr><td><i class="mark ${found.length === 0 ? 'good' : 'bad'}">${found.length === 0 ? '✓' : '✗'}</i>${text(name)}</td><td>${text(scope)}</td><td>${found.length === 0 ? 'passed' : found.slice(0, 5).map(text).join('<br>')}</td></tr>`,
  )
  return `<div class="scroll"><table><thead><tr><th>check</th><th>scope</th><th>result</th></tr></thead><tbody>${rows.join('')}</tbody></table></div>`
}

function commandsHtml(commands: readonly CommandRun[], bands: readonly Band[], lengthMs: number): string {
  if (commands.length === 0) return ''
  const rows = [...new Set(commands.map(({ what }) => what))].map((what) => {
    const own = commands.filter((command) => command.what === what)
    const times = own.filter(({ ok }) => ok).map(({ ms }) => ms)
    const error = [...new Set(own.filter(({ ok }) => !ok).map(({ error }) => error))]
    const at = (share: number) => (times.length > 0 ? formatDuration(Math.round(percentile(times, share))) : '–')
    return [what, String(own.length), String(own.length - times.length), at(0.5), at(0.95), at(1), error.slice(0, 2).join(' · ')]
  })
  const dots = commands.map(({ what, atMs, ms, ok, error }) => ({
    atMs,
    ms,
    kind: ok ? 'acknowledged' : 'unknown',
    title: `${what}: ${ok ? 'done' : error} in ${formatDuration(Math.round(ms))}`,
  }))
  return `${dotPlot(dots, bands, lengthMs, 'duration of each command')}
<p class="legend"><i class="acknowledged"></i>done <i class="unknown"></i>failed and retried</p>
${table(['command', 'runs', 'failed', 'median', 'p95', 'longest', 'errors'], rows)}`
}

/** The name of the one series that is not an actor's. */
export const wholeProcess = 'whole process'

function memoryHtml(memory: readonly MemorySeries[], lengthMs: number): string {
  if (memory.length === 0) return ''
  const whole = memory.find(({ name }) => name === wholeProcess)
  const actors = memory.filter((one) => one !== whole)
  const rows = [...actors]
    .sort((a, b) => b.slopeBytesPerMinute - a.slopeBytesPerMinute)
    .map(({ name, peakBytes, samples, slopeBytesPerMinute }) => [
      name,
      mib(peakBytes),
      mib(samples.at(-1)?.bytes ?? 0),
      `${slopeBytesPerMinute >= 0 ? '+' : '−'}${Math.round(Math.abs(slopeBytesPerMinute) / 1024)} KiB/min`,
    ])
  const wholeWords = whole
    ? `Whole process: peak ${mib(whole.peakBytes)}, trend ${whole.slopeBytesPerMinute >= 0 ? '+' : '−'}${mib(Math.abs(whole.slopeBytesPerMinute))} per minute after the first quarter of the run.`
    : ''
  return `<p>Heap and buffers of every actor. ${wholeWords}</p>${curves(actors, lengthMs)}
<details class="inline"><summary>${actors.length} actors</summary>${table(['actor', 'peak', 'final', 'baseline trend'], rows)}</details>`
}

const mib = (bytes: number): string => `${(bytes / 1024 / 1024).toFixed(1)} MiB`
