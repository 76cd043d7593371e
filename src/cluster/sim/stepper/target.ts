/** The target of `run-to`. */
import { unreachable } from '../../../base/assert.js'
import { CodedError } from '../../../base/errors.js'
import { type TraceRecord, titleOf } from '../../../kernel/trace/event.js'
import type { Session } from './session.js'

export type Target =
  /** An event number, counted from the start of the run. */
  | { readonly type: 'event'; readonly number: number }
  /** Virtual milliseconds. */
  | { readonly type: 'time'; readonly ms: number }
  /** A violation or the failure of the run. */
  | { readonly type: 'violation' }
  | { readonly type: 'end' }
  /** A case-insensitive match in an event's label or in the trace records that it produces. */
  | { readonly type: 'pattern'; readonly pattern: RegExp }

const perUnit: Readonly<Record<string, number>> = { us: 0.001, ms: 1, s: 1_000, m: 60_000 }

/** Parses `1200`, `350ms`, `2s`, `violation`, `end`, `/regular expression/` or literal text. Throws 'BadCommand'. */
export function parseTarget(text: string): Target {
  if (text === '') throw new CodedError('BadCommand', 'run-to needs a target: an event number, a time, "violation", "end" or text to match')
  if (text === 'violation' || text === 'end') return { type: text }
  if (/^\d+$/.test(text)) return { type: 'event', number: Number(text) }
  const time = /^(\d+(?:\.\d+)?)(us|ms|s|m)$/.exec(text)
  if (time) return { type: 'time', ms: Number(time[1]) * (perUnit[time[2] ?? ''] ?? 1) }
  const expression = /^\/(.+)\/$/.exec(text)?.[1]
  try {
    return { type: 'pattern', pattern: new RegExp(expression ?? text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&'), 'i') }
  } catch {
    throw new CodedError('BadCommand', `Cannot run to ${text}: invalid regular expression`)
  }
}

/** Returns a predicate to call after each event. Throws 'Behind' if the target is in the past. */
export function matcherOf(target: Target, session: Session): (label: string) => boolean {
  switch (target.type) {
    case 'event':
      if (target.number <= session.events) throw behind(`event ${target.number}`, `already at event ${session.events}; use "back"`)
      return () => session.events >= target.number
    case 'time':
      if (target.ms <= session.at) throw behind(`${target.ms} ms`, `already at ${session.at.toFixed(3)} ms; use "back"`)
      return () => session.at >= target.ms
    case 'violation': {
      let seen = session.records.length
      return () => {
        const found = session.records.slice(seen).some(({ kind }) => kind === 'violation')
        seen = session.records.length
        return found
      }
    }
    case 'end':
      return () => false
    case 'pattern': {
      let seen = session.records.length
      return (label) => {
        const fresh = session.records.slice(seen)
        seen = session.records.length
        return target.pattern.test(label) || fresh.some((record) => target.pattern.test(textOf(record)))
      }
    }
    default:
      return unreachable(target)
  }
}

/**
 * The text that a pattern is matched against. It has the forms of both a move and the list: "s2 received call raft from s1" and "call raft
 * type append".
 */
function textOf(record: TraceRecord): string {
  const { actor, type = '', method = '', detail = '' } = record
  return `${actor} ${titleOf(record)} (${detail})\n${type} ${method} ${detail}`
}

function behind(what: string, why: string): CodedError {
  return new CodedError('Behind', `Cannot run to ${what}: ${why}`)
}
