/**
 * Parses and executes the stepper's commands, one per line. format.ts formats the results. A command that is invalid or fails throws a
 * CodedError and leaves the position unchanged.
 */

import { unreachable } from '../../../base/assert.js'
import { CodedError } from '../../../base/errors.js'
import type { TraceFile } from '../../../kernel/trace/event.js'
import type { Explanation, WhyOptions } from '../../../kubernetes/why/explanation.js'
import type { EventSummary } from './event-summary.js'
import type { ActorState } from './inspect.js'
import type { Branch, Move, Position, Stepper } from './stepper.js'
import { parseTarget, type Target } from './target.js'

export type Command =
  | { readonly type: 'list' | 'forks' | 'where' | 'actors' | 'help' | 'quit' }
  | { readonly type: 'step' | 'back'; readonly count: number }
  | { readonly type: 'choose'; readonly number: number }
  | { readonly type: 'run-to'; readonly target: Target }
  | { readonly type: 'fork' | 'switch' | 'state'; readonly name: string }
  | { readonly type: 'object'; readonly kind: string; readonly name: string; readonly namespace?: string }
  | { readonly type: 'why'; readonly object: string; readonly options: WhyOptions }
  | { readonly type: 'trace'; readonly file: string }

/** The usage and description of each command, for `help`. */
export const usages: Readonly<Record<Command['type'], readonly [usage: string, about: string]>> = {
  list: ['list', 'List the events that can run next'],
  step: ['step [N]', 'Run the next event, or N events (an empty line also steps)'],
  choose: ['choose K', 'Run event K of the list next'],
  back: ['back [N]', 'Undo the last event, or N events'],
  'run-to': ['run-to TARGET', 'Run to an event number (1200), a time (350ms, 2s), "violation", "end", matching text or /regex/'],
  fork: ['fork NAME', 'Save this position and continue in a new branch'],
  switch: ['switch NAME', 'Switch to another branch'],
  forks: ['forks', 'List the branches'],
  state: ['state ACTOR', "Show an actor's state, mailbox and pending calls"],
  actors: ['actors', 'List the running actors'],
  object: ['object KIND NAME [NAMESPACE]', 'Show an API object without affecting the run'],
  why: ['why TYPE/NAME [NAMESPACE [FIELD]]', 'Show the causes of an API object, as troupe why does'],
  trace: ['trace FILE', 'Save the trace so far: .ndjson, .html, .json (Perfetto), .shiviz, .mmd or .txt'],
  where: ['where', 'Show the current position and the command that replays it'],
  help: ['help', 'Show this list'],
  quit: ['quit', 'Exit'],
}

/** The largest count that a command accepts. Use run-to to go further. */
const countMax = 10_000

/** Parses one line. Throws 'BadCommand'. */
export function parseCommand(line: string): Command {
  const [word = '', ...rest] = line.trim().split(/\s+/)
  const type = (word === '' ? 'step' : word) as Command['type']
  if (!Object.hasOwn(usages, type)) throw bad(`unknown name "${word}"; type "help" for a list`)
  const only = (): string => {
    const [one, ...more] = rest
    if (one === undefined || more.length > 0) throw misused(type)
    return one
  }
  switch (type) {
    case 'list':
    case 'forks':
    case 'where':
    case 'actors':
    case 'help':
    case 'quit':
      if (rest.length > 0) throw misused(type)
      return { type }
    case 'step':
    case 'back':
      return { type, count: rest.length === 0 ? 1 : wholeNumber(only(), 1, type) }
    case 'choose':
      return { type, number: wholeNumber(only(), 0, type) }
    case 'run-to':
      return { type, target: parseTarget(rest.join(' ')) }
    case 'fork':
    case 'switch':
    case 'state':
      return { type, name: only() }
    case 'object': {
      const [kind, name, namespace, ...more] = rest
      if (kind === undefined || name === undefined || more.length > 0) throw misused(type)
      return { type, kind, name, ...(namespace === undefined ? {} : { namespace }) }
    }
    case 'why': {
      const [object, namespace, field, ...more] = rest
      if (object === undefined || more.length > 0) throw misused(type)
      return { type, object, options: { ...(namespace && { namespace }), ...(field && { field }) } }
    }
    case 'trace':
      return { type, file: only() }
    default:
      return unreachable(type)
  }
}

function wholeNumber(text: string, min: number, type: Command['type']): number {
  const number = Number(text)
  if (!/^\d+$/.test(text) || number < min || number > countMax)
    throw bad(`${type} takes an integer from ${min} to ${countMax}, got "${text}"`)
  return number
}

function misused(type: Command['type']): CodedError {
  return bad(`expected ${usages[type][0]}`)
}

function bad(why: string): CodedError {
  return new CodedError('BadCommand', `Invalid command: ${why}`)
}

/** The result of a command, as plain data. */
export type CommandResult =
  | { readonly type: 'list'; readonly candidates: readonly EventSummary[]; readonly over?: Position['over'] }
  | ({ readonly type: 'moved' } & Move)
  | { readonly type: 'where'; readonly place: Position }
  | { readonly type: 'forks'; readonly branches: readonly Branch[] }
  | { readonly type: 'state'; readonly actor: ActorState }
  | { readonly type: 'actors'; readonly names: readonly string[] }
  | { readonly type: 'object'; readonly object: unknown }
  | { readonly type: 'trace'; readonly file: string; readonly events: number }
  | { readonly type: 'why'; readonly explanation: Explanation }
  | { readonly type: 'help' }
  | { readonly type: 'quit' }

/** Executes a command. `save` writes a trace to a file. */
export async function perform(
  stepper: Stepper,
  command: Command,
  save: (file: string, trace: TraceFile) => Promise<void>,
): Promise<CommandResult> {
  switch (command.type) {
    case 'list': {
      const { over } = stepper.where()
      return { type: 'list', candidates: stepper.list(), ...(over ? { over } : {}) }
    }
    case 'step':
      return { type: 'moved', ...(await stepper.step(command.count)) }
    case 'choose':
      return { type: 'moved', ...(await stepper.choose(command.number)) }
    case 'back':
      return { type: 'moved', ...(await stepper.back(command.count)) }
    case 'run-to':
      return { type: 'moved', ...(await stepper.runTo(command.target)) }
    case 'fork':
      return { type: 'where', place: stepper.fork(command.name) }
    case 'switch':
      return { type: 'moved', ...(await stepper.switchTo(command.name)) }
    case 'forks':
      return { type: 'forks', branches: stepper.branches() }
    case 'where':
      return { type: 'where', place: stepper.where() }
    case 'actors':
      return { type: 'actors', names: stepper.actors() }
    case 'state':
      return { type: 'state', actor: await stepper.state(command.name) }
    case 'object':
      return { type: 'object', object: await stepper.object(command.kind, command.name, command.namespace) }
    case 'why':
      return { type: 'why', explanation: await stepper.why(command.object, command.options) }
    case 'trace': {
      const trace = stepper.trace()
      await save(command.file, trace)
      return { type: 'trace', file: command.file, events: trace.records.length }
    }
    case 'help':
    case 'quit':
      return { type: command.type }
    default:
      return unreachable(command)
  }
}
