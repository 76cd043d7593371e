/** Write latency, faults and actor downtime on one time axis. */
import { useMemo, useState } from 'preact/hooks'
import type uPlot from 'uplot'
import type { ChaosEvent } from '../../../../../faults/result.js'
import type { RunDetails } from '../../../protocol/chaos.js'
import { Card } from '../../components/basics.js'
import { Log } from '../../components/log.js'
import { area, axis, Plot } from '../../components/plot.js'
import { duration, faultList } from '../../lib/format.js'
import { themeValue } from '../../lib/theme.js'

/** The plot and the lanes share these margins. */
const left = 140
const right = 20

interface Span {
  readonly lane: string
  readonly tone: 'warn' | 'bad'
  readonly from: number
  to: number
}

function spansOf({ events, elapsedMs, instantSteps }: RunDetails): Span[] {
  const spans: Span[] = []
  const open = new Map<string, Span>()
  for (const event of events) {
    if (event.type !== 'injected' && event.type !== 'healed' && event.type !== 'actor') continue
    const [key, lane, tone] =
      event.type === 'actor' ? ([event.actor, event.actor, 'bad'] as const) : ([event.id, event.step, 'warn'] as const)
    const current = open.get(key)
    if (event.type === 'healed' || (event.type === 'actor' && event.event === 'running')) {
      if (current) current.to = event.atMs
      open.delete(key)
    } else if (!current) {
      const isInstant = event.type === 'injected' && instantSteps.includes(event.step)
      const span = { lane, tone, from: event.atMs, to: isInstant ? event.atMs : elapsedMs }
      spans.push(span)
      if (!isInstant) open.set(key, span)
    }
  }
  return spans.sort((a, b) => Number(a.tone === 'bad') - Number(b.tone === 'bad'))
}

const options = (): Omit<uPlot.Options, 'width' | 'height'> => ({
  padding: [14, right, 0, 0],
  scales: {
    x: { time: false },
    y: { distr: 3, range: (_, min, max) => [min && min < 1 ? 0.1 : 1, 10 ** Math.ceil(Math.log10(Math.max(100, max ?? 0)))] },
  },
  axes: [
    { ...axis((ms) => `${ms / 1000} s`), size: 26, space: 70 },
    { ...axis(duration), size: left, splits: (_, __, min, max) => [0.1, 1, 10, 100, 1e3, 1e4].filter((ms) => ms >= min && ms <= max) },
  ],
  series: [{}, area('accent'), { stroke: themeValue('bad'), paths: () => null, points: { show: true, size: 5, fill: themeValue('bad') } }],
})

export function Timeline({ run }: { run: RunDetails }) {
  const { latency } = run
  const [hovered, setHovered] = useState<number>()
  const data = useMemo((): uPlot.AlignedData => {
    const onScale = (ms: number | null) => (ms === null ? null : Math.max(0.1, ms))
    return [latency.map(({ atMs }) => atMs), latency.map(({ okMs }) => onScale(okMs)), latency.map(({ failedMs }) => onScale(failedMs))]
  }, [latency])
  const endMs = Math.max(run.durationMs, run.elapsedMs)
  const spans = spansOf(run)
  const bar = ({ tone, from, to }: Span) => (
    <span
      class={`span ${tone}`}
      title={`${duration(from)} to ${duration(to)}`}
      style={{ left: `${(from / endMs) * 100}%`, width: `${((to - from) / endMs) * 100}%` }}
    />
  )
  const point = latency[hovered ?? -1]
  const legend = (
    <span class="row muted">
      {point && (
        <strong>
          {duration(point.okMs ?? point.failedMs ?? 0)} at {duration(point.atMs)}
        </strong>
      )}
      <span class="dot accent" /> Slowest write <span class="dot warn" /> Fault <span class="dot bad" /> Failed write, actor down
    </span>
  )
  return (
    <Card title="Timeline" class="chaos-timeline" tools={legend}>
      <div class="chart" style={{ '--left': `${left}px`, '--right': `${right}px` }}>
        <div class="bands">{spans.filter(({ tone }) => tone === 'warn').map(bar)}</div>
        <Plot label="Write latency over time" data={data} xRange={[0, endMs]} options={options} onHover={setHovered} />
        {[...new Set(spans.map(({ lane }) => lane))].map((lane) => (
          <div key={lane} class="lane">
            <span class="clip" title={lane}>
              {lane}
            </span>
            <div>{spans.filter((span) => span.lane === lane).map(bar)}</div>
          </div>
        ))}
      </div>
    </Card>
  )
}

function describe(event: ChaosEvent, { instantSteps, faults, stillOn: { afterSteps } }: RunDetails): string | false {
  switch (event.type) {
    case 'begun':
      return `Started ${event.plan}`
    case 'injected':
      return `${event.step}: ${faults[event.step]} → ${event.actors.join(', ') || 'no target'}`
    case 'healed':
      return !instantSteps.includes(event.step) && `${event.step}: healed`
    case 'actor':
      return `${event.actor} ${event.event}${event.reason ? ` (${event.reason})` : ''}`
    case 'probe':
      return !event.ok && `Probe ${event.probe} failed: ${event.found}`
    case 'phase':
      if (event.phase !== 'healed') return false
      return afterSteps.length > 0
        ? `The steps have ended. Still on: ${faultList(afterSteps)}`
        : 'The steps have ended; waiting for recovery'
    case 'ended':
      return `Verdict: ${event.verdict.outcome}`
    default:
      return false
  }
}

export function EventLog({ run }: { run: RunDetails }) {
  const lines = run.events.map((event) => ({ time: `${(event.atMs / 1000).toFixed(2)} s`.padStart(8), text: describe(event, run) }))
  return (
    <Card title="Events" class="chaos-events">
      <Log>
        {lines.map(
          ({ time, text }) =>
            text && (
              <div class="log-line">
                <time class="muted">{time}</time>
                {text}
              </div>
            ),
        )}
      </Log>
    </Card>
  )
}
