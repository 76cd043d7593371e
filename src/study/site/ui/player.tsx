/** The run: its controls, the actors, what can happen next, and what has happened. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { messageOf } from '../../../base/errors.js'
import { Dialog, Empty, Notice } from '../../dashboard/ui/components/basics.js'
import { useShortcuts } from '../../dashboard/ui/lib/keyboard.js'
import { serverNamesOf } from '../raft/servers.js'
import { Actors } from './actors.js'
import { Choices } from './choices.js'
import { TestPicker } from './grade.js'
import { History } from './history.js'
import { RaftReplay } from './raft-replay.js'
import type { Session } from './session.js'
import { Verdict } from './verdict.js'

interface Props {
  session: Session
}

/** `isWide` is set if the run fills the window. */
export function Player({ session, isWide }: Props & { isWide: boolean }) {
  const { run, runCode, warning } = session.state.value
  const root = useRef<HTMLElement>(null)
  // After a switch to another test there is briefly no run. Remembering the ring keeps the layout from jumping.
  const hasRing = useRef(false)
  if (run) hasRing.current = serverNamesOf(run).length > 0
  const hadFocus = root.current?.contains(document.activeElement)
  // A step removes the button that chose it. The keyboard continues at the next choice.
  useLayoutEffect(() => {
    if (hadFocus && document.activeElement === document.body)
      root.current?.querySelector<HTMLElement>('.verdict, .choices button')?.focus({ preventScroll: true })
  })
  if (session.awaitsConsent) return <Consent session={session} />
  const isStale = runCode !== session.code
  const isRaft = run !== undefined && hasRing.current
  const state = run && (
    <div class="position" inert={isStale}>
      {!isRaft && <Verdict run={run} session={session} />}
      <Actors run={run} session={session} />
      <Choices run={run} session={session} />
    </div>
  )
  const replay = isRaft && <RaftReplay run={run} session={session} isStale={isStale} />
  return (
    <section ref={root} class={hasRing.current ? 'player raft-lab' : 'player'} aria-label="Run">
      <div class="card now">
        <Controls session={session} />
        {session.lesson.lab && (
          <TestPicker lab={session.lesson.lab} session={session}>
            <Slider session={session} />
          </TestPicker>
        )}
        {warning && <Notice tone="warn">{warning}</Notice>}
        {isStale && <Outdated session={session} />}
        {isRaft ? !isStale && <Verdict run={run} session={session} isCompact /> : state}
      </div>
      {isRaft && isWide && replay}
      {isRaft && isWide && <div class="card raft-state">{state}</div>}
      {run && <History run={run} session={session} isStale={isStale} panels={isRaft && !isWide ? { Servers: replay, State: state } : {}} />}
    </section>
  )
}

function Consent({ session }: Props) {
  if (session.state.value.linkCode === undefined)
    return (
      <section class="card consent" aria-label="Run">
        <Empty title="The code in this link is not available" />
      </section>
    )
  return (
    <section class="card consent" aria-label="Run">
      <div class="empty">
        <strong>This link contains its own code</strong>
        <p>Read it first. It would run in a worker without access to this page or the network. Your own edit is kept.</p>
        <p>
          <button type="button" class="primary" onClick={() => session.allowLinkCode()}>
            Run this code
          </button>
        </p>
      </div>
    </section>
  )
}

function Outdated({ session }: Props) {
  const { run, busy, error } = session.state.value
  if (busy) return run ? null : <div class="empty loading">Starting the simulator…</div>
  return (
    <div class="notice accent row">
      <span class="plain">
        {error ? 'The code did not run. The error is below it.' : run ? 'The code has changed.' : 'Nothing is running.'}
      </span>
      <button type="button" class="end" onClick={() => session.replay()}>
        {run?.steps.length ? 'Replay these steps' : 'Run the code'}
      </button>
    </div>
  )
}

function Controls({ session }: Props) {
  const { run, runCode, busy, path, failure } = session.state.value
  const count = run?.steps.length ?? 0
  const isCurrent = runCode === session.code
  const canAdvance = isCurrent && !run?.verdict
  const controls = [
    { label: 'Reset', key: 'r', title: 'Go to the start', isEnabled: true, act: () => void session.restart() },
    { label: 'Back', key: 'b', title: 'Undo one step', isEnabled: isCurrent && count > 0, act: () => session.back() },
    { label: 'Step', key: 's', title: 'Redo a step, or take the default one', isEnabled: canAdvance, act: () => session.step() },
    { label: 'Run to end', key: 'e', title: 'Take the remaining steps', isEnabled: canAdvance, act: () => session.finish() },
  ]
  const toViolation = (): void => void (failure && session.jump(session.violationStep ?? 0))
  useShortcuts({ ...Object.fromEntries(controls.map(({ key, act }) => [key, act])), v: toViolation })
  return (
    <header class="controls">
      {controls.map(({ label, key, title, isEnabled, act }) => (
        <button key={key} type="button" title={`${title} (${key})`} aria-keyshortcuts={key} aria-disabled={!isEnabled} onClick={act}>
          {label}
        </button>
      ))}
      {busy === 'play' && (
        <button type="button" class="danger loading" onClick={() => session.stop()}>
          Stop
        </button>
      )}
      <output class="end muted number" aria-label="Position">
        Step {count}
        {session.lesson.lab && count < path.length && ` of ${path.length}`}
      </output>
      <Share session={session} isEnabled={isCurrent} />
    </header>
  )
}

function Slider({ session }: Props) {
  const { run, runCode, path, target = run?.steps.length ?? 0 } = session.state.value
  // The arrow keys skip the grader's steps, as Back and Step do.
  const onKeyDown = (event: KeyboardEvent): void => {
    if (!event.key.startsWith('Arrow')) return
    event.preventDefault()
    if (event.key === 'ArrowLeft' || event.key === 'ArrowDown') session.back()
    else if (target < path.length) session.step()
  }
  return (
    <input
      type="range"
      aria-label="Step of the run"
      max={path.length}
      value={target}
      disabled={runCode !== session.code || path.length === 0}
      onKeyDown={onKeyDown}
      onInput={(event) => session.jump(event.currentTarget.valueAsNumber)}
    />
  )
}

function Share({ session, isEnabled }: Props & { isEnabled: boolean }) {
  const [shared, setShared] = useState<{ link?: string; note: string } | undefined>(undefined)
  async function share(): Promise<void> {
    const link = await session.link()
    // A page that is served over plain HTTP has no clipboard.
    const isCopied = await navigator.clipboard?.writeText(link).then(
      () => true,
      () => false,
    )
    setShared({
      link,
      note: `${isCopied ? 'Copied. ' : ''}This link replays the run${link.includes('&code=') ? ', and contains your code' : ''}.`,
    })
  }
  return (
    <>
      <button type="button" disabled={!isEnabled} onClick={() => share().catch((error) => setShared({ note: messageOf(error) }))}>
        Share
      </button>
      {shared && (
        <Dialog title="Share this run" onClose={() => setShared(undefined)}>
          <p>{shared.note}</p>
          {shared.link && (
            <input class="mono" aria-label="Link" readOnly value={shared.link} onFocus={(event) => event.currentTarget.select()} />
          )}
        </Dialog>
      )}
    </>
  )
}
