/** The servers' logs, aligned by index. */
import { useLayoutEffect, useRef } from 'preact/hooks'
import { Card } from '../../../../dashboard/ui/components/basics.js'
import type { ServerView } from '../../../playground/demos/raft/view.js'
import './raft-logs.css'

const termTones = ['warn', 'accent', 'ok', 'info']
const columnsMin = 12

export function Logs({ servers }: { servers: readonly ServerView[] }) {
  const area = useRef<HTMLDivElement>(null)
  const length = Math.max(columnsMin, ...servers.map(({ log }) => log.length + 1))
  const indexes = Array.from({ length }, (_, i) => i + 1)
  useLayoutEffect(() => void area.current?.scrollTo(length > columnsMin ? area.current.scrollWidth : 0, 0), [length])
  const legend = (
    <small class="muted">A box has an entry's term and value. Dashed: not known to be committed. ▸ The leader's next index</small>
  )
  return (
    <Card title="Logs" class="raft-logs" tools={legend}>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
      <div ref={area} tabIndex={0}>
        <table>
          <tbody>
            <tr class="muted">
              <th scope="row">Index</th>
              {indexes.map((index) => (
                <th key={index}>{index}</th>
              ))}
            </tr>
            {servers.map((server) => (
              <tr key={server.id}>
                <th scope="row">{server.name}</th>
                {indexes.map((index) => (
                  <Entry key={index} server={server} index={index} />
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </Card>
  )
}

function Entry({ server: { log, commit, nextIndex }, index }: { server: ServerView; index: number }) {
  const entry = log[index - 1]
  if (!entry) return <td data-next={index === nextIndex} />
  const state = index <= commit ? 'committed' : 'uncommitted'
  const title = `${entry.value ? `"${entry.value}"` : "A new leader's empty entry"}, term ${entry.term}, ${state}`
  return (
    <td class={`${state} ${termTones[entry.term % termTones.length]}`} title={title} data-next={index === nextIndex}>
      <strong>{entry.term}</strong> {entry.value}
    </td>
  )
}
