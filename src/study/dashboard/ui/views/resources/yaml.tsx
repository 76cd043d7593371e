import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { messageOf } from '../../../../../base/errors.js'
import type { Review } from '../../../protocol/resources.js'
import { Action, toast } from '../../components/action.js'
import { Notice } from '../../components/basics.js'
import { Confirm } from '../../components/confirm.js'
import { Diff } from '../../components/diff.js'
import { isEdited, useDraft } from './drafts.js'
import { resourcesApi, type TabProps } from './model.js'

const highlightedLinesMax = 3_000

export function Yaml({ target, object: { yaml }, reveal, refresh }: TabProps) {
  const [draft, setDraft] = useDraft(target, reveal)
  const text = useMemo(() => highlight(yaml), [yaml])
  const editButton = useRef<HTMLButtonElement>(null)
  const isEditing = draft !== undefined
  const wasEditing = useRef(isEditing)
  useLayoutEffect(() => {
    if (wasEditing.current) editButton.current?.focus()
    wasEditing.current = isEditing
  }, [isEditing])
  if (isEditing) return <Draft target={target} reveal={reveal} refresh={refresh} />
  return (
    <>
      <div class="toolbar row">
        <button ref={editButton} type="button" onClick={() => setDraft({ ...target, original: yaml, edited: yaml })}>
          Edit
        </button>
        <Action done="Copied" run={() => navigator.clipboard.writeText(yaml)}>
          Copy
        </Action>
      </div>
      <pre class="log scroll">{text}</pre>
    </>
  )
}

function highlight(yaml: string) {
  const lines = yaml.split(/^/m)
  if (lines.length > highlightedLinesMax) return yaml
  return lines.map((line) => {
    const key = /^ *(- )*[\w./-]+:(?=\s)/.exec(line)?.[0]
    return key ? (
      <>
        <span class="toned">{key}</span>
        {line.slice(key.length)}
      </>
    ) : (
      line
    )
  })
}

const focus = (element: HTMLTextAreaElement | null): void => {
  element?.setSelectionRange(0, 0)
  element?.focus()
}

/** The editor of an object's unsaved edit, if it has one. */
export function Draft({ target, reveal, refresh }: Omit<TabProps, 'object'>) {
  const [draft, setDraft] = useDraft(target, reveal)
  const [{ review, problem }, setState] = useState<{ review?: Review; problem?: string }>({})
  const [isAsking, setAsking] = useState(false)
  if (!draft) return null
  const fail = (error: unknown) => setState({ problem: messageOf(error) })
  const dryRun = () => resourcesApi.call('review', { ...draft, reveal }).then((result) => setState({ review: result }), fail)
  const discard = () => setDraft(undefined)
  const save = async ({ seen }: Review) => {
    await resourcesApi.call('save', { ...draft, seen })
    toast(`Saved ${draft.name}`)
    discard()
    refresh()
  }
  return (
    <>
      <div class="toolbar row">
        {review ? (
          <Action class="primary" disabled={review.before === review.after} run={() => save(review).catch(fail)}>
            {review.conflicts.length > 0 ? 'Overwrite' : 'Save'}
          </Action>
        ) : (
          <Action class="primary" disabled={!isEdited(draft)} run={dryRun}>
            Review changes
          </Action>
        )}
        {review && (
          <button type="button" onClick={() => setState({})}>
            Keep editing
          </button>
        )}
        {review && <span class="muted">Result of a server-side dry run</span>}
        <button type="button" class="end" onClick={isEdited(draft) ? () => setAsking(true) : discard}>
          Discard
        </button>
      </div>
      {isAsking && (
        <Confirm title="Discard your edit?" verb="Discard" run={discard} onClose={() => setAsking(false)}>
          Your changes to <strong>{draft.name}</strong> have not been saved.
        </Confirm>
      )}
      {problem && <Notice>{problem}</Notice>}
      {review && review.conflicts.length > 0 && (
        <Notice tone="warn">
          {['Another client changed this object meanwhile. Overwrite replaces:', ...review.conflicts].join('\n• ')}
        </Notice>
      )}
      {review ? (
        <Diff before={review.before} after={review.after} />
      ) : (
        <textarea
          ref={focus}
          class="editor mono"
          aria-label="YAML"
          spellcheck={false}
          value={draft.edited}
          onInput={({ currentTarget }) => setDraft({ ...draft, edited: currentTarget.value })}
        />
      )}
    </>
  )
}
