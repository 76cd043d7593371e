/** The end of a run, and what to do next. In a lesson's original code, a failure is the student's goal. */
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { Verdict as RunVerdict } from '../../../user-actors/model/protocol.js'
import { lessonHref } from './lesson-list.js'
import { outcomes } from './outcomes.js'
import type { Session } from './session.js'

interface Advice {
  readonly tone: string
  readonly title: string
  readonly next: string
}

function adviceOf({ outcome }: RunVerdict, { lesson, state }: Session): Advice {
  const { runCode, isGiven } = state.value
  const { tone, runTitle: title } = outcomes[outcome]
  const button = lesson.lab ? 'Grade' : 'Check'
  const isOriginal = !lesson.lab && runCode === lesson.code
  if (outcome === 'inconclusive') return { tone, title, next: `press ${button} to try more runs. If that does not pass, change the code.` }
  if (outcome === 'passed')
    return isOriginal
      ? { tone: 'accent', title: 'No bug in this run', next: 'go back, and try another order of events or a fault.' }
      : { tone, title, next: `press ${button} to try many more runs.` }
  return isOriginal && !isGiven
    ? { tone: 'ok', title: 'You caused the bug', next: 'fix the code, and press Check.' }
    : { tone, title, next: `step back to see why. Then fix the code, and press ${button}.` }
}

export function Verdict({ verdict, session }: { verdict: RunVerdict; session: Session }) {
  const { property, message, operations } = verdict
  const { tone, title, next } = adviceOf(verdict, session)
  const root = useRef<HTMLOutputElement>(null)
  useLayoutEffect(() => void root.current?.scrollIntoView({ block: 'nearest' }), [verdict])
  return (
    <output ref={root} class={`verdict ${tone}`} aria-label="Verdict" tabIndex={-1}>
      <strong>
        {title}
        {property !== 'scenario' && !message.includes(property) && `: ${property}`}
      </strong>
      {/* The timeline has the details of a history. */}
      {message && <span>{operations ? message.split('\n')[0] : message}</span>}
      <span>
        <b>Next:</b> {next}
      </span>
    </output>
  )
}

export function NextLink({ session: { next } }: { session: Session }) {
  return next ? (
    <a class="next" href={lessonHref(next.name)}>
      Next: {next.title}
    </a>
  ) : null
}
