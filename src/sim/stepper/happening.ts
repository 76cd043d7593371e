/** What may happen next, in words: whose it is, when it is due, and of a message what it says. */
import { CodedError } from '../../base/errors.js'
import { decodeEnvelope } from '../../kernel/codec.js'
import type { Envelope } from '../../kernel/envelope.js'
import { describe } from '../../trace/describe.js'
import type { Candidate } from '../schedule/strategy.js'

export interface Happening {
  /** The index by which it is chosen. */
  readonly number: number
  readonly type: 'message' | 'close' | 'timer' | 'turn' | 'other'
  /** The actor it happens to; '' when to the stage itself. */
  readonly actor: string
  /** Virtual milliseconds. */
  readonly at: number
  readonly text: string
}

export function happeningOf({ label, actor, at, frame }: Candidate, number: number): Happening {
  const of = (type: Happening['type'], text: string): Happening => ({ number, type, actor, at, text })
  if (frame) return of('message', `${label.replace(/ frame$/, '')}: ${words(frame)}`)
  if (label.endsWith(' close')) return of('close', `${label.replace(/ close$/, '')}: the link closes`)
  if (label.endsWith(' turn')) return of('turn', `${actor} processes its mailbox or deferred work`)
  if (label === 'timer' || label.endsWith(' timer')) return of('timer', actor === '' ? 'simulator timer fires' : `${actor} timer fires`)
  return of('other', label)
}

/** `call request PUT /api/v1/...`. */
function words(frame: Uint8Array): string {
  let envelope: Envelope
  try {
    envelope = decodeEnvelope(frame)
  } catch (error) {
    if (error instanceof CodedError) return error.message
    throw error
  }
  const { detail } = describe(envelope, undefined)
  return [envelope.type, 'method' in envelope ? envelope.method : undefined, detail].filter((word) => word !== undefined).join(' ')
}
