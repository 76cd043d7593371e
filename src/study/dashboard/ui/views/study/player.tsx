/** The trace viewer, with the controls and the pending events of a paused simulation in its slots. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { TraceViewer } from '../../../../../kernel/trace/viewer/viewer.js'
import { Badge } from '../../components/basics.js'
import { useShortcuts } from '../../lib/keyboard.js'
import type { Session, ShownRun } from './session.js'

const outcomes = {
  passed: { tone: 'ok', label: 'Passed' },
  failed: { tone: 'bad', label: 'Failed' },
  inconclusive: { tone: 'warn', label: 'Inconclusive' },
} as const

interface Props {
  run: ShownRun
  session: Session
}

type Move = 'step' | 'back' | 'restart' | 'incident' | 'end'

const stepDelaysMs = { Slow: 1_000, Normal: 350, Fast: 40 }
/** A key that is held down must not queue up minutes of work. */
const pendingMax = 3
const shortcuts = [['p s b f', 'Play or pause; step; back; fork']] as const

export function Player({ run, session }: Props) {
  const host = useRef<HTMLDivElement>(null)
  const viewer = useRef<TraceViewer | undefined>(undefined)
  useLayoutEffect(() => {
    if (viewer.current) viewer.current.update(run.trace)
    else if (host.current) viewer.current = new TraceViewer(host.current, run.trace, { embedded: true, shortcuts })
  }, [run.trace])
  useLayoutEffect(() => () => viewer.current?.close(), [])
  const move = (type: Move): void => {
    if (session.pending.length < pendingMax) session.send({ type, ...viewer.current?.visibility })
  }
  return (
    <div ref={host} class="study-viewer fill">
      <Controls run={run} session={session} move={move} />
      <NextEvents run={run} session={session} />
    </div>
  )
}

function Controls({ run, session, move }: Props & { move(type: Move): void }) {
  const [isPlaying, setPlaying] = useState(false)
  const [delayMs, setDelayMs] = useState(stepDelaysMs.Normal)
  const isIdle = session.pending.length === 0
  useLayoutEffect(() => {
    if (!isPlaying || !isIdle) return undefined
    if (run.over || session.error) return setPlaying(false)
    const timer = setTimeout(() => move('step'), delayMs)
    return () => clearTimeout(timer)
  }, [isPlaying, isIdle, run, delayMs])
  const once = (type: Move) => () => {
    setPlaying(false)
    move(type)
  }
  const togglePlay = (): void => {
    if (run.over && !isPlaying) move('restart')
    setPlaying(!isPlaying)
  }
  const fork = () => session.send({ type: 'fork' })
  useShortcuts({ p: togglePlay, s: once('step'), b: once('back'), f: fork })
  const isOver = run.over !== undefined
  return (
    <div slot="controls" class="row study-controls">
      <div class="row tight">
        <button type="button" title="Go back to the first message" onClick={once('restart')}>
          Rewind
        </button>
        <button type="button" title="Undo one event (b)" onClick={once('back')}>
          Back
        </button>
        <button type="button" class="primary" title="Play or pause (p)" onClick={togglePlay}>
          {isPlaying ? 'Pause' : 'Play'}
        </button>
        <button type="button" title="Run one event (s)" disabled={isOver} onClick={once('step')}>
          Step
        </button>
        <button type="button" title="Run to the next fault or violation" disabled={isOver} onClick={once('incident')}>
          Run to fault
        </button>
        <button type="button" disabled={isOver} onClick={once('end')}>
          Run to end
        </button>
        <select aria-label="Speed" value={delayMs} onChange={(event) => setDelayMs(Number(event.currentTarget.value))}>
          {Object.entries(stepDelaysMs).map(([name, ms]) => (
            <option key={name} value={ms}>
              {name}
            </option>
          ))}
        </select>
      </div>
      <div class="row tight">
        <button type="button" title="Keep this position and continue on a new branch (f)" onClick={fork}>
          Fork
        </button>
        <select
          aria-label="Branch"
          value={run.branch}
          onChange={(event) => session.send({ type: 'switch', branch: event.currentTarget.value })}
        >
          {run.branches.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </div>
      <span class="end">{!isIdle && <span class="muted loading">Simulating…</span>}</span>
      <output class="muted number" aria-label="Position">
        Step {run.events.toLocaleString('en')} · {run.at.toFixed(3)} ms
      </output>
      {run.over && <Badge tone={outcomes[run.over.outcome].tone}>{outcomes[run.over.outcome].label}</Badge>}
    </div>
  )
}

function NextEvents({ run, session }: Props) {
  // While a command is pending, the numbers belong to an earlier position.
  const choose = (number: number) => session.pending.length === 0 && session.send({ type: 'choose', number })
  return (
    <section slot="panel" class="study-next" aria-label="Next event">
      <h2>{run.over ? 'The run has ended' : 'Choose the next event'}</h2>
      {run.over?.outcome === 'inconclusive' && <p>{run.over.message}</p>}
      {run.over && <p class="muted">Go back to try another order of events.</p>}
      <ol>
        {run.next.map(({ number, type, at, text }) => {
          const [, from, to, what] = /^(\S+)>(\S+?):? (.*)/s.exec(text) ?? []
          return (
            <li key={number}>
              <button type="button" title={text} data-type={type} onClick={() => choose(number)}>
                <span class="clip">{from ? `${from} → ${to}` : text}</span>
                <span class="muted number">+{Math.max(0, at - run.at).toFixed(2)} ms</span>
                {what && <span class="clip muted">{what}</span>}
              </button>
            </li>
          )
        })}
      </ol>
      <code title="The command that replays this run">{run.replay}</code>
    </section>
  )
}
