/** The YAML editor, and the output of the user's last action. */
import { useState } from 'preact/hooks'
import { Card } from '../../dashboard/ui/components/basics.js'
import { examples } from '../../playground/examples.js'
import type { PlayerState, Shown } from '../../playground/player.js'
import { Editor } from '../ui/editor.js'
import { act } from './connection.js'

/** While hidden, it keeps its text. */
export function Apply({ shown, error, isHidden }: { shown: Shown; error: PlayerState['error']; isHidden: boolean }) {
  const [yaml, setYaml] = useState(shown.applied ?? examples[0].yaml)
  const [example, setExample] = useState(examples.find((one) => one.yaml === yaml))
  const choose = (title: string): void => {
    const chosen = examples.find((one) => one.title === title) ?? examples[0]
    setExample(chosen)
    setYaml(chosen.yaml)
  }
  const apply = (): void => act({ type: 'apply', yaml })
  const tools = (
    <>
      <select aria-label="Example" value={example?.title ?? ''} onChange={({ currentTarget }) => choose(currentTarget.value)}>
        {!example && <option value="">Examples</option>}
        {examples.map(({ title }) => (
          <option key={title}>{title}</option>
        ))}
      </select>
      <button type="button" class="primary" title="Ctrl+Enter" onClick={apply}>
        Apply
      </button>
    </>
  )
  return (
    <>
      <Card title="YAML" tools={tools} class={`cluster-apply ${isHidden ? 'is-hidden' : ''}`}>
        {example && <p class="cluster-hint">{example.suggestion}</p>}
        <Editor value={yaml} onChange={setYaml} onSubmit={apply} label="Manifests" language="text" />
      </Card>
      <Output action={shown.view.lastAction} refusal={error?.message} />
    </>
  )
}

function Output({ action, refusal }: { action: Shown['view']['lastAction']; refusal: string | undefined }) {
  if (!action && !refusal) return null
  const lines = refusal ? [{ ok: false, text: refusal }] : action?.output
  return (
    <section class="card cluster-output" aria-label="Output" aria-live="polite">
      {!refusal && <p class="muted">$ {action?.text}</p>}
      {lines?.map(({ ok, text }, i) => (
        <p key={i} class={ok ? '' : 'bad toned'}>
          {text}
        </p>
      )) ?? <p>No response yet. It needs virtual time to pass.</p>}
    </section>
  )
}
