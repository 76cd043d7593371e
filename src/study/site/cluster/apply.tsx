/** The YAML editor, and the output of the user's last action. */
import { useLayoutEffect } from 'preact/hooks'
import { Card } from '../../dashboard/ui/components/basics.js'
import { useStore } from '../../dashboard/ui/lib/store.js'
import { examples } from '../../playground/examples.js'
import type { PlayerState, Shown } from '../../playground/player.js'
import { Editor } from '../ui/editor.js'
import { YamlPicker } from '../ui/yaml-picker.js'
import { YamlTexts } from '../ui/yaml-texts.js'
import { act } from './connection.js'

const texts = new YamlTexts(examples)

export function Apply({ shown, error, isHidden }: { shown: Shown; error: PlayerState['error']; isHidden: boolean }) {
  const { yaml, suggestion } = useStore(texts.state).shown
  useLayoutEffect(() => {
    if (shown.applied !== undefined) texts.offer(shown.applied)
  }, [])
  const apply = (): void => act({ type: 'apply', yaml })
  const tools = (
    <>
      <YamlPicker texts={texts} />
      <button type="button" class="primary" title="Ctrl+Enter" onClick={apply}>
        Apply
      </button>
    </>
  )
  return (
    <>
      <Card title="YAML" tools={tools} class={`cluster-apply ${isHidden ? 'is-hidden' : ''}`}>
        {suggestion && <p class="cluster-hint">{suggestion}</p>}
        <Editor value={yaml} onChange={(text) => texts.edit(text)} onSubmit={apply} label="Manifests" language="text" />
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
