/** A history that is not linearizable. Each operation is a bar from its call to its return. */
import './timeline.css'
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { OperationView } from '../../user-actors/model/protocol.js'
import { formatInput, formatJson } from './values.js'

export function Timeline({ operations }: { operations: readonly OperationView[] }) {
  const list = useRef<HTMLOListElement>(null)
  const end = Math.max(...operations.map((one) => one.return ?? one.call + 1))
  useLayoutEffect(() => void list.current?.querySelector('.bad')?.scrollIntoView({ block: 'nearest' }), [operations])
  return (
    <>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it */}
      <ol ref={list} class="timeline scroll" aria-label="Timeline" tabIndex={0}>
        {operations.map((operation) => (
          <Row key={operation.call} operation={operation} end={end} />
        ))}
      </ol>
      <footer class="muted small">
        A bar lasts from call to return. The numbers are the longest valid order. An operation marked ✕ must come next, but returned
        something else.
      </footer>
    </>
  )
}

function Row({ operation: { input, output, call, return: returned, place, expected }, end }: { operation: OperationView; end: number }) {
  const share = (events: number): string => `${(100 * events) / (end - 1)}%`
  const result = returned === undefined ? 'no result' : output === undefined ? 'done' : formatJson(output)
  return (
    <li class={place ? 'ok' : expected === undefined ? 'later' : 'bad'}>
      <span class="mono">
        {formatInput(input)} → <b>{result}</b>
        {expected !== undefined && <b class="toned"> expected {formatJson(expected)}</b>}
      </span>
      <span>
        <span
          class="period"
          data-open={returned === undefined}
          style={{ marginLeft: share(call - 1), width: share((returned ?? end) - call) }}
        >
          {place ?? (expected !== undefined && '✕')}
        </span>
      </span>
    </li>
  )
}
