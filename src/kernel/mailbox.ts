/**
 * An actor's queue of unhandled messages. The control lane is always served first. The response lane and the data lane alternate, so that a
 * backlog of requests does not delay the watches that the actor needs to serve them, and neither starves the other. A full data lane
 * rejects requests: the sender gets Overloaded, or the message becomes a dead letter. Stream items are bounded by credit instead.
 */
import { RingQueue } from '../base/ring-queue.js'
import { type Envelope, isControl } from './envelope.js'

/** 'credited' is the data lane without its bound. */
export type Lane = 'control' | 'response' | 'data' | 'credited'

/** Messages from a stream's opener share the data queue, so that they cannot overtake the 'open'. */
export function laneOf(envelope: Envelope): Lane {
  if (isControl(envelope)) return 'control'
  if (!('side' in envelope)) return 'data'
  return envelope.side === 'acceptor' ? 'response' : 'credited'
}

export interface Mailbox<T> {
  /** Returns false if the message was rejected. */
  offer(message: T, lane: Lane): boolean
  take(): T | undefined
  readonly size: number
}

export function createMailbox<T>(messagesMax: number): Mailbox<T> {
  const control = new RingQueue<T>()
  const responses = new RingQueue<T>()
  const data = new RingQueue<T>()
  let tookResponse = false
  return {
    offer(message, lane) {
      if (lane === 'control') control.push(message)
      else if (lane === 'response') responses.push(message)
      else if (lane === 'data' && data.size >= messagesMax) return false
      else data.push(message)
      return true
    },
    take() {
      if (control.size > 0) return control.shift()
      tookResponse = responses.size > 0 && (!tookResponse || data.size === 0)
      return (tookResponse ? responses : data).shift()
    },
    get size() {
      return control.size + responses.size + data.size
    },
  }
}
