/** Describes a pending event for the stepper's output. */
import { CodedError } from '../../../base/errors.js'
import { decodeEnvelope } from '../../../kernel/codec.js'
import type { Envelope } from '../../../kernel/envelope.js'
import { describe } from '../../../kernel/trace/describe.js'
import type { SimHost } from '../host.js'
import type { Candidate } from '../schedule/strategy.js'

export interface EventSummary {
  /** The index to pass to `choose`. */
  readonly number: number
  readonly type: 'message' | 'close' | 'timer' | 'turn' | 'other'
  /** The actor that the event belongs to, or '' for the simulator itself. */
  readonly actor: string
  /** Virtual milliseconds. */
  readonly at: number
  readonly text: string
}

export function summarizeEvent({ label, actor, at, frame }: Candidate, number: number, host: SimHost): EventSummary {
  const of = (type: EventSummary['type'], text: string): EventSummary => ({ number, type, actor, at, text })
  if (frame) {
    const role = host.living().find(({ address }) => address.name === actor)?.address.role
    return of('message', `${label.replace(/ frame$/, '')}: ${summarizeFrame(frame, role)}`)
  }
  if (label.endsWith(' close')) return of('close', `${label.replace(/ close$/, '')}: the link closes`)
  if (label.endsWith(' turn')) return of('turn', `${actor} processes its mailbox or deferred work`)
  if (label === 'timer' || label.endsWith(' timer')) return of('timer', actor === '' ? 'simulator timer fires' : `${actor} timer fires`)
  return of('other', label)
}

/** Summarizes a frame, as in `call request PUT /api/v1/...`. */
function summarizeFrame(frame: Uint8Array, role: string | undefined): string {
  let envelope: Envelope
  try {
    envelope = decodeEnvelope(frame)
  } catch (error) {
    if (error instanceof CodedError) return error.message
    throw error
  }
  const { detail } = describe(envelope, undefined, role)
  return [envelope.type, 'method' in envelope ? envelope.method : undefined, detail].filter((word) => word !== undefined).join(' ')
}
