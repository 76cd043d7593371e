/** A message of the model checker. It is encoded as on threads, so the receiver gets the same copy. */
import { decodeEnvelope, encodeEnvelope } from '../../kernel/codec.js'
import { canonical } from '../values.js'
import type { MessageView } from './protocol.js'

export interface Header extends Pick<MessageView, 'from' | 'to' | 'type' | 'method'> {
  /** The caller's number for a call and its reply, or the number of a monitor. 0 for a cast. */
  readonly id: number
  /** The caller's incarnation, for a call and its reply. Otherwise 0. */
  readonly incarnation: number
}

export interface Message extends Header {
  readonly frame: Uint8Array
  /** Equal for equal messages. */
  readonly key: string
  /** Messages on one link arrive in order. */
  readonly link: string
  /** Its name in a schedule. */
  readonly label: string
}

const trace = { clock: [], slot: 0 }

/** Throws 'BadMessage' for a value that cannot be sent. */
export function createMessage({ type, from, to, method, id, incarnation }: Header, value?: unknown): Message {
  const frame = encodeEnvelope({ type: 'cast', method: '', params: value, trace })
  const link = `${from}${type === 'monitor' ? '>>' : '>'}${to}`
  const word = /^[\w-]*$/.test(method) ? method : method.replace(/[^\w-]/g, (one) => `%${one.charCodeAt(0).toString(16)}`)
  const label = `${link}:${word}${type === 'result' || type === 'failure' ? '.reply' : ''}`
  // Other values are packed already, so decoding would not change them.
  const key = `${label} ${type} ${id} ${incarnation} ${canonical(type === 'failure' ? payloadOf({ frame }) : value)}`
  return { type, from, to, method, id, incarnation, frame, key, link, label }
}

export function payloadOf({ frame }: Pick<Message, 'frame'>): unknown {
  // Decoded byte arrays are views of the frame, and the receiver may change them.
  return (decodeEnvelope(frame.slice()) as { readonly params: unknown }).params
}

/** The reply that a caller gets in place of the callee's. */
export function failureOf(call: Message, code: 'ActorDown' | 'ActorNotRunning'): Message {
  const message = `Cannot reach "${call.to}": ${code === 'ActorDown' ? 'it died' : 'it is not running'}`
  return createMessage({ ...call, type: 'failure', from: call.to, to: call.from }, { code, message })
}
