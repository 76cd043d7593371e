/** A lab's score, and the choice of the test that the player shows. */
import './grade.css'
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { scoreOf } from '../../labs/score.js'
import type { LabOutline } from '../protocol.js'
import { outcomes } from './outcomes.js'
import { scoreText } from './progress.js'
import type { Session } from './session.js'
import { NextLink } from './verdict.js'

interface Props {
  lab: LabOutline
  session: Session
}

export function Grade({ lab, session, onChoose }: Props & { onChoose(test: number): void }) {
  const { busy, checked, test: shown, progress } = session.state.value
  const { tests } = lab
  const { results } = session
  const finished = checked?.results.length ?? 0
  const strip = useRef<HTMLElement>(null)
  useLayoutEffect(() => void strip.current?.querySelector('[aria-current=true]')?.scrollIntoView({ block: 'nearest' }), [checked, shown])
  if (busy === 'check')
    return (
      <div class="notice accent">
        Test {finished + 1} of {tests.length}: {tests[finished]?.name}… {progress?.runs ?? 0} runs so far
      </div>
    )
  // A score needs every test.
  if (results.length < tests.length) return null
  const rows = tests.flatMap((test, i) => (results[i] ? [{ ...test, ...results[i], score: scoreOf(test.points, results[i]) }] : []))
  const isFull = rows.every(({ score, points }) => score === points)
  return (
    <section ref={strip} class={`grade ${isFull ? 'ok' : 'warn'}`} aria-label="Grade">
      <header>
        <output aria-label="Score">{scoreText(lab, results)}</output>
        {isFull ? <NextLink session={session} /> : <span class="muted small">Choose a test to see its run</span>}
      </header>
      {rows.map((row, index) => (
        <button key={row.name} type="button" title={row.summary} aria-current={index === shown} onClick={() => onChoose(index)}>
          <span class="clip">{row.name}</span>
          <span class={`${outcomes[row.outcome].tone} toned number`}>
            {row.outcome} {row.score}/{row.points}
          </span>
          {row.messages && (
            <span>
              {row.messages.mean} {row.messages.mean === 1 ? 'message' : 'messages'} a run
            </span>
          )}
        </button>
      ))}
    </section>
  )
}

export function TestPicker({ lab: { tests }, session, children }: Props & { children: ComponentChildren }) {
  const { test } = session.state.value
  const result = session.results[test]
  const hasRun = Boolean(result?.counterexample ?? result?.replay)
  return (
    <>
      <div class="test-picker muted">
        Test
        <select aria-label="Test" value={test} onChange={(event) => session.showTest(event.currentTarget.selectedIndex)}>
          {tests.map(({ name }, index) => (
            <option key={name} value={index}>
              {name}
            </option>
          ))}
        </select>
        {children}
      </div>
      {result && result.outcome !== 'passed' && !hasRun && <div class="notice warn">{result.summary}</div>}
    </>
  )
}
