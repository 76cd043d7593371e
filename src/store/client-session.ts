/**
 * The client's side of a session (see sessions.ts). It numbers the writes, and finds out the outcome of a write whose response was lost.
 */
import { CodedError, codeOf, messageOf } from '../base/errors.js'
import type { AppliedWrite, TxnResult, WriteId } from './protocol.js'
import { isUnknown } from './protocol.js'

/** Both calls are safe to repeat, so they fail over between replicas. */
interface SessionCalls {
  /** Opens a session and resolves with its id, or with 0 if the store does not support sessions. */
  open(): Promise<number>
  resolve(id: WriteId): Promise<AppliedWrite>
}

export class ClientSession {
  readonly #calls: SessionCalls
  #session: Promise<number> | undefined
  #lastSequence = 0
  #oldestPending = 1
  readonly #pending = new Set<number>()

  constructor(calls: SessionCalls) {
    this.#calls = calls
  }

  /**
   * Sends one write with a new id. If its outcome is unknown, this asks the store, and then returns a result without `results` if the write
   * was applied, or throws 'NotApplied' if it was not. If that request fails too, it throws the original error.
   */
  async write(send: (id: WriteId | undefined) => Promise<TxnResult>): Promise<TxnResult> {
    const opening = (this.#session ??= this.#open())
    const session = await opening
    if (session === 0) return send(undefined)
    const id: WriteId = { session, sequence: ++this.#lastSequence, oldestPending: this.#oldestPending }
    this.#pending.add(id.sequence)
    try {
      return await send(id)
    } catch (error) {
      if (isUnknown(codeOf(error))) return await this.#resolve(id, error)
      if (codeOf(error) !== 'SessionExpired') throw error
      if (this.#session === opening) this.#session = undefined
      throw new CodedError('NotApplied', messageOf(error))
    } finally {
      this.#pending.delete(id.sequence)
      while (this.#oldestPending <= this.#lastSequence && !this.#pending.has(this.#oldestPending)) this.#oldestPending++
    }
  }

  #open(): Promise<number> {
    return this.#calls.open().catch((error: unknown) => {
      this.#session = undefined
      // The write itself has not been sent, so the error must not be one that means an unknown outcome.
      throw isUnknown(codeOf(error)) ? new CodedError('NoLeader', `Cannot open a session: ${messageOf(error)}`) : error
    })
  }

  async #resolve(id: WriteId, unknownOutcome: unknown): Promise<TxnResult> {
    try {
      return { ...(await this.#calls.resolve(id)), results: [] }
    } catch (error) {
      throw codeOf(error) === 'NotApplied' ? error : unknownOutcome
    }
  }
}
