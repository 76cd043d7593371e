import { useMemo, useState } from 'preact/hooks'
import { messageOf } from '../../../../../base/errors.js'
import type { Edit, Review } from '../../../protocol/resources.js'
import { Action, toast } from '../../components/action.js'
import { Notice } from '../../components/basics.js'
import { Diff } from '../../components/diff.js'
import { Store, useStore } from '../../lib/store.js'
import { resourcesApi, type TabProps } from './model.js'

const highlightedLinesMax = 3_000

/** Unsaved edits survive navigation. A Secret's masked and revealed forms have separate drafts. */
const drafts = new Store<Readonly<Record<string, Edit | undefined>>>({})

addEventListener('beforeunload', (event) => {
  if (Object.values(drafts.value).some((draft) => draft?.edited !== draft?.original)) event.preventDefault()
})

export function Yaml({ target, object: { uid, yaml }, reveal, refresh }: TabProps) {
  const key = `${uid} ${target.type} ${reveal}`
  const draft = useStore(drafts)[key]
  const setDraft = (next: Edit | undefined) => drafts.set({ ...drafts.value, [key]: next })
  const text = useMemo(() => highlight(yaml), [yaml])
  if (draft) return <Editor draft={draft} reveal={reveal} setDraft={setDraft} refresh={refresh} />
  return (
    <>
      <div class="toolbar row">
        <button type="button" onClick={() => setDraft({ ...target, original: yaml, edited: yaml })}>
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

function Editor({
  draft,
  reveal,
  setDraft,
  refresh,
}: Pick<TabProps, 'reveal' | 'refresh'> & { draft: Edit; setDraft(draft: Edit | undefined): void }) {
  const [{ review, problem }, setState] = useState<{ review?: Review; problem?: string }>({})
  const fail = (error: unknown) => setState({ problem: messageOf(error) })
  const dryRun = () => resourcesApi.call('review', { ...draft, reveal }).then((result) => setState({ review: result }), fail)
  const save = async ({ resourceVersion }: Review) => {
    await resourcesApi.call('save', { ...draft, resourceVersion })
    toast(`Saved ${draft.name}`)
    setDraft(undefined)
    refresh()
  }
  return (
    <>
      <div class="toolbar row">
        {review ? (
          <Action class="primary" disabled={review.before === review.after} run={() => save(review).catch(fail)}>
            Save
          </Action>
        ) : (
          <Action class="primary" disabled={draft.edited === draft.original} run={dryRun}>
            Review changes
          </Action>
        )}
        {review && (
          <button type="button" onClick={() => setState({})}>
            Keep editing
          </button>
        )}
        {review && <span class="muted">Result of a server-side dry run</span>}
        <button type="button" class="end" onClick={() => setDraft(undefined)}>
          Discard
        </button>
      </div>
      {problem && <Notice>{problem}</Notice>}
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
