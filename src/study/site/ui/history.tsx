/** What has happened: a sequence diagram, the list of steps, a failure's summary, or the timeline of a history that is not linearizable. */
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { TraceViewer } from '../../../kernel/trace/viewer/viewer.js'
import type { ModelRun } from '../../user-actors/model/protocol.js'
import type { Session } from './session.js'
import { Summary } from './summary.js'
import { Timeline } from './timeline.js'

interface Props {
  run: ModelRun
  session: Session
}

interface HistoryProps extends Props {
  isStale: boolean
  /** Views that have no room of their own in this layout, by name. Their tabs come first. */
  panels?: Readonly<Record<string, ComponentChildren>>
}

export function History({ run, session, isStale, panels = {} }: HistoryProps) {
  const { failure, path } = session.state.value
  const operations = failure?.verdict?.operations
  const explanation = failure?.explanation
  const isFolded = explanation !== undefined && explanation.steps.length < path.length
  const tabs = [...Object.keys(panels), ...(operations ? ['Timeline'] : []), 'Diagram', 'Steps', ...(explanation ? ['Summary'] : [])]
  const [chosen, setTab] = useState('')
  const tab = tabs.includes(chosen) ? chosen : isFolded && tabs[0] === 'Diagram' ? 'Summary' : (tabs[0] as string)
  const changeSeed = (event: SubmitEvent): void => {
    event.preventDefault()
    void session.restart(String(new FormData(event.target as HTMLFormElement).get('seed')).trim() || '1')
  }
  return (
    <section class="card history" aria-label="History" inert={isStale}>
      <header>
        <fieldset class="segments" aria-label="View">
          {tabs.map((name) => (
            <button key={name} type="button" aria-pressed={name === tab} onClick={() => setTab(name)}>
              {name}
            </button>
          ))}
        </fieldset>
        <form class="row end small muted" onSubmit={changeSeed}>
          <label title="Seeds the actors' random numbers. Enter starts a new run.">
            Seed <input key={run.seed} name="seed" size={3} maxLength={64} defaultValue={run.seed} autocomplete="off" />
          </label>
          <output class="mono" aria-label="Hash" title="A hash of the run. It is the same on Node.">
            {run.hash}
          </output>
        </form>
      </header>
      {panels[tab]}
      {tab === 'Timeline' && operations && <Timeline operations={operations} />}
      {tab === 'Diagram' && <Diagram run={run} />}
      {tab === 'Steps' && <Steps run={run} session={session} />}
      {tab === 'Summary' && explanation && (
        <Summary explanation={explanation} count={run.steps.length} onJump={(count) => session.jump(count)} />
      )}
    </section>
  )
}

function Diagram({ run: { trace } }: { run: ModelRun }) {
  const host = useRef<HTMLDivElement>(null)
  const viewer = useRef<TraceViewer | undefined>(undefined)
  useLayoutEffect(() => {
    viewer.current ??= new TraceViewer(host.current as HTMLElement, trace, { compact: true, showsState: false })
    viewer.current.update(trace)
  }, [trace])
  useLayoutEffect(() => () => viewer.current?.close(), [])
  return <div ref={host} class="fill" />
}

function Steps({ run, session }: Props) {
  const list = useRef<HTMLOListElement>(null)
  const count = run.steps.length
  useLayoutEffect(() => void list.current?.children[count]?.scrollIntoView({ block: 'nearest' }), [run])
  return (
    <ol ref={list} class="steps scroll" aria-label="Steps">
      {[{ text: 'Start', cost: undefined, isHidden: false }, ...session.state.value.path].map(({ text, cost, isHidden }, index) => (
        <li key={index} hidden={isHidden && index !== count}>
          <button type="button" class={index > count ? 'undone' : ''} aria-current={index === count} onClick={() => session.jump(index)}>
            <span class="muted number">{index}</span>
            <span class={cost ? 'bad toned' : ''}>{text}</span>
          </button>
        </li>
      ))}
    </ol>
  )
}
