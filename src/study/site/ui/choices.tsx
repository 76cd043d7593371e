/** What can happen next: the messages in flight, timers and faults. */
import { type ChoiceView, faultKinds, type MessageView, type ModelRun } from '../../user-actors/model/protocol.js'
import type { Session } from './session.js'
import { formatJson } from './values.js'

interface Props {
  run: ModelRun
  session: Session
}

const labels = {
  deliver: 'Deliver',
  drop: 'Drop',
  duplicate: 'Duplicate',
  timer: 'Fire',
  crash: 'Crash',
  restart: 'Restart',
  heal: 'Heal',
}
const faults: readonly string[] = ['drop', 'duplicate', 'crash', 'partition']

/** The options of `system.choose()` are messages from the scenario to itself. */
const isOption = ({ id }: ChoiceView): boolean => id.startsWith('scenario>scenario:')

function labelOf({ id, type, isHidden }: ChoiceView): string {
  if (isHidden) return 'Continue'
  if (type === 'partition') return id.replace('partition:', '').replaceAll('+', ', ')
  return id === 'end' ? 'End' : labels[type]
}

export function ChoiceButton({ choice, session, interrupts = false }: { choice: ChoiceView; session: Session; interrupts?: boolean }) {
  const { type, text, cost } = choice
  const label = interrupts ? 'Crash' : isOption(choice) ? 'Choose' : labelOf(choice)
  return (
    <button
      type="button"
      class={interrupts || faults.includes(type) ? 'fault bad' : 'event accent'}
      title={cost ? `${text} (uses one of the ${cost})` : text}
      aria-description={text}
      onClick={() => (interrupts ? session.interrupt(choice) : session.choose(choice))}
    >
      {label}
    </button>
  )
}

export function Choices({ run, session }: Props) {
  const { verdict, interruptions } = run
  const choices = run.choices.filter(({ isHidden }) => !isHidden)
  // The grader's own steps look alike, so only the next one is offered.
  const hidden = run.choices.filter(({ isHidden }) => isHidden).slice(0, 1)
  const ofType = (wanted: ChoiceView['type']) => choices.filter(({ type }) => type === wanted)
  const sections = [
    { title: 'Scenario', rows: [...choices.filter(isOption), ...hidden] },
    { title: 'Timers', rows: ofType('timer') },
    { title: 'During the last step', rows: interruptions },
    { title: 'Network', rows: ofType('heal') },
  ]
  return (
    <div class="choices">
      {!verdict && <Messages run={run} session={session} />}
      {sections.map(
        ({ title, rows }) =>
          rows.length > 0 && (
            <section key={title} aria-label={title}>
              <h3>{title}</h3>
              <ul>
                {rows.map((choice) => (
                  <li key={choice.id}>
                    <span class="what">{choice.crashPoint ? `Crash ${choice.actor} ${choice.crashPoint}` : choice.text}</span>
                    <ChoiceButton choice={choice} session={session} interrupts={rows === interruptions} />
                  </li>
                ))}
              </ul>
            </section>
          ),
      )}
      {ofType('partition').length > 0 && (
        <section aria-label="Partitions">
          <h3>Partition these from the other actors</h3>
          <div class="partitions row tight">
            {ofType('partition').map((choice) => (
              <ChoiceButton key={choice.id} choice={choice} session={session} />
            ))}
          </div>
        </section>
      )}
    </div>
  )
}

function Messages({ run: { inFlight, choices, budget }, session }: Props) {
  const left = faultKinds
    .filter((kind) => budget[kind] > 0)
    .map((kind) => `${budget[kind]} ${budget[kind] === 1 ? kind.replace(/(?<=sh)es$|s$/, '') : kind}`)
  const rows = inFlight
    .map((message, index) => ({ message, choices: choices.filter((choice) => choice.message === index) }))
    .filter((row) => !row.message.isHidden && !row.choices.some(isOption))
  return (
    <section aria-label="Messages in flight">
      <h3>
        Messages in flight <span class="budget">{left.length > 0 ? `Faults left: ${left.join(', ')}` : 'No faults left'}</span>
      </h3>
      {rows.length === 0 && <p class="muted">None.</p>}
      <ul>
        {rows.map((row, index) => (
          <Message key={index} {...row} session={session} />
        ))}
      </ul>
    </section>
  )
}

const prefixes: Readonly<Record<MessageView['type'], string>> = {
  cast: '',
  call: '',
  result: 'reply to ',
  failure: 'error from ',
  monitor: '',
}

function Message({ message, choices, session }: { message: MessageView; choices: readonly ChoiceView[]; session: Session }) {
  const { from, to, type, method, value } = message
  return (
    <li>
      <span class="what">
        <span class="route">
          {from} → {to}
        </span>{' '}
        <span class="muted">{prefixes[type]}</span>
        <strong>{method}</strong> <span class="mono">{formatJson(value)}</span>
      </span>
      {choices.map((choice) => (
        <ChoiceButton key={choice.type} choice={choice} session={session} />
      ))}
      {!choices.some((choice) => choice.type === 'deliver') && (
        <span class="muted waits" title="It is behind an earlier message, or its receiver is down or cut off">
          waits
        </span>
      )}
    </li>
  )
}
