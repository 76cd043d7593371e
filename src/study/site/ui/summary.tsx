/**
 * A failed run as the terminal prints it, with routine steps folded and the values that changed. A click on an entry jumps to that step.
 */
import { useLayoutEffect, useRef } from 'preact/hooks'
import { foldText, remarksAfter } from '../../user-actors/model/explain/lines.js'
import type { Explanation } from '../../user-actors/model/protocol.js'
import './summary.css'

interface Props {
  explanation: Explanation
  /** The number of steps that have been taken. */
  count: number
  onJump(count: number): void
}

export function Summary({ explanation, count, onJump }: Props) {
  const { start, steps, values, valuesTitle } = explanation
  const list = useRef<HTMLOListElement>(null)
  // The entry of the current step. The grader's steps have no entry, so this may be the entry of an earlier step.
  const reached = steps.findLastIndex(({ first }) => first <= count)
  useLayoutEffect(
    () => void list.current?.querySelectorAll('button')[reached]?.scrollIntoView({ block: 'nearest' }),
    [explanation, reached],
  )
  return (
    <ol ref={list} class="steps run-summary scroll" aria-label="Summary">
      {start && (
        <li>
          <p>{start}</p>
        </li>
      )}
      {steps.map((entry) => {
        const { first, last, text, changes } = entry
        return (
          <li key={first}>
            <button type="button" aria-current={first <= count && count <= last} onClick={() => onJump(last)}>
              <span class="muted number">{first === last ? first : '…'}</span>
              <span class={first === last ? '' : 'muted'}>
                {first === last ? text : foldText(entry)}
                {changes && <span class="mono">{changes}</span>}
              </span>
            </button>
            {remarksAfter(last, explanation).map((remark) => (
              <p key={remark}>{remark}</p>
            ))}
          </li>
        )
      })}
      {values.length > 0 && (
        <li>
          <p>
            {valuesTitle}:
            {values.map((line) => (
              <span key={line} class="mono">
                {line}
              </span>
            ))}
          </p>
        </li>
      )}
    </ol>
  )
}
