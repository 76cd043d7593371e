/** Lists the crashes of a run and decides which of them fail it. Runs of troupe/actors on threads use it too. */

import { anyObject, custom, list, object, pipe, type Schema, string, where } from '../../base/schema.js'
import type { ExitReason } from '../../kernel/host.js'
import type { SupervisionEvent } from '../../kernel/supervision/supervisor.js'

/** A crash matches if it meets every field that is set. */
export interface ExpectedCrash {
  /** The actor's name. */
  readonly actor?: string
  /** Part of the error's message, or a pattern. An assertion or programming error matches only an entry that sets it. */
  readonly message?: string | RegExp
}

/** A built-in scenario expects a crash of a component by the code of its CodedError. */
export interface CrashRule extends ExpectedCrash {
  readonly code?: string
}

/** Crashes of one actor with one message. Kills are not crashes. */
export interface Crash {
  /** The actor's name. */
  readonly actor: string
  /** The error's message. */
  readonly message: string
  /** How often it crashed with this message. */
  readonly count: number
  /** Whether `expectedCrashes` declares it. */
  readonly expected: boolean
  /** Set if it failed the run. */
  readonly fatal?: true
}

export interface CrashWatch {
  /** Returns why the run fails, if this exit fails it. */
  exited(actor: string, reason: ExitReason): string | undefined
  /** In order of first occurrence. */
  crashes(): Crash[]
}

/** Different messages that are kept for each actor. The rest are counted together. */
const messagesMax = 20

/** Without `expected`, only assertions and programming errors fail the run. With it, every crash that it does not match does. */
export function createCrashWatch(expected?: readonly CrashRule[]): CrashWatch {
  const crashes: Crash[] = []
  function count(crash: Omit<Crash, 'count'>): void {
    const own = crashes.filter((one) => one.actor === crash.actor && one.expected === crash.expected)
    const isKept = own.length < messagesMax || own.some((one) => one.message === crash.message)
    const message = isKept ? crash.message : '(other messages)'
    const known = own.find((one) => one.message === message)
    if (known) crashes[crashes.indexOf(known)] = { ...known, ...crash, message, count: known.count + 1 }
    else crashes.push({ ...crash, message, count: 1 })
  }
  return {
    crashes: () => [...crashes],
    exited(actor, reason) {
      const { type, message, programmingError } = reason
      if (type === 'killed' || type === 'shutdown') return undefined
      const isExpected = expected?.some((entry) => matches(entry, actor, reason)) === true
      const cause = programmingError ?? (expected && 'No entry of expectedCrashes matches it')
      const isFatal = !isExpected && Boolean(cause)
      count({ actor, message, expected: isExpected, ...(isFatal && { fatal: true }) })
      return isFatal ? `${actor} crashed: ${message}\n  ${cause}` : undefined
    },
  }
}

function matches({ actor, message, code }: CrashRule, name: string, reason: ExitReason): boolean {
  if (actor !== undefined && actor !== name) return false
  if (code !== undefined && code !== reason.code) return false
  if (message === undefined) return reason.programmingError === undefined
  return typeof message === 'string' ? reason.message.includes(message) : reason.message.search(message) >= 0
}

/** A warning, if the event is that a supervisor gave up. */
export function givingUpOf({ type, name, supervisor }: SupervisionEvent): string | undefined {
  if (type === 'escalated') return `Supervisor "${name}" gave up after too many restarts`
  return type === 'degraded' ? `Supervisor "${supervisor}" gave up on "${name}" after too many restarts` : undefined
}

/** Validates a user's `expectedCrashes`. `actors` are the valid names; without them any name is valid. */
export function expectedCrashesSchema(actors?: readonly string[]): Schema<unknown> {
  const isPattern = (value: unknown): boolean => Object.prototype.toString.call(value) === '[object RegExp]'
  const fields = object({
    actor: where(string, `an actor's name${actors ? ` (${actors.join(', ')})` : ''}`, (name) => actors?.includes(name) ?? true),
    message: custom('a string that is not empty, or a RegExp', (value) => isPattern(value) || (typeof value === 'string' && value !== '')),
  })
  const entry = where(anyObject, 'an object that sets actor, message or both', (one) => Object.values(one).some((set) => set !== undefined))
  return pipe(custom('a list of { actor, message }', Array.isArray), list(pipe(entry, fields)))
}
