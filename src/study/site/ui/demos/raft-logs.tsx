/** A grid of the servers' logs, aligned by index. The Raft page and the Raft labs both use it. */
import { useLayoutEffect, useRef } from 'preact/hooks'
import { shorten } from '../../../../kernel/trace/value.js'
import { Card } from '../../../dashboard/ui/components/basics.js'
import type { LogEntry } from '../../raft/variables.js'
import './raft-logs.css'

interface Row {
  readonly name: string
  readonly log: readonly LogEntry[]
  readonly commit: number
  readonly nextIndex?: number | undefined
}

interface Props {
  title: string
  legend: string
  rows: readonly Row[]
  columnsMin: number
  /** The servers that are involved in a violation. */
  marked?: readonly string[]
  /** An index to mark and keep in view, instead of the end of the logs. */
  conflict?: number | undefined
}

const termTones = ['warn', 'accent', 'ok', 'info']
const valueCharsMax = 14

export function Logs({ title, legend, rows, columnsMin, marked = [], conflict }: Props) {
  const area = useRef<HTMLDivElement>(null)
  const length = Math.max(columnsMin, ...rows.map(({ log }) => log.length + 1))
  const indexes = Array.from({ length }, (_, i) => i + 1)
  useLayoutEffect(() => {
    const box = area.current as HTMLDivElement
    const column = box.querySelector<HTMLElement>('.conflict')
    box.scrollTo(column ? column.offsetLeft - box.clientWidth / 2 : length > columnsMin ? box.scrollWidth : 0, 0)
  }, [length, conflict])
  return (
    <Card title={title} class="raft-logs" tools={<small class="muted">{legend}</small>}>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
      <div ref={area} tabIndex={0}>
        <table>
          <tbody>
            <tr class="muted">
              <th scope="row">Index</th>
              {indexes.map((index) => (
                <th key={index} class={index === conflict ? 'conflict' : ''}>
                  {index}
                  {index === conflict && ' ≠'}
                </th>
              ))}
            </tr>
            {rows.map((row) => (
              <tr key={row.name} data-marked={marked.includes(row.name)}>
                <th scope="row">{row.name}</th>
                {indexes.map((index) => (
                  <Entry key={index} row={row} index={index} isConflict={index === conflict} />
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </Card>
  )
}

function Entry({ row: { log, commit, nextIndex }, index, isConflict }: { row: Row; index: number; isConflict: boolean }) {
  const entry = log[index - 1]
  if (!entry) return <td data-next={index === nextIndex} />
  const { term, value } = entry
  const state = index <= commit ? 'committed' : 'uncommitted'
  const title = `${value ? `"${value}"` : 'An entry without a command'}${term === undefined ? '' : `, term ${term}`}, ${state}`
  const tone = term === undefined ? 'neutral' : termTones.at(term % termTones.length)
  return (
    <td class={`${state} ${tone}`} title={title} data-next={index === nextIndex} data-conflict={isConflict && index <= commit}>
      <strong>{term}</strong> {shorten(value, valueCharsMax)}
    </td>
  )
}
