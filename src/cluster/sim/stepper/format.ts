/** Formats the stepper's results for a terminal. */

import { unreachable } from '../../../base/assert.js'
import { lineOf } from '../../../kernel/trace/event.js'
import { formatExplanation } from '../../../kubernetes/why/format.js'
import { type CommandResult, usages } from './commands.js'
import type { EventSummary } from './event-summary.js'
import type { ActorState } from './inspect.js'
import type { Move, Position } from './stepper.js'

/** The most records shown after a move. */
const recordsShownMax = 12

export function formatResult(result: CommandResult): string {
  switch (result.type) {
    case 'list':
      if (result.over) return verdictOf(result.over)
      return result.candidates.length === 0
        ? 'no pending events'
        : result.candidates.map((one) => `${String(one.number).padStart(3)}  ${formatEvent(one)}`).join('\n')
    case 'moved':
      return moved(result)
    case 'where':
      return where(result.place)
    case 'forks':
      return result.branches
        .map(({ name, events, schedule, current }) => `${current ? '*' : ' '} ${name}  event ${events}  schedule '${schedule}'`)
        .join('\n')
    case 'actors':
      return result.names.length === 0 ? 'no actors are running' : result.names.join('\n')
    case 'state':
      return state(result.actor)
    case 'object':
      return JSON.stringify(result.object, undefined, 2)
    case 'why':
      return formatExplanation(result.explanation)
    case 'trace':
      return `wrote ${result.events} records to ${result.file}`
    case 'help':
      return Object.values(usages)
        .map(([usage, about]) => `${usage.padEnd(34)} ${about}`)
        .join('\n')
    case 'quit':
      return ''
    default:
      return unreachable(result)
  }
}

function formatEvent({ at, text }: EventSummary): string {
  return `${at.toFixed(3)} ms  ${text}`
}

function moved({ happened, records, place, found }: Move): string {
  const left = records.length - recordsShownMax
  return [
    ...(found === false ? ['no match in the rest of the run'] : []),
    ...happened.slice(-recordsShownMax).map(formatEvent),
    ...(left > 0 ? [`  ... ${left} earlier records omitted; use "trace" to save them all`] : []),
    ...records.slice(-recordsShownMax).map((record) => `  ${record.actor} ${lineOf(record)}`),
    ...(place.over ? [verdictOf(place.over)] : []),
    head(place),
  ].join('\n')
}

function verdictOf({ outcome, message }: NonNullable<Position['over']>): string {
  if (outcome === 'failed') return `the run failed: ${message}`
  return outcome === 'inconclusive' ? `the run was inconclusive: ${message}` : 'the run ended without a failure'
}

function head({ branch, events, at }: Position): string {
  return `event ${events}  ${at.toFixed(3)} ms  ${branch}`
}

function where(place: Position): string {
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
    ...next.map((one) => `next         ${one.number}: ${formatEvent(one)}`),
    ...(shows === null ? ['the actor exposes no other state'] : [JSON.stringify(shows, undefined, 2)]),
  ].join('\n')
}
