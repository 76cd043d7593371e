/** Each actor with its state. What the last step changed is marked, and so are the actors involved in a failure, which come first. */
import { Badge } from '../../dashboard/ui/components/basics.js'
import type { ActorView, ModelRun } from '../../user-actors/model/protocol.js'
import { ChoiceButton } from './choices.js'
import type { Session } from './session.js'
import { formatValue } from './values.js'

interface Props {
  run: ModelRun
  session: Session
}

export function Actors({ run, session }: Props) {
  const rank = ({ name }: ActorView): number => (session.involved.includes(name) ? 0 : 1)
  return (
    <ul class="actors" aria-label="Actors">
      {run.actors
        .toSorted((a, b) => rank(a) - rank(b))
        .map((actor) => (
          <Actor key={actor.name} actor={actor} run={run} session={session} />
        ))}
    </ul>
  )
}

function Actor({ actor: { name, up, state, changed }, run, session }: Props & { actor: ActorView }) {
  const choices = run.choices.filter(({ actor, type }) => actor === name && (type === 'crash' || type === 'restart'))
  const keys = [...new Set([...Object.keys(state), ...changed])]
  const isInvolved = session.involved.includes(name)
  return (
    <li
      data-marked={isInvolved}
      class={`actor ${up ? 'ok' : 'bad down'}`}
      aria-label={name}
      aria-current={run.steps.at(-1)?.actor === name}
    >
      <div class="actor-name">
        <span class="dot" />
        <strong class="clip">{name}</strong>
        {isInvolved && <Badge tone="bad">involved</Badge>}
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
