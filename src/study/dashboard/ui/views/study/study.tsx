/** The Study view: pick a lesson or a seed, and step through its simulation. */
import { useLayoutEffect, useState } from 'preact/hooks'
import type { Catalog } from '../../../../protocol.js'
import { Empty, Notice } from '../../components/basics.js'
import { moveBetweenLinks } from '../../lib/focus.js'
import { href, setParams, useRoute } from '../../lib/router.js'
import { Player } from './player.js'
import { useSession } from './session.js'
import './study.css'

export function StudyView() {
  const [attempt, setAttempt] = useState(0)
  return <Study key={attempt} onRetry={() => setAttempt(attempt + 1)} />
}

function Study({ onRetry }: { onRetry(): void }) {
  const session = useSession()
  const { catalogue, run, error, pending } = session
  const { scenario, seed, fixed, lesson = scenario ? undefined : 'lost-update' } = useRoute().params
  useLayoutEffect(() => session.send({ type: 'open', lesson, scenario, seed, fixed: Boolean(fixed) }), [lesson, scenario, seed, fixed])
  if (session.ended)
    return (
      <Empty title={error ?? 'The simulator stopped'}>
        <button type="button" onClick={onRetry}>
          Try again
        </button>
      </Empty>
    )
  if (!catalogue) return <div class="empty loading">Starting the simulator…</div>
  const isOpening = pending.some(({ type }) => type === 'open')
  return (
    <div class="study fill">
      <Picker catalogue={catalogue} lesson={lesson} />
      <section class="card" aria-label="Run" aria-busy={pending.length > 0}>
        {error && !isOpening && <Notice>{error}</Notice>}
        {isOpening ? <div class="empty loading">Simulating…</div> : run && <Player key={run.run} run={run} session={session} />}
      </section>
    </div>
  )
}

function Picker({ catalogue: { lessons, scenarios }, lesson }: { catalogue: Catalog; lesson: string | undefined }) {
  const { scenario, seed, fixed } = useRoute().params
  const current = lessons.find(({ name }) => name === lesson)
  const tabStop = [...lessons, ...scenarios].find(({ name }) => name === (lesson ?? scenario)) ?? lessons[0]
  const tabIndexOf = (name: string) => (name === tabStop?.name ? 0 : -1)
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    setParams({ seed: String(new FormData(event.target as HTMLFormElement).get('seed')).trim() })
  }
  return (
    <div class="card study-picker">
      <nav class="scroll" aria-label="Runs" onKeyDown={moveBetweenLinks}>
        <h2>Lessons</h2>
        {lessons.map(({ name, title }) => (
          <a key={name} href={href('study', { lesson: name })} tabIndex={tabIndexOf(name)} aria-current={name === lesson}>
            {title}
          </a>
        ))}
        <h2>Cluster scenarios</h2>
        {scenarios.map(({ name, description }) => (
          <a
            key={name}
            href={href('study', { scenario: name, seed })}
            title={description}
            tabIndex={tabIndexOf(name)}
            aria-current={name === scenario}
          >
            {name}
          </a>
        ))}
      </nav>
      <form class="pad stack" onSubmit={submit}>
        <div class="row">
          <label>
            Seed <input key={seed} name="seed" defaultValue={seed ?? ''} placeholder="1" autocomplete="off" />
          </label>
          <button type="submit">Run</button>
        </div>
        {current && (
          <label>
            <input type="checkbox" checked={Boolean(fixed)} onChange={() => setParams({ fixed: fixed ? undefined : '1' })} /> Apply the fix
          </label>
        )}
        <p class="muted">
          {current ? (fixed ? current.repair : `The bug: ${current.bug}.`) : scenarios.find(({ name }) => name === scenario)?.description}
        </p>
      </form>
    </div>
  )
}
