/**
 * Behaviour is the interface that every component implements, modelled on OTP's gen_server. `init` builds an Instance from a context, a
 * config and ports. The instance's handlers process messages, and `terminate` releases its resources.
 *
 * - Handlers start in the order in which their messages arrived. An async handler does not block the next one. State lives in init's
 *   closure.
 * - A handler that throws a CodedError responds with that code. Any other exception is a bug: the caller gets code 'Internal' and the actor
 *   crashes ("let it crash").
 * - `init` must not depend on other actors. It sets up the actor's own state and returns. Work that needs a peer goes in Context.spawn.
 */
import type { Address } from './address.js'
import type { Context } from './context.js'
import type { Protocol } from './protocol.js'
import type { Stream } from './stream.js'

/** Metadata of the message being handled. */
export interface Received {
  readonly from: Address
  /** Aborted when the caller cancels or dies, or when the deadline passes. */
  readonly signal: AbortSignal
  /** When the caller stops waiting, in milliseconds on Clock.monotonic(). Undefined for casts and streams. */
  readonly deadline?: number
}

export interface Instance<P extends Protocol> {
  readonly calls?: {
    [M in keyof P['calls']]: (
      params: P['calls'][M]['params'],
      received: Received,
    ) => Promise<P['calls'][M]['result']> | P['calls'][M]['result']
  }
  readonly casts?: { [M in keyof P['casts']]: (params: P['casts'][M], received: Received) => void }
  /** A stream stays open until its handler closes it or the handler's promise settles. */
  readonly streams?: {
    [M in keyof P['streams']]: (
      params: P['streams'][M]['params'],
      stream: Stream<P['streams'][M]['up'], P['streams'][M]['down']>,
      received: Received,
    ) => Promise<void>
  }
  /** Releases the resources that init acquired. If it exceeds the child spec's shutdown timeout, the thread is terminated. */
  terminate?(): Promise<void> | void
  /** Returns a short summary of the actor's state as plain data, for `troupe ps` and inspection. */
  inspect?(): unknown
}

export interface Behaviour<P extends Protocol, Config = unknown, Ports = unknown> {
  /** The `role` of the actor's address. */
  readonly role: string
  init(context: Context, config: Config, ports: Ports): Promise<Instance<P>> | Instance<P>
}
