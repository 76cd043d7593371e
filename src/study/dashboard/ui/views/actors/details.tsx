import { useMemo, useState } from 'preact/hooks'
import type uPlot from 'uplot'
import type { ActorNode, Sample } from '../../../protocol/actors.js'
import { Action } from '../../components/action.js'
import { Badge, Card, Empty, Facts, Loaded, Notice, Tabs } from '../../components/basics.js'
import { Log, LogLine } from '../../components/log.js'
import { area, axis, Plot } from '../../components/plot.js'
import { count, percent, plural } from '../../lib/format.js'
import { useRoute } from '../../lib/router.js'
import { FaultButtons } from './fault-buttons.js'
import { actorsApi, arePartitioned, statusOf } from './model.js'

interface Props {
  actor: ActorNode
  actors: readonly ActorNode[]
}

const tabs = new Map([
  ['Metrics', Metrics],
  ['Peers', Peers],
  ['Logs', Logs],
  ['Last crash', LastCrash],
])

export function ActorDetails({ actor, actors }: Props) {
  const { name, state, restarts, isLeader, problems } = actor
  const { tab = 'Metrics' } = useRoute().params
  const Tab = tabs.get(tab) ?? Metrics
  const { label, tone } = statusOf(actor)
  return (
    <Card
      title={name}
      tools={
        <>
          <span class="muted">{plural(restarts, 'restart')}</span>
          {isLeader && <Badge tone="accent">leader</Badge>}
          <Badge tone={tone}>{label}</Badge>
        </>
      }
    >
      <div class="toolbar row tight">
        <FaultButtons actor={actor} />
        {['dormant', 'degraded', 'stopped', 'failed'].includes(state) && (
          <Action done={`Started ${name}`} run={() => actorsApi.call('act', { name, action: 'restart' })}>
            Start
          </Action>
        )}
      </div>
      {problems && <Notice tone="warn">{problems.join('\n')}</Notice>}
      <Tabs names={[...tabs.keys()]} current={tab} />
      <Tab actor={actor} actors={actors} />
    </Card>
  )
}

interface Metric {
  readonly title: string
  readonly color: string
  /** The axis reaches at least this value. */
  readonly top: number
  read(sample: Sample): number | null
  format(value: number): string
}

const metrics: readonly Metric[] = [
  { title: 'CPU (event loop busy)', color: 'accent', top: 0.1, read: ({ load }) => load, format: percent },
  { title: 'Heap (MiB)', color: 'info', top: 10, read: ({ heapBytes }) => heapBytes && heapBytes / 2 ** 20, format: count },
  { title: 'Messages per second', color: 'ok', top: 10, read: ({ rate }) => rate, format: count },
  { title: 'Mailbox', color: 'warn', top: 10, read: ({ mailbox }) => mailbox, format: count },
]

function Metrics({ actor: { name, state, sample } }: Props) {
  const { data: history = [] } = actorsApi.useCall('samples', { name }, { everyMs: 1_000 })
  // The plots end with the values that the tree shows.
  const samples = sample ? [...history.filter(({ at }) => at < sample.at), sample] : history
  if (state === 'dormant' && samples.every(({ load }) => load === null))
    return <Empty title="Dormant">This actor has no thread until it has work.</Empty>
  return (
    <div class="scroll pad stack">
      {metrics.map((metric) => (
        <MetricPlot key={metric.title} metric={metric} samples={samples} />
      ))}
    </div>
  )
}

function MetricPlot({ metric: { title, color, top, read, format }, samples }: { metric: Metric; samples: readonly Sample[] }) {
  const [hovered, setHovered] = useState<number>()
  const data = useMemo(
    (): [number[], (number | null)[]] => [samples.map(({ at }) => (at - (samples.at(-1)?.at ?? 0)) / 1000), samples.map(read)],
    [samples],
  )
  const value = data[1].at(hovered ?? -1)
  const options = (): Omit<uPlot.Options, 'width' | 'height'> => ({
    padding: [8, 12, 0, 0],
    scales: { x: { time: false }, y: { range: (_, __, max) => [0, Math.max(top, (max ?? 0) * 1.15)] } },
    axes: [
      { ...axis((seconds) => (seconds ? `${seconds} s` : 'now')), size: 20, space: 70, grid: { show: false } },
      { ...axis(format), size: 40, space: 26 },
    ],
    series: [{}, area(color)],
  })
  return (
    <figure class="metric" aria-label={title}>
      <figcaption class="row">
        <span class="muted">{title}</span>
        <strong class="end number">{typeof value === 'number' ? format(value) : '–'}</strong>
      </figcaption>
      <Plot label={`${title} over time`} data={data} xRange={[Math.min(-30, data[0][0] ?? 0), 0]} options={options} onHover={setHovered} />
    </figure>
  )
}

function Peers({ actor, actors }: Props) {
  const { name, inflow = {} } = actor
  const peers = actors.filter((peer) => peer.name in inflow || peer.inflow?.[name] !== undefined)
  if (peers.length === 0) return <Empty title="No messages yet" />
  return (
    <div class="scroll">
      <table class="table">
        <thead>
          <tr>
            <th>Peer</th>
            <th class="number">In/s</th>
            <th class="number">Out/s</th>
            <th class="number">Link</th>
          </tr>
        </thead>
        <tbody>
          {peers.map((peer) => (
            <tr key={peer.name}>
              <td>{peer.name}</td>
              <td class="number">{count(inflow[peer.name] ?? 0)}</td>
              <td class="number">{count(peer.inflow?.[name] ?? 0)}</td>
              <td class="number">
                <Action
                  title={`Partition ${name} from ${peer.name}`}
                  disabled={arePartitioned(actor, peer)}
                  run={() => actorsApi.call('act', { name, action: 'partition', peer: peer.name })}
                >
                  Cut
                </Action>
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

function Logs({ actor: { name } }: Props) {
  return (
    <Loaded remote={actorsApi.useCall('logs', { name }, { everyMs: 1_000 })}>
      {(lines) =>
        lines.length === 0 ? (
          <Empty title="No log records" />
        ) : (
          <Log>
            {lines.map(({ at, level, message }) => (
              <LogLine at={at} level={level}>
                {message}
              </LogLine>
            ))}
          </Log>
        )
      }
    </Loaded>
  )
}

function LastCrash({ actor: { name, state, restarts } }: Props) {
  return (
    <Loaded remote={actorsApi.useCall('lastCrash', { name }, { version: `${state} ${restarts}` })}>
      {(crash) =>
        crash ? (
          <div class="scroll pad stack">
            <Facts of={{ Exit: <Badge tone="bad">{crash.type}</Badge>, Reason: crash.message }} />
            {crash.stack && <pre class="log">{crash.stack}</pre>}
            {crash.trace?.[0] && (
              <>
                <h3>Last messages</h3>
                <pre class="log">
                  {crash.trace.map(
                    ({ direction, peer, type, method = '' }) => `${direction === 'sent' ? '→' : '←'} ${peer} ${type} ${method}\n`,
                  )}
                </pre>
              </>
            )}
          </div>
        ) : (
          <Empty title="No crash">Kill or hang this actor to see its supervisor restart it.</Empty>
        )
      }
    </Loaded>
  )
}
