/** The end of a run, and what to do next. In a lesson's original code, a failure is the student's goal. */
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { ModelRun, Verdict as RunVerdict } from '../../user-actors/model/protocol.js'
import { lessonHref } from './lesson-list.js'
import { outcomes } from './outcomes.js'
import type { Session } from './session.js'
import { formatInput, formatJson } from './values.js'

interface Advice {
  readonly tone: string
  readonly title: string
  readonly next: string
}

function adviceOf({ outcome }: RunVerdict, { lesson, state }: Session): Advice {
  const { runCode, isGiven, path } = state.value
  const { tone, runTitle: title } = outcomes[outcome]
  const button = lesson.lab ? 'Grade' : 'Check'
  const isOriginal = !lesson.lab && runCode === lesson.code
  if (outcome === 'inconclusive') return { tone, title, next: `press ${button} to try more runs. If that does not pass, change the code.` }
  if (outcome === 'passed')
    return isOriginal
      ? { tone: 'accent', title: 'No bug in this run', next: 'go back, and try another order of events or a fault.' }
      : { tone, title, next: `press ${button} to try many more runs.` }
  if (path.length === 0) return { tone, title, next: `fix what the actors do when they start, and press ${button}.` }
  return isOriginal && !isGiven
    ? { tone: 'ok', title: 'You caused the bug', next: 'fix the code, and press Check.' }
    : { tone, title, next: `step back to see why. Then fix the code, and press ${button}.` }
}

/** In a lab, a failure stays in view at every step of its run. */
export function Verdict({ run, session, isCompact = false }: { run: ModelRun; session: Session; isCompact?: boolean }) {
  const { lesson, state, violationStep = 0 } = session
  const verdict = run.verdict ?? (lesson.lab && state.value.failure?.verdict)
  if (!verdict) return null
  const text = headline(verdict, isCompact)
  if (run.verdict || run.steps.length >= violationStep) return <Outcome verdict={verdict} text={text} session={session} />
  return (
    <div class="verdict ahead neutral">
      <strong>This run fails at step {violationStep}</strong>
      <span>{text}</span>
      <span>
        <Involved session={session} />
        <button type="button" class="small" aria-keyshortcuts="v" title="Shortcut: v" onClick={() => session.jump(violationStep)}>
          Go to the violation
        </button>
      </span>
    </div>
  )
}

/** The text of a verdict. For a history that is not linearizable, it names only one wrong result, because the timeline has the details. */
function headline({ message, operations }: RunVerdict, isCompact: boolean): string {
  if (!operations) return isCompact ? message.replace(/\n\s*/g, ' · ') : message
  const [title] = message.split('\n')
  const { input = '', output = '', expected } = operations.find((one) => one.expected !== undefined && one.output !== undefined) ?? {}
  return expected === undefined
    ? `${title}`
    : `${title}: ${formatInput(input)} returned ${formatJson(output)}, expected ${formatJson(expected)}`
}

function Involved({ session: { involved } }: { session: Session }) {
  return involved.length === 0 ? null : (
    <>
      <b>Involved:</b> {involved.join(', ')}.{' '}
    </>
  )
}

function Outcome({ verdict, text, session }: { verdict: RunVerdict; text: string; session: Session }) {
  const { property, message } = verdict
  const { tone, title, next } = adviceOf(verdict, session)
  const root = useRef<HTMLOutputElement>(null)
  useLayoutEffect(() => void root.current?.scrollIntoView({ block: 'nearest' }), [verdict])
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <output ref={root} class={`verdict ${tone}`} aria-label="Verdict" tabIndex={0}>
      <strong>
        {title}
        {property !== 'scenario' && !message.includes(property) && `: ${property}`}
      </strong>
      {text && <span>{text}</span>}
      <span>
        <Involved session={session} />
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
