/** The recent states of each worker and supervisor, to scale, so that a growing back-off is a growing bar. */

import type { ChildState } from '../../../../kernel/supervision/supervisor.js'
import { Card } from '../../../dashboard/ui/components/basics.js'
import type { NodeView } from '../../../playground/demos/supervision/demo.js'
import { seconds } from '../../../playground/demos/supervision/history.js'

export const stateTones: Readonly<Record<ChildState, string>> = {
  running: 'ok',
  starting: 'info',
  'backing-off': 'warn',
  degraded: 'bad',
  failed: 'neutral',
  waiting: 'neutral',
  stopping: 'neutral',
  stopped: 'neutral',
}

const windowMs = 20_000
const tickMs = 2_000
const percent = (ms: number): string => `${(100 * ms) / windowMs}%`

export function Lifelines({ root, at }: { root: NodeView; at: number }) {
  const since = Math.max(0, at - windowMs)
  const ticks = Array.from({ length: windowMs / tickMs }, (_, i) => (Math.ceil(since / tickMs) + i) * tickMs)
  const legend = (
    <small class="row muted">
      {(['running', 'starting', 'backing-off', 'stopped', 'degraded'] as const).map((state) => (
        <span key={state}>
          <span class={`span ${stateTones[state]}`} /> {state}
        </span>
      ))}
      <span>✕ crash</span>
      <span>▲ escalation</span>
    </small>
  )
  return (
    <Card title="Lifelines" class="supervision-lifelines" tools={legend}>
      <div class="lanes" role="img" aria-label="The states over time. The feed has the same events as text.">
        <Lanes node={root} depth={0} since={since} at={at} />
        <span />
        <div class="lane muted">
          {ticks.map((tick) => (
            <span key={tick} class="tick" style={{ left: percent(tick - since) }}>
              {seconds(tick)}
            </span>
          ))}
        </div>
      </div>
    </Card>
  )
}

function Lanes({ node, depth, since, at }: { node: NodeView; depth: number; since: number; at: number }) {
  const spans = node.spans
    .map((span, i) => ({ ...span, to: node.spans[i + 1]?.from ?? at }))
    .filter(({ from, to }) => to > Math.max(from, since))
  return (
    <>
      <strong style={{ paddingLeft: `${12 * depth}px` }}>{node.name}</strong>
      <div class="lane">
        {spans.map(({ from, to, state, delayMs }) => (
          <span
            key={from}
            class={`span ${stateTones[state]}`}
            title={state}
            style={{ left: percent(from - since), width: percent(to - from) }}
          >
            {delayMs !== undefined && seconds(delayMs).replace(' ', '')}
          </span>
        ))}
        {node.failures
          .filter((failedAt) => failedAt >= since)
          .map((failedAt) => (
            <span key={failedAt} class="failure" style={{ left: `max(12px, ${percent(failedAt - since)})` }}>
              {node.spec.type === 'worker' ? '✕' : '▲'}
            </span>
          ))}
      </div>
      {node.children.map((child) => (
        <Lanes key={child.name} node={child} depth={depth + 1} since={since} at={at} />
      ))}
    </>
  )
}
