/** What all operations share: the time limit, retries while the API is disturbed, and the count of hits. */

import { eitherSignal } from '../../base/abort.js'
import { sleep } from '../../base/clock.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { Random } from '../../base/random.js'
import { ApiError } from '../../kubernetes/api/meta/status.js'
import type { Client } from '../../kubernetes/client/client.js'
import { clientOf, type FaultTarget } from '../fault-target.js'
import { Deadline, type LoadMeter } from '../load.js'
import { formatDuration } from '../verdicts/duration.js'

/** The operation was refused or did not end, which fails the run. Any other error makes the run inconclusive. */
export class OperationFailure extends Error {
  readonly symptom: string
  readonly detail: string

  constructor(symptom: string, detail: string) {
    super(`${symptom}: ${detail}`)
    this.symptom = symptom
    this.detail = detail
  }
}

export interface OperationContext {
  readonly cluster: FaultTarget
  readonly meter: LoadMeter
  readonly random: Random
  /** Aborted when the plan ends early. */
  readonly signal: AbortSignal
  /** Whether a lasting fault is active, which may hold the operation back. */
  isDisturbed(): boolean
  /** Called before the first change, with the objects or nodes that it acts on. */
  onBegin(targets: readonly string[]): void
  onHit(): void
  onUndoFailed(problem: string): void
  /** Replaces the pause between polls, and the time limit. It rejects to end an operation that cannot finish. */
  readonly awaitChange?: () => Promise<void>
}

const pollMs = 500
const undoAttempts = 30

/** The transport reports a missing response as a CodedError. */
function isTransient(error: unknown): boolean {
  if (!(error instanceof ApiError)) return error instanceof CodedError && error.code !== 'InvalidPlan'
  const { code = 500 } = error.status
  return [409, 410, 429].includes(code) || code >= 500
}

export class OperationRun {
  readonly context: OperationContext
  readonly client: Client
  /** Also aborted at the time limit. */
  readonly signal: AbortSignal
  hits = 0
  readonly #timeoutMs: number
  readonly #ended = new AbortController()
  #deadline: Deadline | undefined
  #obstacle = ''

  constructor(context: OperationContext, timeoutMs: number) {
    this.context = context
    this.client = clientOf(context.cluster)
    this.signal = eitherSignal(context.signal, this.#ended.signal)
    this.#timeoutMs = timeoutMs
  }

  async withinLimit(work: () => Promise<void>): Promise<void> {
    if (this.context.awaitChange) return work()
    this.#restartLimit()
    const timer = this.context.cluster.clock.every(pollMs, () => {
      if (this.#deadline && this.context.isDisturbed()) this.#restartLimit()
      if (this.#deadline?.isOver())
        this.#ended.abort(new OperationFailure(`did not finish within ${formatDuration(this.#timeoutMs)}`, this.#obstacle))
    })
    try {
      await work()
    } catch (error) {
      throw this.#ended.signal.aborted ? this.#ended.signal.reason : error
    } finally {
      timer.cancel()
      this.#ended.abort()
    }
  }

  hit(): void {
    this.hits++
    this.context.onHit()
  }

  /** Sets what a timeout would report. */
  waitingFor(obstacle: string): void {
    if (obstacle !== this.#obstacle) this.#deadline?.noteProgress()
    this.#obstacle = obstacle
  }

  /** Repeats a request until the API server accepts or refuses it. */
  async request<T>(send: (options: { readonly signal: AbortSignal }) => Promise<T>): Promise<T> {
    this.#obstacle ||= 'the API server has not responded'
    for (; ; await this.#sleep(pollMs))
      try {
        return await send({ signal: this.signal })
      } catch (error) {
        if (!isTransient(error)) throw error
        this.#obstacle = messageOf(error)
      }
  }

  /** Polls until `obstacleOf` finds nothing. */
  async until(obstacleOf: (options: { readonly signal: AbortSignal }) => Promise<string | undefined>): Promise<void> {
    for (; ; await (this.context.awaitChange?.() ?? this.#sleep(pollMs))) {
      const obstacle = await this.request(obstacleOf)
      if (obstacle === undefined) return
      this.waitingFor(obstacle)
    }
  }

  /** Waits on purpose. The time limit starts again afterwards. */
  async hold(ms: number): Promise<void> {
    this.#deadline = undefined
    await this.#sleep(ms)
    this.#restartLimit()
  }

  /** Takes a temporary change back, even after a timeout or a cancellation. */
  async undo(what: string, send: () => Promise<unknown>): Promise<void> {
    const { cluster, isDisturbed } = this.context
    for (let attempts = 0; ; await sleep(cluster.clock, pollMs, cluster.signal))
      try {
        await send()
        return
      } catch (error) {
        if (!isDisturbed()) attempts++
        if (!isTransient(error) || attempts === undoAttempts) return this.context.onUndoFailed(`Cannot ${what}: ${messageOf(error)}`)
      }
  }

  #restartLimit(): void {
    this.#deadline = new Deadline(this.context.meter, this.#timeoutMs)
  }

  #sleep(ms: number): Promise<void> {
    return sleep(this.context.cluster.clock, ms, this.signal)
  }
}
