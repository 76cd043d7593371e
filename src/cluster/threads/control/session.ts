/**
 * The calls of one library client. A call has a number and runs once, however often its request is sent, so it outlives the API server
 * that carried it. Its reply and what it holds are kept until the client is done with them.
 */
import { CodedError } from '../../../base/errors.js'
import type { Cluster } from '../types.js'
import { type Held, holders } from './held.js'
import { invalidCall, invoke, unwrapped } from './invoke.js'
import { RangeSet } from './range-set.js'
import type { Fields } from './wire.js'

interface Call {
  readonly cancel: AbortController
  result?: Promise<unknown>
  held?: Held
}

const openCallsMax = 10_000

export class Session {
  /** Requests in progress, and when the last one ended. */
  requests = 0
  lastSeenAt = performance.now()
  /** The version of the live state that the client has confirmed. */
  liveVersion = 0
  /** The API's warnings that no reply has carried yet. */
  readonly #warnings = new Set<string>()
  readonly #cluster: Cluster
  readonly #calls = new Map<number, Call>()
  /** A client numbers its calls in order, so only its open calls leave gaps. */
  readonly #finished = new RangeSet()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  call(id: number, method: string, fields: Fields): Promise<unknown> {
    if (this.#finished.has(id)) throw invalidCall(method, `call ${id} has finished`)
    const call = this.#callOf(id)
    call.result ??= this.#run(call, method, fields)
    return call.result
  }

  takeWarnings(): string[] {
    const warnings = [...this.#warnings]
    this.#warnings.clear()
    return warnings
  }

  /** Aborts the call's signal. The call may arrive later. */
  cancel(id: number): void {
    if (!this.#finished.has(id)) this.#callOf(id).cancel.abort()
  }

  async finish(id: number): Promise<void> {
    const call = this.#calls.get(id)
    this.#calls.delete(id)
    if (Number.isSafeInteger(id)) this.#finished.add(id)
    call?.cancel.abort()
    await call?.result?.then(() => call.held?.close?.()).catch(() => {})
  }

  close(): void {
    for (const id of this.#calls.keys()) void this.finish(id)
  }

  #callOf(id: number): Call {
    if (!this.#calls.has(id) && this.#calls.size >= openCallsMax)
      throw new CodedError('Overloaded', `Cannot keep more than ${openCallsMax} calls, streams and checkpoints for one connection`)
    const call = this.#calls.get(id) ?? { cancel: new AbortController() }
    this.#calls.set(id, call)
    return call
  }

  async #run(call: Call, method: string, given: Fields): Promise<unknown> {
    const fields = Object.fromEntries(Object.entries(given).map(([name, value]) => [name, unwrapped(name, value)]))
    const held = (field: string) => this.#calls.get(Number(fields[field]))?.held
    if (method === 'held.next') return held('call')?.next?.() ?? []
    if (method === 'held.read') return held('call')?.read?.()
    if (method === 'held.close') return this.finish(Number(fields['call']))
    // reset() refuses an object that is not its checkpoint.
    if (method === 'reset' && 'checkpoint' in fields) fields['checkpoint'] = held('checkpoint')?.checkpoint ?? {}
    const cluster = this.#cluster
    const { signal } = call.cancel
    const run = <T>() => invoke(cluster, method, fields, signal, (text) => this.#warnings.add(text)) as T
    const hold = Object.hasOwn(holders, method) && holders[method]
    if (!hold) return run()
    call.held = await hold({ cluster, fields, signal, run })
    return call.held.data
  }
}
