/** The client's end of a session (../control/session.ts). It sends a request again until a reply arrives. */

import { CodedError, messageOf } from '../../../base/errors.js'
import { exactJson, parseExact } from '../../../kubernetes/api/codec/exact-json.js'
import { type Fields, type LiveState, type Reply, resultOf } from '../control/wire.js'
import { createWarningEmitter } from '../handle/drivers/api-warnings.js'
import type { Poster } from './drivers/post.js'

export interface Request {
  readonly method: string
  readonly fields?: Fields
  readonly signal?: AbortSignal | undefined
  /** When to give up on a cluster that does not even report its own timeout. */
  readonly deadlineMs?: number | undefined
}

/** A call whose result stays in the cluster's process until finish(). */
export interface OpenCall<T> {
  readonly id: number
  readonly result: Promise<T>
  finish(): void
}

/** A call that was aborted or timed out without a reply. `problem` is the cause alone, for a caller that words its own message. */
export class NoReplyError extends CodedError {
  readonly problem: string

  constructor(code: string, method: string, problem: string, cause?: unknown) {
    super(code, `Cannot call ${method}: ${problem}`, { cause })
    this.problem = problem
  }
}

const retryMs = 50
/** The time that the cluster gets to confirm an abort or a close. */
const confirmMs = 2_000
const donePerRequest = 200

export class SessionClient {
  /** Set by the first reply. */
  live!: LiveState
  /** How long the server may be unreachable, as while it restarts. */
  patienceMs = 0
  /** Whether the session ended without close() or a stop of the cluster. */
  isLost = false
  /** The error with which the session was lost. */
  lossReason: string | undefined
  readonly #poster: Poster
  readonly #id: string
  readonly #done: number[] = []
  readonly #emitWarning = createWarningEmitter()
  #calls = 0
  #closing: Promise<boolean> | undefined
  #liveVersion = 0
  #endReason: string | undefined

  constructor(poster: Poster, id: string) {
    this.#poster = poster
    this.#id = id
  }

  async call<T>(request: Request): Promise<T> {
    const { result, finish } = this.open<T>(request)
    try {
      return await result
    } catch (error) {
      // Only here does the stack lead to the line of the test.
      Error.captureStackTrace(Object(error))
      throw error
    } finally {
      finish()
    }
  }

  open<T>({ method, fields = {}, signal, deadlineMs }: Request): OpenCall<T> {
    const id = ++this.#calls
    const timers: NodeJS.Timeout[] = []
    const attempt = { isOver: false }
    let abort = (): void => {}
    const result = new Promise<T>((resolve, reject) => {
      const giveUp = (ms: number, code: string, problem: string): void => {
        const fail = () => reject(new NoReplyError(code, method, problem, signal?.reason))
        timers.push(setTimeout(fail, Math.min(ms, 2 ** 31 - 1)).unref())
      }
      abort = () => {
        giveUp(confirmMs, 'Aborted', 'aborted')
        this.#send('session.sync', `&cancel=${id}`, '', { isBackground: true }).catch(() => {})
      }
      if (deadlineMs) giveUp(deadlineMs, 'DeadlineExceeded', `no response within ${deadlineMs} ms`)
      if (signal?.aborted) giveUp(confirmMs, 'Aborted', 'aborted')
      signal?.addEventListener('abort', abort)
      this.#send(method, `&call=${id}${signal?.aborted ? `&cancel=${id}` : ''}`, exactJson(fields), attempt)
        .then((reply) => resolve(resultOf(reply, signal)))
        .catch(reject)
    })
    const finish = (): void => {
      if (!attempt.isOver) this.#done.push(id)
      attempt.isOver = true
      for (const timer of timers) clearTimeout(timer)
      signal?.removeEventListener('abort', abort)
    }
    result.catch(finish)
    return { id, result, finish }
  }

  /** Keeps `live` current between calls. */
  async follow(): Promise<void> {
    try {
      while (!this.#endReason) resultOf(await this.#send('session.watch', '', '', { isBackground: true }))
    } catch (error) {
      this.#lose(messageOf(error))
    }
  }

  /** Later calls reject with 'NotRunning' and this reason. Resolves with whether the cluster confirmed it. */
  async close(reason: string): Promise<boolean> {
    this.#closing ??= this.call({ method: 'session.close', deadlineMs: this.patienceMs && confirmMs }).then(
      () => true,
      () => false,
    )
    await this.#closing
    this.#end(reason)
    return this.#closing
  }

  #end(reason: string): void {
    this.#endReason ??= reason
    this.live = { ...this.live, state: 'stopped' }
    this.#poster.close()
  }

  #lose(problem: string): void {
    if (this.live?.state.startsWith('stop')) return this.#end('the cluster is stopped')
    this.isLost = true
    this.lossReason ??= problem
    this.#end(`no connection to the cluster: ${problem}`)
  }

  async #send(method: string, query: string, body: string, attempt: { isBackground?: boolean; isOver?: boolean }): Promise<Reply> {
    const done = this.#done.splice(0, donePerRequest).map((id) => `&done=${id}`)
    for (let waitedMs = 0; !this.#endReason && !attempt.isOver; waitedMs += retryMs) {
      try {
        return await this.#exchange(
          `${method}?session=${this.#id}&live=${this.#liveVersion}${query}${done.join('')}`,
          body,
          attempt.isBackground,
        )
      } catch (error) {
        // A request that raced close() has not lost the cluster.
        if (this.#closing && method !== 'session.close') await this.#closing
        else if (waitedMs >= this.patienceMs || this.live.state.startsWith('stop') || error instanceof CodedError)
          this.#lose(messageOf(error))
        else await new Promise((resolve) => setTimeout(resolve, retryMs)[attempt.isBackground ? 'unref' : 'ref']())
      }
    }
    throw new CodedError('NotRunning', `Cannot call ${method}: ${this.#endReason}`)
  }

  /** Throws a CodedError if another attempt cannot help. */
  async #exchange(path: string, body: string, isBackground = false): Promise<Reply> {
    const { status, text } = await this.#poster.post(path, body, isBackground)
    const reply = (text.startsWith('{') ? parseExact(text) : {}) as Reply
    const { live, liveVersion = 0, warnings = [] } = reply
    for (const warning of warnings) this.#emitWarning(warning)
    if (live && liveVersion > this.#liveVersion && !this.#endReason) [this.live, this.#liveVersion] = [live, liveVersion]
    if (liveVersion > 0) return reply
    if (status === 503) throw new Error(reply.message)
    if (reply.reason === 'NoSuchSession') resultOf(reply)
    if (reply.status === 'Failure' && status !== 404) return reply
    throw new CodedError('NotRunning', `the server does not have Troupe's test API (HTTP ${status})`)
  }
}
