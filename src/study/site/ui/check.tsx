/** The page that checks pasted manifests. It shows the HTML report of `troupe check` in a frame that runs no scripts. */
import { useEffect, useState } from 'preact/hooks'
import { Card, Empty, Notice } from '../../dashboard/ui/components/basics.js'
import { useStore } from '../../dashboard/ui/lib/store.js'
import { cancelCheck, check, startCheck, texts } from './check-session.js'
import { download } from './download.js'
import { Editor } from './editor.js'
import { YamlPicker } from './yaml-picker.js'
import './check.css'

const privacyNote = 'Your YAML can hold Secrets, so it is not saved. It stays in this tab until you reload or close it.'

export function CheckPage() {
  const { yaml, suggestion } = useStore(texts.state).shown
  const [selected, setSelected] = useState<{ line: number }>()
  useEffect(() => void (document.title = 'Check manifests · Troupe study'), [])
  const tools = (
    <>
      <YamlPicker texts={texts} />
      <button type="button" class="primary" title="Ctrl+Enter" onClick={startCheck}>
        Check
      </button>
    </>
  )
  return (
    <div class="manifest-check">
      <Card title="YAML" tools={tools}>
        <Editor
          value={yaml}
          onChange={(text) => texts.edit(text)}
          onSubmit={startCheck}
          label="Manifests"
          language="text"
          selected={selected}
        />
        <p class="pad muted">{texts.showsOwn ? privacyNote : suggestion}</p>
      </Card>
      <Result yaml={yaml} onLine={(line) => setSelected({ line })} />
    </div>
  )
}

function Result({ yaml, onLine }: { yaml: string; onLine(line: number): void }) {
  const state = useStore(check)
  const isOutdated = 'yaml' in state && state.yaml !== yaml
  const tools = state.status === 'done' && (
    <button type="button" onClick={() => download('manifest-check.html', state.html, 'text/html')}>
      Download
    </button>
  )
  return (
    <Card title="Result" tools={tools}>
      {isOutdated && <Notice tone="warn">The YAML has changed since this check began. Press Check again.</Notice>}
      {state.status === 'new' && (
        <Empty title="Paste your manifests, and press Check">
          A simulated cluster in this browser installs them, rolls and scales each workload, drains each node, and loses a node and a zone.
        </Empty>
      )}
      {state.status === 'cancelled' && <Empty title="The check was cancelled" />}
      {state.status === 'error' && <Notice>{state.message}</Notice>}
      {state.status === 'running' && (
        <div class="empty">
          <progress aria-label="Checking" />
          <p role="status">{state.message}</p>
          <button type="button" onClick={cancelCheck}>
            Cancel
          </button>
        </div>
      )}
      {state.status === 'done' && !isOutdated && state.lines.length > 0 && (
        <div class="toolbar row">
          <span class="muted">Show in the editor</span>
          {state.lines.map((line) => (
            <button key={line} type="button" onClick={() => onLine(line)}>
              Line {line}
            </button>
          ))}
        </div>
      )}
      {state.status === 'done' && <iframe class="fill" title="Report" sandbox="" srcdoc={state.html} />}
    </Card>
  )
}
