/** The cluster's actors, with the buttons that take them down. */
import { Card } from '../../dashboard/ui/components/basics.js'
import type { ActorView } from '../../playground/view.js'
import { act } from './connection.js'

export function Actors({ actors }: { actors: readonly ActorView[] }) {
  const others = actors.filter(({ isInvolved }) => !isInvolved)
  const list = (some: readonly ActorView[]) => (
    <ul>
      {some.map((actor) => (
        <Actor key={actor.name} actor={actor} />
      ))}
    </ul>
  )
  return (
    <Card title="Actors" class="cluster-actors">
      <div class="scroll">
        {list(actors.filter(({ isInvolved }) => isInvolved))}
        {others.length > 0 && (
          <details>
            <summary>{others.length} more</summary>
            {list(others)}
          </details>
        )}
      </div>
    </Card>
  )
}

const meanings = { kill: 'Its supervisor restarts it', stop: 'It stays down until you start it', start: 'Start it again' }

function Actor({ actor: { name, state, restarts, isUp } }: { actor: ActorView }) {
  const button = (type: keyof typeof meanings, label: string, isDisabled = false) => (
    <button
      type="button"
      class={`small ${type === 'kill' ? 'danger' : ''}`}
      aria-label={`${label} ${name}`}
      title={meanings[type]}
      disabled={isDisabled}
      onClick={() => act({ type, actor: name })}
    >
      {label}
    </button>
  )
  const tone = !isUp ? 'bad' : state === 'dormant' ? 'neutral' : state === 'candidate' ? 'warn' : 'ok'
  const isNotable = !['running', 'dormant', 'follower'].includes(state)
  return (
    <li title={`${name}: ${state}, restarts: ${restarts}`}>
      <span class={`dot ${tone}`} />
      <span class="clip">{name}</span>
      {isNotable && <small class={`toned ${isUp ? 'accent' : 'bad'}`}>{state === 'backing-off' ? 'down' : state}</small>}
      {!isNotable && restarts > 0 && <small class="muted">↻{restarts}</small>}
      {button('kill', 'Kill', !isUp)}
      {state === 'stopped' ? button('start', 'Start') : button('stop', 'Stop')}
    </li>
  )
}
