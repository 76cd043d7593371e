/** What every call of the test API shares: an administrator's client, a deadline, and the form of its errors. */

import type { Clock } from '../../../base/clock.js'
import { CodedError, codeOf } from '../../../base/errors.js'
import type { Outside } from '../../../faults/active-runs.js'
import type { Components } from '../../../faults/components.js'
import type { SecretValues } from '../../../faults/verdicts/secrets.js'
import type { CacheGoals } from '../../../kernel/activity.js'
import type { Context } from '../../../kernel/context.js'
import { ApiError } from '../../../kubernetes/api/meta/status.js'
import type { BusyActor } from '../../../kubernetes/client/barrier.js'
import { type Client, createClient } from '../../../kubernetes/client/client.js'
import type { Transport } from '../../../kubernetes/client/transport.js'
import type { Pki } from '../pki/pki.js'
import { createWarningEmitter, type WarningListener, warningListener } from './drivers/api-warnings.js'
import type { CallOptions } from './options.js'
import { ResourceMapper } from './resource-mapper.js'

const timeoutMsDefault = 30_000
/** A longer timer would fire at once. */
const timerMsMax = 2 ** 31 - 1

/** See ClusterParts. */
interface ConnectionParts {
  readonly clock: Clock
  readonly outside: Outside
  readonly components: Components
  readonly secrets: SecretValues
  readonly server: string | undefined
  readonly environment: { readonly pki: Pki }
  readonly transport: Transport
  readonly context: Context
  readonly signal: AbortSignal
}

export class Connection {
  readonly clock: Clock
  readonly outside: Outside
  readonly transport: Transport
  readonly context: Context
  readonly server: string | undefined
  readonly pki: Pki
  readonly client: Client
  readonly mapper: ResourceMapper
  readonly secrets: SecretValues
  readonly components: Components
  /** Aborted when the cluster begins to stop. */
  readonly stopping: AbortSignal
  /** What this thread does in reaction to the store, for the barrier. */
  ownWork: (goals: CacheGoals) => BusyActor[] = () => []
  /** The calls in progress. In Node 20, AbortSignal.any() would leave an entry on `stopping` for every call that was ever made. */
  readonly #calls = new Set<AbortController>()
  readonly #emitWarning = createWarningEmitter()
  #queue: Promise<unknown> = Promise.resolve()

  constructor({ clock, outside, transport, context, signal, server, environment, secrets, components }: ConnectionParts) {
    this.clock = clock
    this.outside = outside
    this.transport = transport
    this.context = context
    this.server = server
    this.pki = environment.pki
    this.secrets = secrets
    this.components = components
    this.stopping = signal
    signal.addEventListener('abort', () => {
      for (const call of this.#calls) call.abort(signal.reason)
    })
    this.client = createClient({ transport, clock: this.clock, userAgent: 'troupe' })
    this.mapper = new ResourceMapper(this.client)
  }

  /** The client for the requests that a user's call names. Like kubectl, it refuses unknown fields and shows the server's warnings. */
  clientFor(options: CallOptions & { readonly [warningListener]?: WarningListener }): Client {
    const listener = options[warningListener] ?? this.#emitWarning
    const onWarning = (text: string): void => listener(this.secrets.mask(text))
    return createClient({ transport: this.transport, clock: this.clock, userAgent: 'troupe', fieldValidation: 'Strict', onWarning })
  }

  /**
   * Runs `work` under the caller's timeout and signal. Errors begin with "Cannot ACTION". An API error gets its Status reason as code.
   * `action` may be a function, to name the step that failed.
   */
  async call<T>(action: string | (() => string), options: CallOptions, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { timeoutMs = timeoutMsDefault } = options
    const failure = (code: string, message: string, more?: { details?: unknown; cause?: unknown }) =>
      new CodedError(code, `Cannot ${typeof action === 'string' ? action : action()}: ${message}`, more)
    if (typeof timeoutMs !== 'number' || !(timeoutMs > 0)) throw failure('InvalidOption', 'timeoutMs must be a positive number')
    const deadline = new AbortController()
    const timer = this.clock.after(Math.min(timeoutMs, timerMsMax), () => deadline.abort())
    const signal = options.signal ? AbortSignal.any([deadline.signal, options.signal]) : deadline.signal
    // One call can have many requests in flight, and Node 20 warns of a leak at the eleventh listener.
    this.context.manyListeners(signal)
    if (this.stopping.aborted) deadline.abort(this.stopping.reason)
    this.#calls.add(deadline)
    try {
      signal.throwIfAborted()
      return await untilAborted(work(signal), signal)
    } catch (error) {
      if (this.stopping.aborted) throw failure('NotRunning', 'the cluster is stopped')
      if (options.signal?.aborted) throw failure('Aborted', 'aborted', { cause: options.signal.reason })
      if (deadline.signal.aborted) throw failure('DeadlineExceeded', `timed out after ${timeoutMs} ms`)
      if (error instanceof ApiError) throw failure(error.status.reason || 'RequestFailed', error.message, { details: error.status })
      throw error instanceof CodedError ? failure(error.code, error.message, { details: error.details }) : error
    } finally {
      timer.cancel()
      this.#calls.delete(deadline)
    }
  }

  /** Like call(), but one at a time: checkpoints, resets and changes to the set of nodes must not overlap. */
  exclusive<T>(action: string | (() => string), options: CallOptions, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    return this.call(action, options, (signal) => {
      const result = this.#queue.then(() => {
        signal.throwIfAborted()
        return work(signal)
      })
      this.#queue = result.catch(() => {})
      return result
    })
  }
}

/** Settles as `promise` does, or rejects when the signal is aborted. */
function untilAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal.reason)
    if (signal.aborted) abort()
    signal.addEventListener('abort', abort, { once: true })
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort))
  })
}

/** For catch(): treats a missing object or resource type as undefined. */
export function unlessMissing(error: unknown): undefined {
  if ((error instanceof ApiError && error.status.code === 404) || codeOf(error) === 'UnknownResource') return undefined
  throw error
}
