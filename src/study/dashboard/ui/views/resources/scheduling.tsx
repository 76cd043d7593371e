/** The scheduler's own record of why a pod was placed or is pending. */
import type { Explanation, ScoreTable } from '../../../../../kubernetes/scheduler/protocol.js'
import { Badge, Empty, Facts, Loaded, Notice } from '../../components/basics.js'
import { age, plural } from '../../lib/format.js'
import { podsApi, type TabProps } from './model.js'

export function Scheduling({ object: { seen, conditions } }: TabProps) {
  const blocked = conditions.find(({ type, status }) => type === 'PodScheduled' && status === 'False')
  return (
    <Loaded remote={podsApi.useCall('explain', { uid: seen.uid }, { everyMs: 2_000 })}>
      {(explanation) =>
        explanation ? (
          <Decision explanation={explanation} />
        ) : (
          <Empty title="No scheduling attempt on record">
            {blocked?.message ??
              'The pod may name its own node or another scheduler. The scheduler also forgets its decisions when it restarts, and keeps at most 10,000.'}
          </Empty>
        )
      }
    </Loaded>
  )
}

function Decision({ explanation }: { explanation: Explanation }) {
  const { node, message, feasible, scoring, attempts, at } = explanation
  const reason = scoring
    ? `It had the highest score of ${feasible} feasible nodes. Ties are broken at random.`
    : 'The search found one feasible node, so nothing was scored.'
  return (
    <div class="scroll">
      <Notice tone={node ? 'ok' : 'warn'}>
        <strong>{node ? `Placed on ${node}.` : 'Pending.'}</strong> {message ?? reason}
      </Notice>
      <Filters {...explanation} />
      {scoring && <Scores {...scoring} />}
      <p class="pad muted">
        Attempt {attempts}, {age(at)} ago. Plugins that do not apply to this pod are left out.
      </p>
    </div>
  )
}

function Filters({ filters, rejections }: Explanation) {
  const plugins = [...new Set([...filters, ...rejections.map(({ plugin }) => plugin)])]
  if (plugins.length === 0) return null
  const outcome = (plugin: string) => {
    const own = rejections.filter((one) => one.plugin === plugin)
    if (own.length === 0) return <span class="muted">rejected none</span>
    return own.map(({ reason, count, examples }) => (
      <div key={reason}>
        <Badge tone="bad">rejected {plural(count, 'node')}</Badge>{' '}
        <span class="muted">
          {examples.join(', ')}
          {examples.length > 0 && count > examples.length && ', …'}
        </span>
        <p>{reason}</p>
      </div>
    ))
  }
  return (
    <div class="section">
      <h3>Filters</h3>
      <p class="muted">A node stops at the first plugin that rejects it.</p>
      <Facts of={Object.fromEntries(plugins.map((plugin) => [plugin, outcome(plugin)]))} />
    </div>
  )
}

function Scores({ nodes, plugins, scores }: ScoreTable) {
  const score = (plugin: number, node: number) => scores[plugin * nodes.length + node] ?? 0
  return (
    <table class="table scores">
      <caption class="pad">
        <h3>Weighted scores of the best nodes</h3>
      </caption>
      <thead>
        <tr>
          <th>Plugin</th>
          {nodes.map((name) => (
            <th key={name} class="number">
              {name}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {plugins.map((plugin, p) => (
          <tr key={plugin}>
            <td>{plugin}</td>
            {nodes.map((name, n) => (
              <td key={name} class="number">
                {score(p, n)}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
      <tfoot>
        <tr>
          <td>Total</td>
          {nodes.map((name, n) => (
            <td key={name} class="number">
              {plugins.reduce((sum, _, p) => sum + score(p, n), 0)}
            </td>
          ))}
        </tr>
      </tfoot>
    </table>
  )
}
