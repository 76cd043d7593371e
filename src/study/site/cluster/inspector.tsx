/** The selected object: why it exists or was deleted, its events and its YAML. */
import { useState } from 'preact/hooks'
import { Badge, Empty, Notice } from '../../dashboard/ui/components/basics.js'
import { keyOf, type ObjectRef } from '../../playground/actions.js'
import type { Details } from '../../playground/details.js'
import { act, select } from './connection.js'
import { labelOf } from './objects.js'

type Found = NonNullable<Details['found']>

const tabs = ['Why', 'Events', 'YAML'] as const

export function Inspector({ details: { ref, field, found, waits } }: { details: Details }) {
  const [tab, setTab] = useState<(typeof tabs)[number]>('Why')
  return (
    <section class="card cluster-inspector" aria-label="Selected object">
      <header>
        <h2>
          <span class="muted">{ref.kind}</span> {labelOf(ref)}{' '}
          {found?.status.text && <Badge tone={found.status.tone}>{found.status.text}</Badge>}
        </h2>
        <button type="button" class="quiet" aria-label="Back to the editor" title="Back to the editor" onClick={() => select(undefined)}>
          ✕
        </button>
      </header>
      {!found && <Empty title="Not created yet">It does not exist at this point of the run.</Empty>}
      {found && (
        <>
          <div class="cluster-tabs">
            {tabs.map((name) => (
              <button type="button" key={name} class="plain" aria-pressed={name === tab} onClick={() => setTab(name)}>
                {name}
              </button>
            ))}
            {!found.isDeleted && (
              <button type="button" class="small danger end" onClick={() => act({ type: 'delete', object: ref })}>
                Delete
              </button>
            )}
          </div>
          {tab === 'Why' && <Why key={keyOf(ref)} waits={waits} object={ref} field={field} why={found.why} />}
          {tab === 'Events' && <Events events={found.events} />}
          {tab === 'YAML' && <pre class="scroll cluster-yaml">{found.yaml}</pre>}
        </>
      )}
    </section>
  )
}

/** Lets a line break between the parts of a field's path. */
const breakable = (text: string) => text.split(/(?<=\.)|(?=\[)/).map((part, i) => [i > 0 && <wbr />, part])

const questions = { existence: 'Why does it exist?', deletion: 'Why was it deleted?', field: 'Why this value?', write: 'Why this write?' }

function Why({
  object,
  field,
  why,
  waits = [],
}: {
  object: ObjectRef
  field: string | undefined
  why: Found['why']
  waits: Details['waits']
}) {
  const ask = (event: SubmitEvent): void => {
    event.preventDefault()
    select(object, String(new FormData(event.currentTarget as HTMLFormElement).get('field')).trim() || undefined)
  }
  return (
    <>
      <div class="scroll">
        {waits.length > 0 && !field && (
          <section class="pad" aria-label="Blockers">
            {waits.map(({ depth, text }, i) => (
              <p key={i} style={{ marginLeft: `${Math.max(0, depth - 1)}em` }}>
                {depth === 0 && waits[i + 1] ? <strong>{text}</strong> : text}
              </p>
            ))}
          </section>
        )}
        {'error' in why ? (
          <Notice>{why.error}</Notice>
        ) : (
          <div class="pad">
            <h3>{questions[why.question]}</h3>
            <ol class="cluster-why" aria-label="Causes">
              {why.lines.map(({ who, what }, i) => (
                <li key={i} class={who ? '' : 'remark'}>
                  <strong>{who}</strong> {breakable(what)}
                </li>
              ))}
            </ol>
          </div>
        )}
      </div>
      <form class="cluster-field" onSubmit={ask}>
        <input name="field" defaultValue={field} aria-label="Field" placeholder="One field, such as spec.replicas" maxLength={200} />
        <button type="submit">Ask</button>
      </form>
    </>
  )
}

function Events({ events }: { events: Found['events'] }) {
  if (events.length === 0) return <Empty title="No events" />
  return (
    <ul class="scroll pad stack">
      {events.map(({ isWarning, reason, message }, i) => (
        <li key={i}>
          <strong class={isWarning ? 'warn toned' : ''}>{reason}</strong>
          <p>{message}</p>
        </li>
      ))}
    </ul>
  )
}
