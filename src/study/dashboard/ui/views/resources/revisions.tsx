import type { Ref, Revision } from '../../../protocol/resources.js'
import { Action } from '../../components/action.js'
import { Badge, Empty, Loaded } from '../../components/basics.js'
import { Diff } from '../../components/diff.js'
import { age } from '../../lib/format.js'
import { resourcesApi, type TabProps } from './model.js'

export function Revisions({ target }: TabProps) {
  return (
    <Loaded remote={resourcesApi.useCall('revisions', target, { everyMs: 2_000 })}>
      {([current, ...older]) =>
        current ? (
          <div class="scroll">
            {[current, ...older].map((one) => (
              <Entry key={one.revision} target={target} entry={one} current={current} />
            ))}
          </div>
        ) : (
          <Empty title="No revisions yet" />
        )
      }
    </Loaded>
  )
}

function Entry({ target, entry, current }: { target: Ref; entry: Revision; current: Revision }) {
  const { revision, createdAt, images, template } = entry
  return (
    <div class="section">
      <div class="row">
        <h3>Revision {revision}</h3>
        <span class="muted fill">created {age(createdAt)} ago</span>
        {entry === current ? (
          <Badge tone="ok">current</Badge>
        ) : (
          <Action done={`Rolled back to revision ${revision}`} run={() => resourcesApi.call('rollback', { ...target, revision })}>
            Roll back
          </Action>
        )}
      </div>
      <p class="mono">{images.join(', ')}</p>
      {entry !== current && (
        <details>
          <summary class="muted">What a rollback changes</summary>
          <Diff before={current.template} after={template} />
        </details>
      )}
    </div>
  )
}
