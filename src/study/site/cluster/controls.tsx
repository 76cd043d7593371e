/** Play, step, speed, the timeline and the link. The demos' pages use them too. */
import { useState } from 'preact/hooks'
import { Dialog } from '../../dashboard/ui/components/basics.js'
import { useShortcuts } from '../../dashboard/ui/lib/keyboard.js'
import { useRoute } from '../../dashboard/ui/lib/router.js'
import { limits } from '../../playground/limits.js'
import type { Command, PlayerState, Shown } from '../../playground/player.js'

export type Control = Exclude<Command, { type: 'open' | 'act' | 'select' }>

/** Such as 1:05.250. */
export const formatTime = (ms: number): string => `${Math.floor(ms / 60_000)}:${((ms % 60_000) / 1000).toFixed(3).padStart(6, '0')}`

interface Props {
  state: Pick<PlayerState, 'isPlaying' | 'replay'>
  shown: Pick<Shown, 'at' | 'end' | 'ended' | 'marks' | 'link'>
  send(control: Control): void
}

export function Controls({
  state,
  shown,
  send,
  speed,
  speeds,
  stepTitle,
}: Props & { speed: number; speeds: readonly number[]; stepTitle: string }) {
  const { isPlaying, replay } = state
  const isBlocked = replay !== undefined || shown.ended !== undefined
  const toggle = (): void => send({ type: isPlaying ? 'pause' : 'play' })
  const step = (): void => send({ type: 'step' })
  useShortcuts(isBlocked ? {} : { p: toggle, s: step })
  return (
    <section class="card cluster-controls" aria-label="Controls">
      <button type="button" class="primary" title="Play or pause (p)" aria-keyshortcuts="p" disabled={isBlocked} onClick={toggle}>
        <span class={isPlaying ? 'icon-pause' : 'icon-play'} />
        {isPlaying ? 'Pause' : 'Play'}
      </button>
      <button type="button" title={`${stepTitle} (s)`} aria-keyshortcuts="s" disabled={isBlocked} onClick={step}>
        Step
      </button>
      <select
        aria-label="Speed"
        value={speed}
        onChange={({ currentTarget }) => send({ type: 'speed', speed: Number(currentTarget.value) })}
      >
        {speeds.map((one) => (
          <option key={one} value={one}>
            {one}×
          </option>
        ))}
      </select>
      <Timeline state={state} shown={shown} send={send} />
      <CopyLink link={shown.link} />
    </section>
  )
}

function Timeline({ state: { isPlaying, replay }, shown: { at, end, marks }, send }: Props) {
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
        {marks.map((mark, i) => (
          <button
            type="button"
            key={i}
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
  const { view } = useRoute()
  const [isCopied, setCopied] = useState(false)
  const [uncopied, setUncopied] = useState<string>()
  const copy = async (): Promise<void> => {
    const url = `${location.href.split('#')[0]}#/${view}?${link}`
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

export function RunFacts({ shown: { seed, events, hash, linkHash }, send }: { shown: Shown; send(command: Command): void }) {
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
