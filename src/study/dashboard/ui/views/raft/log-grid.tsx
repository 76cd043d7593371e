/** The end of each replica's log, aligned by index. */
import { useRef } from 'preact/hooks'
import type { Replica } from '../../../protocol/raft.js'
import { Card } from '../../components/basics.js'
import { count } from '../../lib/format.js'
import { useSize } from '../../lib/size.js'

const termTones = ['warn', 'accent', 'ok', 'info']

export function LogGrid({ replicas }: { replicas: readonly Replica[] }) {
  const ref = useRef<HTMLDivElement>(null)
  const length = Math.max(4, Math.min(40, Math.floor((useSize(ref).width - 190) / 30)))
  const last = Math.max(0, ...replicas.map(({ status }) => status?.lastIndex ?? 0))
  const indexes = Array.from({ length }, (_, i) => Math.max(1, last - length + 1) + i)
  return (
    <Card
      title="Log"
      class="raft-log"
      tools={<span class="muted">Each box is an entry with its term. Dashed entries are not committed yet.</span>}
    >
      <div ref={ref} class="raft-grid pad" style={{ '--entries': length }}>
        <span class="muted">Index</span>
        {indexes.map((index) => (
          <span key={index} class="index muted">
            {index % 5 === 0 && index}
          </span>
        ))}
        <span />
        {replicas.map(({ name, status }) => (
          <>
            <strong>{name}</strong>
            {indexes.map((index) => (
              <Entry key={index} index={index} status={status} />
            ))}
            <span class="number muted">
              {status && (status.lastIndex < last ? `${count(last - status.lastIndex)} behind` : 'up to date')}
            </span>
          </>
        ))}
      </div>
    </Card>
  )
}

function Entry({ index, status }: { index: number; status: Replica['status'] }) {
  if (!status || index > status.lastIndex) return <span class="entry" />
  const term = status.logTerms.at(index - status.lastIndex - 1)
  if (term === undefined) return <span class="entry committed neutral" title={`Index ${index}, in a snapshot`} />
  const state = index <= status.commitIndex ? 'committed' : 'uncommitted'
  return (
    <span class={`entry ${state} ${termTones[term % termTones.length]}`} title={`Index ${index}, term ${term}, ${state}`}>
      {term}
    </span>
  )
}
