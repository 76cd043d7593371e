/**
 * A Session tracks the calls and streams, in both directions, between two incarnations on one link. When the link closes, everything
 * settles: outgoing calls fail with 'ActorDown', streams close with that error, and the handlers of incoming calls are aborted.
 *
 * A session exists before its link does, because connecting is asynchronous. Messages sent in the meantime are queued in order. If
 * connecting fails, they fail with 'ActorNotRunning', which guarantees that the peer never saw them.
 */

import { defined } from '../base/assert.js'
import type { Timer } from '../base/clock.js'
import { CodedError, fromWire, type WireError } from '../base/errors.js'
import { limits } from '../base/limits.js'
import type { Address } from './address.js'
import { decodeEnvelope, encodeEnvelope } from './codec.js'
import type { CallOptions, StreamOptions } from './context.js'
import type { Envelope, Side } from './envelope.js'
import type { Link } from './link.js'
import type { Stream } from './stream.js'
import { createStreamEnd, type StreamHandle } from './stream-end.js'
import type { StreamRequest, Tracer } from './tracer.js'
import type { ReportedWait } from './wait-graph.js'

/** An incoming envelope, and the session on which it arrived. */
export interface Message {
  readonly session: Session
  readonly envelope: Envelope
}

export interface SessionHost {
  after(delayMs: number, run: () => void): Timer
  readonly tracer: Tracer
  /** Enqueues an incoming envelope. The host passes it to Session.handle when it leaves the mailbox. */
  received(session: Session, envelope: Envelope): void
  /** Records an undecodable frame, a late response, or a cast that was never sent. */
  deadLetter(reason: 'bad-frame' | 'late' | 'not-running', session: Session, envelope?: Envelope): void
  /** Called for every outgoing call. */
  called(): void
  now(): number
  /** `call`, `cast` and `open` start the handler of an incoming message. */
  call(session: Session, envelope: Envelope & { type: 'call' }): void
  cast(session: Session, envelope: Envelope & { type: 'cast' }): void
  open(session: Session, envelope: Envelope & { type: 'open' }, stream: StreamHandle): void
  /** Called once, when the session ends. */
  closed(session: Session): void
}

interface PendingCall {
  readonly resolve: (result: unknown) => void
  readonly reject: (error: CodedError) => void
  readonly timer: Timer
  readonly unlisten: () => void
  readonly method: string
  /** When the call was sent, on SessionHost.now(). */
  readonly at: number
}

export class Session {
  readonly peerName: string
  /** Unique among the sessions of its actor. */
  readonly serial: number
  /** The bytes of its frames. */
  readonly traffic = { sent: 0, received: 0 }
  /** The incarnation that this side asked to connect to. Undefined if the peer connected. */
  readonly #dialled: number | undefined
  readonly #host: SessionHost
  #link: Link | undefined
  #state: 'connecting' | 'open' | 'closed' = 'connecting'
  #outbox: { readonly frame: Uint8Array<ArrayBuffer>; readonly envelope: Envelope }[] = []
  #nextId = 1
  readonly #calls = new Map<number, PendingCall>()
  /** Streams by id: `#opened` by this side, `#accepted` from the peer. */
  readonly #opened = new Map<number, StreamHandle>()
  readonly #streamRequests = new WeakMap<StreamHandle, StreamRequest>()
  readonly #accepted = new Map<number, StreamHandle>()
  /** Abort callbacks of the incoming calls that are being handled. */
  readonly #aborts = new Map<number, (reason: CodedError) => void>()
  /** Cancels that overtook their call in the mailbox. Calls start in id order, so an id above `#lastStarted` is still queued. */
  readonly #cancelledEarly = new Set<number>()
  #lastStarted = 0

  constructor(host: SessionHost, peerName: string, serial: number, dialled?: number) {
    this.#host = host
    this.peerName = peerName
    this.serial = serial
    this.#dialled = dialled
  }

  get open(): boolean {
    return this.#state !== 'closed'
  }

  /** The peer's address, or undefined while connecting. */
  get peerAddress(): Address | undefined {
    return this.#link?.peer
  }

  /** The peer's address. The session must have a link. */
  get peer(): Address {
    return defined(this.#link?.peer, 'a session that receives messages has a link')
  }

  /** Whether this session is connected, or is connecting, to the given incarnation. */
  isWith({ name, incarnation }: Address): boolean {
    return this.peerName === name && (this.#link?.peer.incarnation ?? this.#dialled) === incarnation
  }

  get pending(): number {
    return this.#calls.size
  }

  /** Lists the outstanding calls, with ids that are unique within the actor. */
  waits(): ReportedWait[] {
    const now = this.#host.now()
    const waits = []
    for (const [id, { method, at }] of this.#calls)
      waits.push({ id: `${this.serial}.${id}`, callee: this.peerName, method, ageMs: now - at })
    return waits
  }

  /** Fails an outstanding call. Returns false if it has already settled. */
  failCall(id: number, code: 'Deadlock', message: string): boolean {
    const call = this.#calls.get(id)
    if (!call) return false
    this.#calls.delete(id)
    this.#post({ type: 'cancel', id, trace: this.#host.tracer.send() })
    settle(call, () => call.reject(new CodedError(code, `Unknown outcome of the ${call.method} call to "${this.peerName}": ${message}`)))
    return true
  }

  /** Completes the connection and sends the queued frames. */
  attach(link: Link): void {
    if (this.#state === 'closed') return link.close()
    this.#link = link
    this.#state = 'open'
    link.listen(
      (frame) => this.#onFrame(frame),
      () => this.shut('ActorDown', `"${this.peerName}" died`),
    )
    for (const { frame } of this.#outbox) link.send(frame)
    this.#outbox = []
  }

  #onFrame(frame: Uint8Array | Envelope): void {
    let envelope: Envelope
    if (!('trace' in frame)) this.traffic.received += frame.length
    try {
      envelope = 'trace' in frame ? frame : decodeEnvelope(frame)
    } catch {
      return this.#host.deadLetter('bad-frame', this)
    }
    this.#host.received(this, envelope)
  }

  /** Ends the session and fails its calls and streams with `code`. Idempotent. */
  shut(code: 'ActorNotRunning' | 'ActorDown', message: string): void {
    if (this.#state === 'closed') return
    // Without a link nothing was sent, so the outcome is a definite failure.
    const error = new CodedError(this.#state === 'connecting' ? 'ActorNotRunning' : code, `Cannot reach "${this.peerName}": ${message}`)
    this.#state = 'closed'
    for (const { envelope } of this.#outbox.splice(0)) if (envelope.type === 'cast') this.#host.deadLetter('not-running', this, envelope)
    this.#link?.close()
    for (const call of this.#calls.values()) settle(call, () => call.reject(error))
    this.#calls.clear()
    const wireError: WireError = { code: error.code, message: error.message }
    for (const stream of [...this.#opened.values(), ...this.#accepted.values()]) stream.incoming.close(wireError)
    this.#opened.clear()
    this.#accepted.clear()
    for (const abort of this.#aborts.values()) abort(error)
    this.#aborts.clear()
    this.#host.closed(this)
  }

  /** Sends a call. The promise always settles. */
  call(method: string, params: unknown, { timeoutMs = limits.callTimeoutMsDefault, signal }: CallOptions): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted) return reject(new CodedError('Cancelled', `Cannot call ${method} of "${this.peerName}": cancelled`))
      const id = this.#nextId++
      const abandon = (code: 'DeadlineExceeded' | 'Cancelled', why: string) => {
        const call = this.#calls.get(id)
        if (!call || !this.#calls.delete(id)) return
        this.#post({ type: 'cancel', id, trace: this.#host.tracer.send() })
        settle(call, () => call.reject(new CodedError(code, `Unknown outcome of the ${method} call to "${this.peerName}": ${why}`)))
      }
      const onAbort = () => abandon('Cancelled', 'cancelled')
      signal?.addEventListener('abort', onAbort, { once: true })
      this.#calls.set(id, {
        resolve,
        reject,
        timer: this.#host.after(timeoutMs, () => abandon('DeadlineExceeded', `no response within ${Math.round(timeoutMs)} ms`)),
        unlisten: () => signal?.removeEventListener('abort', onAbort),
        method,
        at: this.#host.now(),
      })
      this.#host.called()
      try {
        this.#post({ type: 'call', id, method, params, timeoutMs, trace: this.#host.tracer.send() })
      } catch (error) {
        const call = this.#calls.get(id)
        this.#calls.delete(id)
        if (call) settle(call, () => reject(error))
      }
    })
  }

  cast(method: string, params: unknown): void {
    this.#post({ type: 'cast', method, params, trace: this.#host.tracer.send() })
  }

  /** Sends a cast that was encoded and traced on an earlier session. */
  forward(frame: Uint8Array<ArrayBuffer>): void {
    if (this.#link) this.#link.send(frame)
    else this.#outbox.push({ frame, envelope: decodeEnvelope(frame) })
  }

  /** Opens a stream to the peer. */
  stream(method: string, params: unknown, { credit = limits.streamCreditItemsDefault, signal }: StreamOptions): Stream<unknown, unknown> {
    const id = this.#nextId++
    const stream = this.#streamEnd(id, 'opener', { credit: limits.streamCreditItemsDefault, window: credit })
    if (signal?.aborted) {
      stream.incoming.close({ code: 'Cancelled', message: `Cannot open ${method} of "${this.peerName}": cancelled` })
      return stream
    }
    this.#opened.set(id, stream)
    this.#streamRequests.set(stream, { method, params })
    const abort = () => stream.close(new CodedError('Cancelled', `${method} was cancelled`))
    signal?.addEventListener('abort', abort, { once: true })
    void stream.closed.then(() => {
      signal?.removeEventListener('abort', abort)
      this.#opened.delete(id)
    })
    this.#post({ type: 'open', id, method, params, credit, trace: this.#host.tracer.send() })
    return stream
  }

  /** For a recording that started after the stream was opened. */
  streamRequest(id: number, isOwn: boolean): StreamRequest | undefined {
    const stream = (isOwn ? this.#opened : this.#accepted).get(id)
    return stream && this.#streamRequests.get(stream)
  }

  /** Responds to an incoming call. */
  reply(id: number, outcome: { readonly result: unknown } | { readonly error: WireError }): void {
    this.#aborts.delete(id)
    if (this.#state !== 'open') return
    const trace = this.#host.tracer.send()
    if ('error' in outcome) return this.#post({ type: 'failure', id, error: outcome.error, trace })
    try {
      this.#post({ type: 'result', id, result: outcome.result, trace })
    } catch (error) {
      this.#post({ type: 'failure', id, error: { code: 'BadMessage', message: (error as Error).message }, trace })
    }
  }

  /** Rejects a stream that the peer opened. */
  refuse(id: number, error: WireError): void {
    this.#post({ type: 'close', id, side: 'acceptor', error, trace: this.#host.tracer.send() })
  }

  /** Runs `abort` if the peer cancels its call or dies before the response is sent. */
  onAbort(id: number, abort: (reason: CodedError) => void): void {
    if (this.#state === 'closed') return abort(new CodedError('ActorDown', `"${this.peerName}" died`))
    this.#aborts.set(id, abort)
  }

  /** Handles an envelope taken from the mailbox. */
  handle(envelope: Envelope): void {
    switch (envelope.type) {
      case 'call':
        this.#lastStarted = envelope.id
        if (this.#cancelledEarly.delete(envelope.id)) return
        return this.#host.call(this, envelope)
      case 'cast':
        return this.#host.cast(this, envelope)
      case 'result':
      case 'failure': {
        const call = this.#calls.get(envelope.id)
        if (!call) return this.#host.deadLetter('late', this, envelope)
        this.#calls.delete(envelope.id)
        return settle(call, () => (envelope.type === 'result' ? call.resolve(envelope.result) : call.reject(fromWire(envelope.error))))
      }
      case 'cancel': {
        if (envelope.id > this.#lastStarted) {
          this.#cancelledEarly.add(envelope.id)
          return
        }
        const abort = this.#aborts.get(envelope.id)
        this.#aborts.delete(envelope.id)
        return abort?.(new CodedError('Cancelled', `"${this.peerName}" gave up`))
      }
      case 'open':
        return this.#accept(envelope)
      case 'item':
        return this.#streamOf(envelope)?.incoming.item(envelope.item)
      case 'credit':
        return this.#streamOf(envelope)?.incoming.credit(envelope.items)
      case 'end':
        return this.#streamOf(envelope)?.incoming.end()
      case 'close':
        return this.#streamOf(envelope)?.incoming.close(envelope.error)
    }
  }

  #accept(envelope: Envelope & { type: 'open' }): void {
    // The peer died while its request was in the mailbox, so nothing would ever close the stream.
    if (this.#state === 'closed') return
    const stream = this.#streamEnd(envelope.id, 'acceptor', { credit: envelope.credit, window: limits.streamCreditItemsDefault })
    this.#accepted.set(envelope.id, stream)
    this.#streamRequests.set(stream, { method: envelope.method, params: envelope.params })
    void stream.closed.then(() => this.#accepted.delete(envelope.id))
    this.#host.open(this, envelope, stream)
  }

  #streamOf({ id, side }: { readonly id: number; readonly side: Side }): StreamHandle | undefined {
    return side === 'opener' ? this.#accepted.get(id) : this.#opened.get(id)
  }

  #streamEnd(id: number, side: Side, credits: { credit: number; window: number }): StreamHandle {
    return createStreamEnd(
      {
        item: (item) => this.#post({ type: 'item', id, side, item, trace: this.#host.tracer.send() }),
        credit: (items) => this.#post({ type: 'credit', id, side, items, trace: this.#host.tracer.send() }),
        end: () => this.#post({ type: 'end', id, side, trace: this.#host.tracer.send() }),
        close: (error) => this.#post({ type: 'close', id, side, ...(error ? { error } : {}), trace: this.#host.tracer.send() }),
      },
      credits,
    )
  }

  #post(envelope: Envelope): void {
    if (this.#state === 'closed') return
    if (this.#link?.pass) {
      this.#host.tracer.record('sent', this.peerName, envelope, this)
      return this.#link.pass(envelope)
    }
    const frame = encodeEnvelope(envelope)
    this.traffic.sent += frame.length
    this.#host.tracer.record('sent', this.peerName, envelope, this)
    if (this.#link) this.#link.send(frame)
    else this.#outbox.push({ frame, envelope })
  }
}

function settle(call: PendingCall, outcome: () => void): void {
  call.timer.cancel()
  call.unlisten()
  outcome()
}
