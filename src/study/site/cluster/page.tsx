/** A whole simulated Kubernetes cluster. The address always holds the link to the last paused moment or action. */
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks'
import { Empty, Notice } from '../../dashboard/ui/components/basics.js'
import { useStore } from '../../dashboard/ui/lib/store.js'
import type { PlayerState, Shown } from '../../playground/player.js'
import { Actors } from './actors.js'
import { Apply } from './apply.js'
import { hasPast, isStarted, player, send, speed } from './connection.js'
import { Controls, RunFacts } from './controls.js'
import { Feed } from './feed.js'
import { Inspector } from './inspector.js'
import { Nodes, Workloads } from './objects.js'
import './cluster.css'
import './panels.css'

export interface PageProps {
  params: URLSearchParams
  setParams(next: URLSearchParams): void
}

/** Shown while a new cluster starts, so that the user can already edit. The worker queues their commands. */
const starting: Shown = {
  ...{ seed: '', at: 0, end: 0, events: 0, hash: '', link: '', marks: [] },
  ...{ ended: undefined, linkHash: undefined, applied: undefined, details: undefined },
  view: { nodes: [], pods: [], workloads: [], actors: [], feed: [], earlier: 0, lastAction: undefined },
}

export function ClusterPage(props: PageProps) {
  const state = useStore(player)
  const isReplay = useStore(hasPast)
  useLink(props, state)
  const { shown, error, replay } = state
  if (!shown && error)
    return (
      <div class="cluster-failed">
        <Notice>{error.message}</Notice>
        <button type="button" class="primary" onClick={() => send({ type: 'open', link: '' })}>
          Start a new cluster
        </button>
      </div>
    )
  if (!shown && isReplay)
    return (
      <Empty title="Replaying the link…">
        <progress value={replay?.progress ?? 0} />
      </Empty>
    )
  return <Playground state={state} shown={shown ?? starting} />
}

/** The address may order the parameters differently. */
export function sorted(link: URLSearchParams | string): string {
  const params = new URLSearchParams(link)
  params.sort()
  return params.toString()
}

/** Opens a link that comes from outside, and writes the session's own link into the address. */
function useLink({ params, setParams }: PageProps, { shown, isPlaying }: PlayerState): void {
  const given = sorted(params)
  const written = useRef<string>(undefined)
  useLayoutEffect(() => {
    const isCurrent = given === written.current || (isStarted() && ['', sorted(shown?.link ?? '')].includes(given))
    if (isCurrent) return
    written.current = undefined
    send({ type: 'open', link: given })
  }, [given])
  // Browsers limit how often the address can change, so playing alone does not change it.
  useEffect(() => {
    if (!shown) return
    written.current = sorted(shown.link)
    setParams(new URLSearchParams(shown.link))
  }, [isPlaying ? shown?.view.lastAction?.at : shown?.link])
  useEffect(() => () => void (player.value.isPlaying && send({ type: 'pause' })), [])
}

function Playground({ state, shown }: { state: PlayerState; shown: Shown }) {
  const { view, details, ended, linkHash, hash } = shown
  const isReplaying = state.replay !== undefined
  return (
    <div class="cluster">
      <Controls
        state={state}
        shown={shown}
        send={send}
        speed={useStore(speed)}
        speeds={[0.01, 0.1, 1, 10, 60]}
        stepTitle="Run to the next line of the feed"
      />
      {ended && <Notice tone="warn">{ended}. Rewind, or start over.</Notice>}
      {linkHash && linkHash !== hash && (
        <Notice tone="warn">
          This replay differs from the run that made the link, whose hash was {linkHash}. A link replays only in the version of Troupe that
          made it.
        </Notice>
      )}
      <div class="cluster-panels" inert={isReplaying}>
        <div class="cluster-side">
          <Apply shown={shown} error={state.error} isHidden={details !== undefined} />
          {details && <Inspector details={details} />}
        </div>
        {shown === starting ? (
          <div class="card cluster-nodes">
            <Empty title="Starting the cluster in this browser…" />
          </div>
        ) : (
          <Nodes view={view} selected={details?.ref} />
        )}
        <Workloads view={view} selected={details?.ref} />
        <Actors actors={view.actors} />
        <Feed view={view} />
      </div>
      <RunFacts key={shown.seed} shown={shown} send={send} />
    </div>
  )
}
