/** The report's charts, as inline SVG. They share one time axis, so that a fault lines up with its effects. */

import { grouped } from '../../base/lists.js'
import type { ApplicationResult } from '../application-result.js'
import { probeSource } from '../application-result.js'
import { describeFault } from '../plan/describe-fault.js'
import type { ChaosResult } from '../result.js'
import { formatDuration } from '../verdicts/duration.js'
import { logAnchor, logTitle } from '../verdicts/report/diagnostics.js'
import { text } from '../verdicts/report/parts.js'
import type { WorkloadResult, Write } from '../workload.js'
import { describeHits } from './steps.js'

/** In the order of their rows. 'down' is an actor's outage. */
const bandKinds = ['fault', 'outage', 'restart', 'down', 'probe', 'log'] as const

/** An interval on the timeline. */
export interface Band {
  readonly kind: (typeof bandKinds)[number]
  readonly row: string
  readonly fromMs: number
  readonly toMs: number
  readonly title: string
  /** The id of the element that it links to. */
  readonly anchor?: string
}

const width = 960
const left = 170
const right = 12
const plotWidth = width - left - right

/** With more steps than this, the timeline has one row per fault type instead of one per step. */
const stepRowsMax = 24

/** Returns the timeline's bands, with a row for each step and for everything that went down or failed. */
export function bandsOf({ plan, events, recoveries, lengthMs, application }: ChaosResult): Band[] {
  const bands: Band[] = application ? applicationBands(application) : []
  const heals = new Map(events.flatMap((event) => (event.type === 'healed' ? [[event.id, event] as const] : [])))
  const byKind = plan.steps.length > stepRowsMax
  for (const event of events) {
    if (event.type === 'injected') {
      const healed = heals.get(event.id)
      const hits = healed ? `, ${application ? describeHits(event.fault.type, healed.hits) : `hits: ${healed.hits}`}` : ''
      bands.push({
        kind: 'fault',
        row: byKind ? event.fault.type : event.step,
        // A fault acts on its first target long before the last one has confirmed it.
        fromMs: event.atMs - (event.tookMs ?? 0),
        toMs: Math.min(healed?.atMs ?? lengthMs, event.atMs + (healed?.inForceMs ?? lengthMs)),
        title: `${byKind ? `${event.step}: ` : ''}${describeFault(event.fault)} → ${event.actors.join(', ')}${hits}`,
      })
    }
    if (event.type === 'probe' && !event.ok && !application?.sources.some(({ source }) => source === probeSource(event.probe)))
      bands.push({ kind: 'probe', row: event.probe, fromMs: event.atMs, toMs: event.atMs, title: event.found ?? 'failed' })
  }
  for (const { actor, atMs, ms, reason } of recoveries)
    bands.push({ kind: 'down', row: actor, fromMs: atMs, toMs: ms === undefined ? lengthMs : atMs + ms, title: `${actor} down: ${reason}` })
  return bands
}

function applicationBands({ sources, workloads }: ApplicationResult): Band[] {
  const ofPods = workloads.flatMap(({ workload, outages, incidents }) => {
    const name = workloads.length > stepRowsMax ? 'workloads' : workload.split('/').at(-1)
    return [
      ...outages.map((one): Band => ({ ...one, kind: 'outage', row: `not ready: ${name}`, title: `${workload} had no ready pod` })),
      ...incidents.map(
        ({ atMs, type, what }): Band => ({ kind: 'restart', row: `${type}: ${name}`, fromMs: atMs, toMs: atMs, title: what }),
      ),
    ]
  })
  const ofSources = sources.flatMap(({ source, outages }) =>
    outages.map((one): Band => ({ ...one, kind: 'outage', row: `outage: ${source}`, title: `outage seen by ${source}` })),
  )
  return [...ofSources, ...ofPods]
}

/** A band for each run of a container, which links to its log. */
export function logBands({ diagnostics, startedAt, lengthMs }: ChaosResult): Band[] {
  const sinceStart = (time: string | undefined): number | undefined => (time ? Math.max(0, Date.parse(time) - startedAt) : undefined)
  return (diagnostics?.logs ?? []).map((log, i) => ({
    kind: 'log',
    row: `log: ${log.pod.split('/').at(-1)}/${log.container}`,
    fromMs: sinceStart(log.startedAt) ?? 0,
    toMs: sinceStart(log.finishedAt) ?? lengthMs,
    title: logTitle(log),
    anchor: logAnchor(i),
  }))
}

const linked = (anchor: string | undefined, mark: string): string => (anchor ? `<a href="#${anchor}">${mark}</a>` : mark)

export function timelineChart(bands: readonly Band[], lengthMs: number, format = formatDuration): string {
  const rows = bandKinds.flatMap((kind) => {
    const ofKind = bands.filter((band) => band.kind === kind)
    return [...grouped(ofKind, ({ row }) => row)].map(([row, own]) => ({ kind, row, own }))
  })
  if (rows.length === 0) return '<p>Nothing.</p>'
  const rowHeight = 22
  const height = rows.length * rowHeight + 28
  const parts = rows.map(({ kind, row, own }, i) => {
    const y = i * rowHeight + 4
    const marks = own.map(({ fromMs, toMs, title, anchor }) =>
      linked(
        anchor,
        `<rect class="${kind}" x="${at(fromMs, lengthMs)}" y="${y}" width="${Math.max(3, at(toMs, lengthMs) - at(fromMs, lengthMs))}" height="${rowHeight - 6}" rx="2"><title>${text(title)} (${format(toMs - fromMs)})</title></rect>`,
      ),
    )
    return `<text class="label" x="${left - 8}" y="${y + 12}">${text(shorten(row))}</text>${marks.join('')}`
  })
  return svg(height, 'timeline of faults, crashes and failed probes', axis(height - 24, lengthMs, format) + parts.join(''))
}

/** One timed operation. */
export interface Dot {
  readonly atMs: number
  readonly ms: number
  /** The CSS class that sets its colour. */
  readonly kind: string
  readonly title: string
}

/** Plots the latency of each write against its start time. */
export function latencyPlot(workload: WorkloadResult, bands: readonly Band[], lengthMs: number): string {
  const dots = thin(workload.writes).map(({ atMs, ms, outcome, answer }) => ({
    atMs,
    ms,
    kind: outcome,
    title: `${outcome} in ${formatDuration(ms)}: ${answer}`,
  }))
  return (
    dotPlot(dots, bands, lengthMs, 'latency of every write') +
    '<p class="legend"><i class="acknowledged"></i>acknowledged <i class="refused"></i>refused <i class="unknown"></i>outcome unknown</p>'
  )
}

/** Plots duration against start time, with a logarithmic duration axis. */
export function dotPlot(all: readonly Dot[], bands: readonly Band[], lengthMs: number, label: string): string {
  const height = 220
  const top = 8
  const bottom = height - 24
  const times = all.map(({ ms }) => Math.max(0.5, ms))
  const floor = 10 ** Math.floor(Math.log10(times.reduce((least, ms) => Math.min(least, ms), 1_000)))
  const ceiling = 10 ** Math.ceil(Math.log10(times.reduce((most, ms) => Math.max(most, ms), 10)))
  const y = (ms: number) =>
    round(bottom - ((Math.log10(Math.max(floor, ms)) - Math.log10(floor)) / (Math.log10(ceiling) - Math.log10(floor))) * (bottom - top))
  const grid: string[] = []
  for (let ms = Math.max(1, floor); ms <= ceiling; ms *= 10)
    grid.push(
      `<line class="grid" x1="${left}" x2="${width - right}" y1="${y(ms)}" y2="${y(ms)}"/><text class="label" x="${left - 8}" y="${y(ms) + 4}">${formatDuration(ms)}</text>`,
    )
  const dots = all.map(
    ({ atMs, ms, kind, title }) =>
      `<circle class="${kind}" cx="${at(atMs, lengthMs)}" cy="${y(ms)}" r="${kind === 'lost' ? 3.5 : 2}"><title>${text(title)}</title></circle>`,
  )
  return svg(height, label, shades(bands, lengthMs, top, bottom) + grid.join('') + axis(bottom, lengthMs) + dots.join(''))
}

/** Plots one line per series of memory samples. */
export function curves(
  all: readonly {
    readonly name: string
    readonly samples: readonly { readonly atMs: number; readonly bytes: number }[]
    readonly peakBytes: number
  }[],
  lengthMs: number,
): string {
  const height = 180
  const top = 8
  const bottom = height - 24
  const mib = 1024 * 1024
  const most = Math.max(1, ...all.map(({ samples }) => samples.reduce((peak, { bytes }) => Math.max(peak, bytes), 0)))
  const y = (bytes: number) => round(bottom - (bytes / most) * (bottom - top))
  const lines = all.map(({ name, samples }) => {
    const points = samples.map(({ atMs, bytes }) => `${at(atMs, lengthMs)},${y(bytes)}`).join(' ')
    return `<polyline class="curve" points="${points}"><title>${text(name)}</title></polyline>`
  })
  const labels = [0, 0.5, 1].map(
    (share) =>
      `<line class="grid" x1="${left}" x2="${width - right}" y1="${y(share * most)}" y2="${y(share * most)}"/><text class="label" x="${left - 8}" y="${y(share * most) + 4}">${Math.round((share * most) / mib)} MiB</text>`,
  )
  return svg(height, 'memory of every actor', labels.join('') + axis(bottom, lengthMs) + lines.join(''))
}

/** Plots writes per second, stacked by outcome. */
export function rateChart(workload: WorkloadResult, bands: readonly Band[], lengthMs: number): string {
  const slots = 96
  const slotMs = Math.max(1, lengthMs / slots)
  const counts = Array.from({ length: slots }, () => ({ acknowledged: 0, refused: 0, unknown: 0 }))
  for (const { atMs, ms, outcome } of workload.writes) {
    const slot = counts[Math.min(slots - 1, Math.floor((atMs + ms) / slotMs))]
    if (slot) slot[outcome]++
  }
  const peak = (most: number): string => `${Math.round((most * 1_000) / slotMs)}/s`
  return stackedBars(counts, ['acknowledged', 'refused', 'unknown'], bands, lengthMs, { chart: 'writes per second by outcome', peak })
}

/** One bar for each entry of `counts`. The outcomes are CSS classes, from the bottom up. */
export function stackedBars<Outcome extends string>(
  counts: readonly Readonly<Record<Outcome, number>>[],
  outcomes: readonly Outcome[],
  bands: readonly Band[],
  lengthMs: number,
  labels: { readonly chart: string; readonly peak: (most: number) => string; readonly format?: (ms: number) => string },
): string {
  const height = 130
  const top = 8
  const bottom = height - 24
  const slots = counts.length
  const most = Math.max(1, ...counts.map((slot) => outcomes.reduce((sum, outcome) => sum + slot[outcome], 0)))
  const bars = counts.map((slot, i) => {
    let base = bottom
    return outcomes
      .map((outcome) => {
        // A single write among thousands must still show.
        const tall = slot[outcome] > 0 ? Math.max(2, (slot[outcome] / most) * (bottom - top)) : 0
        base -= tall
        if (tall === 0) return ''
        return `<rect class="${outcome}" x="${round(left + (i * plotWidth) / slots)}" y="${round(base)}" width="${round(plotWidth / slots - 1)}" height="${round(tall)}"/>`
      })
      .join('')
  })
  const label = `<text class="label" x="${left - 8}" y="${top + 8}">${labels.peak(most)}</text>`
  return svg(height, labels.chart, shades(bands, lengthMs, top, bottom) + label + bars.join('') + axis(bottom, lengthMs, labels.format))
}

/** Samples the acknowledged writes down to about `dotsMax`, and keeps all others. */
function thin(writes: readonly Write[]): readonly Write[] {
  const dotsMax = 4_000
  const every = Math.max(1, Math.ceil(writes.length / dotsMax))
  return writes.filter(({ outcome }, i) => outcome !== 'acknowledged' || i % every === 0)
}

function shades(bands: readonly Band[], lengthMs: number, top: number, bottom: number): string {
  return bands
    .map(
      ({ fromMs, toMs, title }) =>
        `<rect class="shade" x="${at(fromMs, lengthMs)}" y="${top}" width="${Math.max(1, at(toMs, lengthMs) - at(fromMs, lengthMs))}" height="${bottom - top}"><title>${text(title)}</title></rect>`,
    )
    .join('')
}

function axis(y: number, lengthMs: number, format = formatDuration): string {
  const ticks = [0, 0.25, 0.5, 0.75, 1].map((share) => {
    const x = round(left + share * plotWidth)
    const anchor = share === 1 ? 'end' : share === 0 ? 'start' : 'middle'
    return `<line class="grid" x1="${x}" x2="${x}" y1="${y}" y2="${y + 4}"/><text class="tick" text-anchor="${anchor}" x="${x}" y="${y + 17}">${format(share * lengthMs)}</text>`
  })
  return `<line class="grid" x1="${left}" x2="${width - right}" y1="${y}" y2="${y}"/>${ticks.join('')}`
}

function at(ms: number, lengthMs: number): number {
  return round(left + (Math.min(lengthMs, Math.max(0, ms)) / Math.max(1, lengthMs)) * plotWidth)
}

function svg(height: number, label: string, content: string): string {
  return `<svg viewBox="0 0 ${width} ${height}" role="img" aria-label="${text(label)}" xmlns="http://www.w3.org/2000/svg">${content}</svg>`
}

function shorten(name: string): string {
  return name.length > 24 ? `${name.slice(0, 23)}…` : name
}

function round(value: number): number {
  return Math.round(value * 10) / 10
}
