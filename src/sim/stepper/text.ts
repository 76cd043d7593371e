/** What a stepper answers, in words for a terminal. */
import { unreachable } from '../../base/assert.js'
import { type TraceRecord, titleOf } from '../../trace/event.js'
import { type Answer, usages } from './commands.js'
import type { Happening } from './happening.js'
import type { ActorState } from './look.js'
import type { Move, Place } from './stepper.js'

/** Records shown after a move; the trace has the rest. */
const recordsShownMax = 12

export function formatAnswer(answer: Answer): string {
  switch (answer.type) {
    case 'list':
      if (answer.over) return verdictOf(answer.over)
      return answer.candidates.length === 0
        ? 'no pending events'
        : answer.candidates.map((one) => `${String(one.number).padStart(3)}  ${happening(one)}`).join('\n')
    case 'moved':
      return moved(answer)
    case 'where':
      return where(answer.place)
    case 'forks':
      return answer.branches
        .map(({ name, events, schedule, current }) => `${current ? '*' : ' '} ${name}  event ${events}  schedule '${schedule}'`)
        .join('\n')
    case 'actors':
      return answer.names.length === 0 ? 'no actors are running' : answer.names.join('\n')
    case 'state':
      return state(answer.actor)
    case 'object':
      return JSON.stringify(answer.object, undefined, 2)
    case 'trace':
      return `wrote ${answer.events} records to ${answer.file}`
    case 'help':
      return Object.values(usages)
        .map(([usage, about]) => `${usage.padEnd(30)} ${about}`)
        .join('\n')
    case 'quit':
      return ''
    default:
      return unreachable(answer)
  }
}

function happening({ at, text }: Happening): string {
  return `${at.toFixed(3)} ms  ${text}`
}

function moved({ happened, records, place, found }: Move): string {
  const left = records.length - recordsShownMax
  return [
    ...(found === false ? ['no match in the rest of the run'] : []),
    ...happened.slice(-recordsShownMax).map(happening),
    ...(left > 0 ? [`  ... ${left} earlier records omitted; use "trace" to save them all`] : []),
    ...records.slice(-recordsShownMax).map((record) => `  ${line(record)}`),
    ...(place.over ? [verdictOf(place.over)] : []),
    head(place),
  ].join('\n')
}

function line(record: TraceRecord): string {
  const { actor, kind, detail } = record
  const more = detail && (kind === 'sent' || kind === 'received') ? ` (${detail})` : ''
  return `${actor} ${titleOf(record)}${more}`
}

function verdictOf({ ok, message }: NonNullable<Place['over']>): string {
  return ok ? 'the run passed' : `the run failed: ${message}`
}

function head({ branch, events, at }: Place): string {
  return `event ${events}  ${at.toFixed(3)} ms  ${branch}`
}

function where(place: Place): string {
  const { schedule, ahead, replay, over } = place
  return [
    head(place),
    ...(over ? [verdictOf(over)] : []),
    `schedule so far: '${schedule}'${ahead === '' ? '' : `, remaining: '${ahead}'`}`,
    `replay: ${replay}`,
  ].join('\n')
}

function state({ name, role, incarnation, mailbox, handled, waitingFor, longWaits, deadLetters, next, shows }: ActorState): string {
  const counts = (of: Readonly<Record<string, number>>) =>
    Object.entries(of)
      .map(([key, count]) => `${key} ${count}`)
      .join(', ') || 'none'
  return [
    `${role}/${name}#${incarnation}`,
    `mailbox      ${mailbox} waiting, ${handled} handled`,
    `waiting for  ${counts(waitingFor)}`,
    ...longWaits.map(({ callee, method, ageMs }) => `             ${method} of ${callee} for ${Math.round(ageMs)} ms`),
    `dead letters ${counts(deadLetters)}`,
    ...next.map((one) => `next         ${one.number}: ${happening(one)}`),
    ...(shows === null ? ['the actor exposes no other state'] : [JSON.stringify(shows, undefined, 2)]),
  ].join('\n')
}
