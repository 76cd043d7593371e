/** What an object waits for, and the chain of causes behind it or one of its fields. */
import { useState } from 'preact/hooks'
import type { Explanation } from '../../../../../kubernetes/why/explanation.js'
import { blockerLines, explanationLines } from '../../../../../kubernetes/why/format.js'
import { Loaded, Notice } from '../../components/basics.js'
import { age } from '../../lib/format.js'
import { resourcesApi, type TabProps } from './model.js'

export function Why({ target }: TabProps) {
  const [field, setField] = useState('')
  const ask = (event: SubmitEvent & { currentTarget: HTMLFormElement }) => {
    event.preventDefault()
    setField(String(new FormData(event.currentTarget).get('field')).trim())
  }
  return (
    <div class="scroll">
      <form class="row pad" onSubmit={ask}>
        <input name="field" aria-label="Field" placeholder="Field, such as spec.replicas" size={32} />
        <button type="submit">Explain</button>
      </form>
      <Chain key={field} target={target} field={field} />
    </div>
  )
}

function Blockers({ explanation }: { explanation: Explanation }) {
  const lines = blockerLines(explanation)
  if (lines.length === 0) return null
  return (
    <section class="section" aria-label="Blockers">
      {lines.map(({ depth, text }) => (depth === 0 ? <strong>{text}</strong> : <p style={{ marginLeft: `${depth - 1}em` }}>{text}</p>))}
    </section>
  )
}

function Chain({ target, field }: Pick<TabProps, 'target'> & { field: string }) {
  return (
    <Loaded remote={resourcesApi.useCall('why', { ...target, field }, { everyMs: 3_000 })}>
      {(explanation) => (
        <>
          <Blockers explanation={explanation} />
          {explanationLines(explanation, { all: true }).map(({ who, what, step }) =>
            step ? (
              <div class="section">
                <div class="row">
                  <strong>{who}</strong>
                  <span class="muted end">{age(Date.parse(step.time))} ago</span>
                </div>
                <p>{what}</p>
              </div>
            ) : (
              <Notice tone="warn">{what}</Notice>
            ),
          )}
        </>
      )}
    </Loaded>
  )
}
