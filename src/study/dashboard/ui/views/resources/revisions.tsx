import type { History, Ref, Revision } from '../../../protocol/resources.js'
import { Action } from '../../components/action.js'
import { Badge, Empty, Loaded } from '../../components/basics.js'
import { Diff } from '../../components/diff.js'
import { age } from '../../lib/format.js'
import { resourcesApi, type TabProps } from './model.js'

export function Revisions({ target }: TabProps) {
  return (
    <Loaded remote={resourcesApi.useCall('revisions', target, { everyMs: 2_000 })}>
      {(history) =>
        history.revisions.length > 0 ? (
          <div class="scroll">
            {history.revisions.map((one) => (
              <Entry key={one.revision} target={target} entry={one} history={history} />
            ))}
          </div>
        ) : (
          <Empty title="No revisions yet" />
        )
      }
    </Loaded>
  )
}

function Entry({ target, entry, history }: { target: Ref; entry: Revision; history: History }) {
  const { revision, createdAt, images, template } = entry
  const isCurrent = entry === history.revisions[0]
  const rollBack = () => resourcesApi.call('rollback', { ...target, seen: history.seen, revision })
  return (
    <div class="section">
      <div class="row">
        <h3>Revision {revision}</h3>
        <span class="muted fill">created {age(createdAt)} ago</span>
        {isCurrent ? (
          <Badge tone="ok">current</Badge>
        ) : (
          <Action done={`Rolled back to revision ${revision}`} run={rollBack}>
            Roll back
          </Action>
        )}
      </div>
      <p class="mono">{images.join(', ')}</p>
      {!isCurrent && (
        <details>
          <summary class="muted">What a rollback changes</summary>
          <Diff before={history.template} after={template} />
        </details>
      )}
    </div>
  )
}
