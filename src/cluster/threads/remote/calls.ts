/** The three forms of a remote call: one with a plain result, one whose result stays in the cluster's process, and a stream. */
import { codeOf } from '../../../base/errors.js'
import type { OpenCall, Request, SessionClient } from './session-client.js'

export interface RemoteStream<T> extends AsyncIterableIterator<T> {
  return(): Promise<IteratorResult<T>>
}

const unused = new FinalizationRegistry<() => void>((finish) => finish())
const timeoutMsDefault = 60_000
/** After its own timeout, the cluster needs time to describe the object. */
const graceMs = 10_000

export class Calls {
  readonly session: SessionClient
  /** A stream that was opened synchronously must see what the next call does. */
  #subscribed: Promise<unknown> = Promise.resolve()

  constructor(session: SessionClient) {
    this.session = session
  }

  async plain<T>(request: Request): Promise<T> {
    await this.#subscribed
    return this.session.call(this.withDeadline(request))
  }

  /** The cluster keeps the result until the session ends, or a checkpoint until it is garbage. */
  async held<Data, T extends object>(request: Request, make: (data: Data, call: number) => T): Promise<T> {
    await this.#subscribed
    const { id, result, finish } = this.session.open<Data>(this.withDeadline(request))
    // A copy, because `finish` keeps the original alive.
    const made = make({ ...(await result) }, id)
    if (request.method === 'checkpoint') unused.register(made, finish)
    return made
  }

  subscribe(request: Request): OpenCall<unknown> {
    const call = this.session.open(request)
    this.#subscribed = Promise.allSettled([this.#subscribed, call.result]).then(() => {})
    return call
  }

  async *items<T>({ id, result }: OpenCall<unknown>): AsyncGenerator<T> {
    await result
    for (;;) {
      const items = await this.session.call<T[]>({ method: 'held.next', fields: { call: id } })
      if (items.length === 0) return
      yield* items
    }
  }

  async close(call: number): Promise<void> {
    await this.session.call({ method: 'held.close', fields: { call }, deadlineMs: graceMs }).catch(() => {})
  }

  /** Subscribes now. With `endsAtStop`, a stop of the cluster is the stream's end. A lost connection is always an error. */
  stream<T>(request: Request, endsAtStop = true): RemoteStream<T> {
    const call = this.subscribe(request)
    const items = this.items<T>(call)
    let closed: Promise<IteratorResult<T>> | undefined
    const close = () => (closed ??= this.close(call.id).then(() => ({ done: true, value: call.finish() })))
    const fail = async (error: unknown) => {
      const isEnd = closed || (endsAtStop && codeOf(error) === 'NotRunning' && !this.session.isLost)
      const end = await close()
      if (isEnd) return end
      throw error
    }
    const stream: RemoteStream<T> = {
      next: () => closed ?? items.next().then((step) => (step.done ? close() : step), fail),
      return: close,
      [Symbol.asyncIterator]: () => stream,
    }
    return stream
  }

  /** Only a server that can be paused needs a deadline in the client. */
  withDeadline(request: Request): Request {
    return this.session.patienceMs === 0
      ? request
      : { ...request, deadlineMs: Math.max(0, Number(request.fields?.['timeoutMs'] ?? timeoutMsDefault)) + graceMs }
  }
}
