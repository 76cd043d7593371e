/** Each actor with its state. What the last step changed is marked. */
import type { ActorView, ModelRun } from '../../../user-actors/model/protocol.js'
import { ChoiceButton } from './choices.js'
import type { Session } from './session.js'
import { formatValue } from './values.js'

interface Props {
  run: ModelRun
  session: Session
}

export function Actors({ run, session }: Props) {
  return (
    <ul class="actors" aria-label="Actors">
      {run.actors.map((actor) => (
        <Actor key={actor.name} actor={actor} run={run} session={session} />
      ))}
    </ul>
  )
}

function Actor({ actor: { name, up, state, changed }, run, session }: Props & { actor: ActorView }) {
  const choices = run.choices.filter(({ actor, type }) => actor === name && (type === 'crash' || type === 'restart'))
  const keys = [...new Set([...Object.keys(state), ...changed])]
  return (
    <li class={`actor ${up ? 'ok' : 'bad down'}`} aria-label={name} aria-current={run.steps.at(-1)?.actor === name}>
      <div class="actor-name">
        <span class="dot" />
        <strong class="clip">{name}</strong>
        {!up && <span class="toned">down</span>}
        {choices.map((choice) => (
          <ChoiceButton key={choice.type} choice={choice} session={session} />
        ))}
      </div>
      {keys.length > 0 && (
        <dl class="mono">
          {keys.map((key) => (
            <div key={key} class={changed.includes(key) ? 'changed' : ''}>
              <dt>{key}</dt> <dd>{changed.includes(key) ? <mark>{formatValue(state[key])}</mark> : formatValue(state[key])}</dd>
            </div>
          ))}
        </dl>
      )}
    </li>
  )
}
