/** Play, step, speed, the timeline and the link. */
import { useState } from 'preact/hooks'
import { Dialog } from '../../dashboard/ui/components/basics.js'
import { Store, useStore } from '../../dashboard/ui/lib/store.js'
import { limits } from '../../playground/limits.js'
import type { PlayerState, Shown } from '../../playground/player.js'
import { send } from './connection.js'

const speeds = [0.01, 0.1, 1, 10, 60]
const speed = new Store(1)

/** Such as 1:05.250. */
export const formatTime = (ms: number): string => `${Math.floor(ms / 60_000)}:${((ms % 60_000) / 1000).toFixed(3).padStart(6, '0')}`

interface Props {
  state: PlayerState
  shown: Shown
}

export function Controls({ state, shown }: Props) {
  const { isPlaying, replay } = state
  const isBlocked = replay !== undefined || shown.ended !== undefined
  const setSpeed = (next: number): void => {
    speed.set(next)
    send({ type: 'speed', speed: next })
  }
  return (
    <section class="card cluster-controls" aria-label="Controls">
      <button type="button" class="primary" disabled={isBlocked} onClick={() => send({ type: isPlaying ? 'pause' : 'play' })}>
        <span class={isPlaying ? 'icon-pause' : 'icon-play'} />
        {isPlaying ? 'Pause' : 'Play'}
      </button>
      <button type="button" title="Run to the next line of the feed" disabled={isBlocked} onClick={() => send({ type: 'step' })}>
        Step
      </button>
      <select aria-label="Speed" value={useStore(speed)} onChange={({ currentTarget }) => setSpeed(Number(currentTarget.value))}>
        {speeds.map((one) => (
          <option key={one} value={one}>
            {one}×
          </option>
        ))}
      </select>
      <Timeline state={state} shown={shown} />
      <CopyLink link={shown.link} />
    </section>
  )
}

function Timeline({ state: { isPlaying, replay }, shown: { at, end, marks } }: Props) {
  const [dragged, setDragged] = useState<number>()
  const position = dragged ?? replay?.to ?? at
  const drag = (to: number): void => {
    if (isPlaying) send({ type: 'pause' })
    setDragged(to)
  }
  const seek = (to: number): void => {
    setDragged(undefined)
    send({ type: 'seek', at: to })
  }
  return (
    <>
      <output class="cluster-time" aria-label="Virtual time" aria-live="off">
        {formatTime(position)}
      </output>
      <div class="cluster-timeline">
        {marks.map((mark) => (
          <button
            type="button"
            key={mark.at}
            class={mark.at > at ? 'ahead' : ''}
            style={{ left: `calc(8px + (100% - 16px) * ${mark.at / Math.max(1, end)})` }}
            title={`Go to ${formatTime(mark.at)}: ${mark.text}`}
            onClick={() => seek(mark.at)}
          />
        ))}
        <input
          type="range"
          aria-label="Timeline"
          aria-valuetext={formatTime(position)}
          max={end}
          value={position}
          disabled={end === 0}
          onInput={({ currentTarget }) => drag(currentTarget.valueAsNumber)}
          onChange={({ currentTarget }) => seek(currentTarget.valueAsNumber)}
          onPointerUp={({ currentTarget }) => currentTarget.valueAsNumber === at && setDragged(undefined)}
        />
      </div>
      {replay && (
        <span class="cluster-replaying" role="status">
          Replaying from the start… <progress value={replay.progress} />
        </span>
      )}
    </>
  )
}

function CopyLink({ link }: { link: string }) {
  const [isCopied, setCopied] = useState(false)
  const [uncopied, setUncopied] = useState<string>()
  const copy = async (): Promise<void> => {
    const url = `${location.href.split('#')[0]}#/cluster?${link}`
    try {
      await navigator.clipboard.writeText(url)
      setCopied(true)
      setTimeout(() => setCopied(false), 2_000)
    } catch {
      // A page that is served over plain HTTP has no clipboard.
      setUncopied(url)
    }
  }
  return (
    <>
      <button type="button" class="cluster-copy" disabled={!link} onClick={copy}>
        {isCopied ? 'Copied' : 'Copy link'}
      </button>
      {uncopied && (
        <Dialog title="Link to this moment" onClose={() => setUncopied(undefined)}>
          <p>This page cannot use the clipboard. Copy the link from here.</p>
          <input aria-label="Link" readOnly autofocus value={uncopied} onFocus={({ currentTarget }) => currentTarget.select()} />
        </Dialog>
      )}
    </>
  )
}

export function RunFacts({ shown: { seed, events, hash, linkHash } }: { shown: Shown }) {
  const startOver = (event: SubmitEvent): void => {
    event.preventDefault()
    const next = String(new FormData(event.currentTarget as HTMLFormElement).get('seed'))
    send({ type: 'open', link: new URLSearchParams({ seed: next }).toString() })
  }
  return (
    <form class="cluster-facts" onSubmit={startOver}>
      <label>
        Seed <input name="seed" defaultValue={seed} required maxLength={limits.seedCharacters} size={8} />
      </label>
      <button type="submit">Start over</button>
      <span class="end">{events.toLocaleString('en')} simulator events</span>
      <span>
        Hash{' '}
        <output class="mono" aria-label="Hash" aria-live="off">
          {hash}
        </output>
      </span>
      {linkHash === hash && <span class="badge ok">same as the link</span>}
    </form>
  )
}
