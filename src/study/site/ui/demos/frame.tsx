/** The parts that all demo pages share: the controls, the settings, the event feed, and the link in the address bar. */
import type { ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useMemo, useRef } from 'preact/hooks'
import { Card, Empty, Notice } from '../../../dashboard/ui/components/basics.js'
import { useStore } from '../../../dashboard/ui/lib/store.js'
import { formatDemoLink } from '../../../playground/demos/link.js'
import { limits } from '../../../playground/limits.js'
import { Controls } from '../../cluster/controls.js'
import { FeedLine, FeedList } from '../../cluster/feed.js'
import { type PageProps, sorted } from '../../cluster/page.js'
import type { DemoPlayer, Moment } from './player.js'
import './frame.css'

interface Props<View> extends PageProps {
  player: DemoPlayer<View>
  name: string
  speeds: readonly number[]
  /** Tells the user what to do first. It is shown until the first event. */
  hint: string
  children(moment: Moment<View>): ComponentChildren
}

export function DemoFrame<View>({ player, name, speeds, hint, children, ...address }: Props<View>) {
  const { isPlaying, error, moment } = useStore(player.state)
  const speed = useStore(player.speed)
  useLink(player, address)
  if (!moment && !error) return <div class="empty loading">Loading…</div>
  if (!moment)
    return (
      <div class="cluster-failed">
        <Notice>{error}</Notice>
        <button type="button" class="primary" onClick={() => player.open('')}>
          Start over
        </button>
      </div>
    )
  const { link, end, ended } = moment
  const marks = link.actions.map(({ at, type, target }) => ({ at, text: `${type} ${target}` }))
  return (
    <div class="cluster demo">
      <Controls
        state={{ isPlaying, replay: undefined }}
        shown={{ at: link.at, end, ended, marks, link: formatDemoLink(link) }}
        {...{ speed, speeds }}
        stepTitle="Run to the next change"
        send={(control) => player.send(control)}
      />
      <Settings player={player} moment={moment} />
      <div class={`demo-panels ${name}`}>
        {children(moment)}
        <Card title="Feed" class="cluster-feed" tools={<small class="muted">Select a time to rewind</small>}>
          {moment.events.length === 0 ? <Empty title="Nothing has happened yet">{hint}</Empty> : <Events player={player} moment={moment} />}
          {(ended || error) && <Notice tone="warn">{ended ? `${ended}. Rewind, or start over` : error}.</Notice>}
        </Card>
      </div>
    </div>
  )
}

const addressDelayMs = 350

/**
 * Keeps the run and the address bar in sync. It opens a link that the user navigates to, and writes the run's own link into the address.
 * The run is kept while the user visits another page.
 */
function useLink<View>(player: DemoPlayer<View>, { params, setParams }: PageProps): void {
  const { moment, isPlaying } = player.state.value
  const given = sorted(params)
  const own = moment && sorted(formatDemoLink(moment.link))
  const seen = useRef<string>(undefined)
  useLayoutEffect(() => {
    if (given === seen.current) return
    seen.current = given
    if (!moment || (given !== '' && given !== own)) player.open(given)
  }, [given])
  // Browsers limit how often the address can change. So the update is debounced, and during play only a new action triggers it.
  useLayoutEffect(() => {
    const { hash } = location
    const timer = setTimeout(() => {
      if (!own || location.hash !== hash) return
      seen.current = own
      setParams(new URLSearchParams(own))
    }, addressDelayMs)
    return () => clearTimeout(timer)
  }, [isPlaying ? moment?.link.actions : own, given === ''])
  useEffect(() => () => void (player.state.value.isPlaying && player.send({ type: 'pause' })), [])
}

interface Part<View> {
  player: DemoPlayer<View>
  moment: Moment<View>
}

function Settings<View>({ player, moment: { link } }: Part<View>) {
  const form = useRef<HTMLFormElement>(null)
  const startOver = (event: SubmitEvent): void => {
    event.preventDefault()
    const fields = [...new FormData(event.currentTarget as HTMLFormElement)]
    player.open(new URLSearchParams(fields as [string, string][]).toString())
  }
  return (
    <form ref={form} class="cluster-facts" aria-label="Settings" onSubmit={startOver}>
      {Object.entries(player.demo.settings).map(([name, { label, values }]) => (
        <label key={name} title="A change starts a new run">
          {label}
          <select name={name} value={link.settings[name]} onChange={() => form.current?.requestSubmit()}>
            {values.map((value) => (
              <option key={value}>{value}</option>
            ))}
          </select>
        </label>
      ))}
      <label class="end">
        Seed <input key={link.seed} name="seed" defaultValue={link.seed} required maxLength={limits.seedCharacters} size={8} />
      </label>
      <button type="submit">Start over</button>
    </form>
  )
}

const eventsShown = 200

function Events<View>({ player, moment: { events, link } }: Part<View>) {
  const earlier = Math.max(0, events.length - eventsShown)
  const lines = useMemo(
    () =>
      events.slice(earlier).map(({ at, actor, text, tone }, i) => (
        <FeedLine key={earlier + i} class={`is-remark ${tone}`} at={at} who={actor} onRewind={() => player.send({ type: 'seek', at })}>
          <span>{text}</span>
        </FeedLine>
      )),
    [events.at(-1)],
  )
  return (
    <FeedList earlier={earlier} lastAction={link.actions}>
      {lines}
    </FeedList>
  )
}

interface ButtonProps {
  label: string
  /** Completes the label for a screen reader. */
  target: string
  title: string
  isDisabled?: boolean
  onClick(): void
}

/** A button that uses `aria-disabled`, so that it keeps the keyboard focus when the playing run disables it. */
export function ActionButton({ label, target, title, isDisabled = false, onClick }: ButtonProps) {
  return (
    <button
      type="button"
      class="small"
      aria-label={`${label} ${target}`}
      title={title}
      aria-disabled={isDisabled}
      onClick={() => isDisabled || onClick()}
    >
      {label}
    </button>
  )
}
