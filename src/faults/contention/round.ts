/**
 * One round of a contest: clients send bursts of concurrent requests for a few new objects, and their history is checked against the model
 * of the API. A round is short, because the cost of the check grows exponentially with the requests whose outcome is unknown.
 */

import { sleep } from '../../base/clock.js'
import { CodedError, messageOf } from '../../base/errors.js'
import type { Random } from '../../base/random.js'
import { ApiError } from '../../kubernetes/api/meta/status.js'
import type { Client } from '../../kubernetes/client/client.js'
import type { ResourceType } from '../../kubernetes/client/resources.js'
import { createHistoryRecorder, type HistoryRecorder, type Operation } from '../verdicts/history.js'
import { checkLinearizable, describeCounterexample } from '../verdicts/invariants/linearizable.js'
import { type ApiRules, apiModel } from '../verdicts/invariants/models/api.js'
import type { ApiInput, ApiOutput, ObjectView } from '../verdicts/invariants/models/api-operations.js'
import { excuseRefusals } from '../verdicts/invariants/models/api-refusals.js'
import type { Violation } from '../verdicts/invariants/violation.js'
import type { Arena, RoundScope } from './arena.js'
import type { ContestedKind } from './kinds.js'
import { removeAll, requestTimeoutMs, selectorOf, send } from './requests.js'

export interface Contest {
  /** What the clients compete for, as results name it. */
  readonly name: string
  readonly kind: ContestedKind
  readonly rules?: ApiRules
  /** Whether its guarantee holds only while the actors' clocks agree. */
  readonly needsClocks?: boolean
  /** A second resource in which the round creates objects, which must also be removed when the round ends. */
  readonly alsoCreates?: ResourceType
  /** Sets a round up, and resolves with the function that draws a client's next request. A rejection ends the round. */
  begin(round: Round): Promise<() => ApiInput>
}

export interface RoundOptions {
  /** Whether the round should make its final read now. */
  isEnding(): boolean
  /** If set, the round also ends as soon as it has a winner. */
  readonly endsWithWinner?: boolean
  /** Set if the round only tests whether the cluster allows the contest. A refusal by a policy is then not a violation. */
  readonly isTrial?: boolean
  /** Called when the set-up has succeeded or failed. */
  readonly onSetUp?: () => void
}

export interface RoundResult {
  readonly operations: readonly Operation<ApiInput, ApiOutput>[]
  /** Whether a client got what the clients competed for: a write succeeded, or the cluster assigned the contested value. */
  readonly hasWinner: boolean
  readonly hasFinalRead: boolean
  readonly violation?: Violation
  /** Why the history could not be checked to its end. */
  readonly doubt?: string
  readonly lastError: string | undefined
}

const clients = ['client-1', 'client-2', 'client-3']
const burstsMax = 12
/** No burst starts while this many writes have no known outcome. */
const undecidedMax = 4
const retryMs = 100
const setUpMsMax = 10_000

/** The reasons of the errors that are expected in any contest. */
export const usualRefusals: readonly string[] = ['NotFound', 'AlreadyExists', 'Conflict']

const isRead = ({ type }: ApiInput): boolean => type === 'get' || type === 'list'

export class Round {
  readonly random: Random
  readonly scope: RoundScope
  /** Resolves with whether an object outside this round may have held the contested value, such as a node port. Some contests set it. */
  hadOtherHolder: (() => Promise<boolean>) | undefined
  readonly #arena: Arena
  readonly #contest: Contest
  readonly #options: RoundOptions
  readonly #recorder: HistoryRecorder<ApiInput, ApiOutput, never, never>
  readonly #latest = new Map<string, ObjectView>()
  /** The writes that are in flight, or whose outcome is unknown. */
  readonly #undecided = new Set<object>()
  readonly #failedAttempts: Operation<ApiInput, ApiOutput>[] = []
  #hasWritten = false
  #wasUndisturbed = true
  #lastError: string | undefined

  constructor(arena: Arena, contest: Contest, id: string, random: Random, options: RoundOptions) {
    this.random = random
    const ofRequests = { namespace: arena.namespace, signal: AbortSignal.any([arena.signal]), timeoutMs: requestTimeoutMs }
    this.scope = { kind: contest.kind, id, options: ofRequests }
    this.#options = options
    this.#arena = arena
    this.#contest = contest
    this.#recorder = createHistoryRecorder(() => arena.clock.monotonic())
  }

  /** A client for requests that are not recorded in the history. */
  get client(): Client {
    return this.#arena.connect()
  }

  /** One client for each route to the API, for unrecorded requests that must reach every API server. */
  get clientOfEachRoute(): Client[] {
    return this.#arena.routes?.map((route) => route.connect()) ?? [this.client]
  }

  /** The newest version of the object that any response has shown. All clients base their writes on it, so that the writes collide. */
  latest(name: string): ObjectView | undefined {
    return this.#latest.get(name)
  }

  /** Sends a request of the set-up, as part of the history. Rejects unless it succeeds. */
  async require(input: ApiInput): Promise<void> {
    if (!(await this.#perform('set-up', input))) throw new CodedError('Unavailable', this.#lastError ?? `cannot ${input.type} an object`)
  }

  /** Waits for a controller during the set-up. */
  async until(what: string, isDone: () => Promise<boolean>): Promise<void> {
    const { clock } = this.#arena
    const { isEnding } = this.#options
    for (const end = clock.monotonic() + setUpMsMax; !(await isDone()); await sleep(clock, retryMs))
      if (isEnding() || clock.monotonic() >= end) throw new CodedError('Unavailable', `gave up waiting until ${what}`)
  }

  async run(): Promise<RoundResult> {
    const draw = await this.#contest.begin(this).catch((error: unknown) => this.#noteError(error))
    this.#options.onSetUp?.()
    if (draw) await this.#compete(draw)
    const hasFinalRead = await this.#readFinalState()
    const strict = this.#check(hasFinalRead, false)
    const result = strict.violation && (await this.hadOtherHolder?.()) ? this.#check(hasFinalRead, true) : strict
    const { kind, alsoCreates } = this.#contest
    for (const resource of alsoCreates ? [kind.resource, alsoCreates] : [kind.resource]) await this.#removeAll(resource)
    return result
  }

  /** Retries until the objects are removed, because a pod that kept its finalizer would fail the check of convergence. */
  async #removeAll(resource: ResourceType): Promise<void> {
    const { clock, signal } = this.#arena
    for (; !signal.aborted; await sleep(clock, retryMs))
      try {
        return await removeAll(this.client, resource, { ...this.scope.options, labelSelector: selectorOf(this.scope) })
      } catch (error) {
        // A policy's refusal is final. The end of the run tries again, and reports what is left.
        if (error instanceof ApiError && [400, 403, 404, 422].includes(error.status.code ?? 0)) return
      }
  }

  async #compete(draw: () => ApiInput): Promise<void> {
    const { clock, pauseMs } = this.#arena
    const { isEnding, endsWithWinner } = this.#options
    const pending: Promise<void>[] = []
    for (let burst = 0; burst < burstsMax && !isEnding(); burst++) {
      const common = draw()
      // A quarter of the bursts have only one request, so that a wrong refusal cannot be blamed on a concurrent one.
      for (const client of clients.slice(this.random.chance(0.25) ? -1 : 0))
        pending.push(this.#contend(client, this.random.chance(0.5) ? common : draw()))
      await sleep(clock, this.random.between(1, 2 * pauseMs))
      if (this.#undecided.size >= undecidedMax) await Promise.all(pending)
      if (this.#undecided.size >= undecidedMax || (endsWithWinner && this.#hasWinner)) break
    }
    await Promise.all(pending)
  }

  async #contend(client: string, input: ApiInput): Promise<void> {
    if ((await this.#perform(client, input)) && !isRead(input)) this.#hasWritten = true
  }

  async #readFinalState(): Promise<boolean> {
    const { clock, signal } = this.#arena
    for (; !signal.aborted; await sleep(clock, retryMs)) if (await this.#perform('final read', { type: 'list', limit: 100 })) return true
    return false
  }

  /** Sends a request and records it. Resolves with whether it succeeded. */
  async #perform(client: string, input: ApiInput): Promise<boolean> {
    const operation = this.#recorder.called(client, input)
    if (!isRead(input)) this.#undecided.add(operation)
    this.#wasUndisturbed &&= this.#arena.isUndisturbed?.() === true
    const { clock } = this.#arena
    const call = clock.monotonic()
    const onRetry = (code: number): void => {
      if (code >= 500) this.#failedAttempts.push({ client, input, call, return: clock.monotonic(), outcome: 'failed' })
    }
    try {
      const output = await send(this.#arena, this.scope, input, onRetry)
      operation.ok(output)
      this.#undecided.delete(operation)
      if (output.type === 'objects') for (const view of output.objects) this.#remember(view)
      return true
    } catch (error) {
      const reason = this.#reasonToJustify(input, error)
      if (!reason || !usualRefusals.includes(reason)) this.#noteError(error)
      if (!reason && !isRead(input) && !(error instanceof ApiError && (error.status.code ?? 500) < 500)) return false
      this.#undecided.delete(operation)
      if (reason) operation.ok({ type: 'refused', reason })
      else operation.failed()
      return false
    }
  }

  /**
   * Returns the error's reason if the model must be able to explain this refusal. It returns undefined for an error that can have a cause
   * outside the model, such as an injected fault or an overloaded server.
   */
  #reasonToJustify(input: ApiInput, error: unknown): string | undefined {
    if (!(error instanceof ApiError)) return undefined
    const { code = 500, details } = error.status
    const reason = error.status.reason || `status ${code}`
    if (this.#arena.isExcused?.(code, reason) || (this.#options.isTrial && !usualRefusals.includes(reason))) return undefined
    if (this.#wasUndisturbed && this.#arena.isUndisturbed?.() && code !== 410) return reason
    if (code >= 500) return undefined
    // The store may be compacted between the pages of a list, and a server that is overloaded rejects any request.
    if (code === 410) return input.type === 'list' ? undefined : reason
    return code === 429 && !details?.causes?.some((cause) => cause.reason === 'DisruptionBudget') ? undefined : reason
  }

  /** Records the last error, unless the run was cancelled: the error of a cancelled request says nothing about the cluster. */
  #noteError(error: unknown): void {
    if (!this.#arena.signal.aborted) this.#lastError = messageOf(error)
  }

  get #hasWinner(): boolean {
    return this.#contest.rules?.isValueAssigned ? [...this.#latest.values()].some(({ value }) => value !== '') : this.#hasWritten
  }

  #remember(view: ObjectView): void {
    // The patch that removes the last finalizer returns a state that was never stored.
    if (view.isDeleting && view.finalizers.length === 0) return
    if ((view.version ?? 0) <= (this.#latest.get(view.name)?.version ?? 0)) return
    this.#latest.set(view.name, view)
    this.#arena.onSeen?.(this.scope, view)
  }

  #check(hasFinalRead: boolean, hadOtherHolder: boolean): RoundResult {
    const { name, kind, rules } = this.#contest
    const model = apiModel(rules)
    const { operations } = this.#recorder.history()
    const result = { operations, hasWinner: this.#hasWinner, hasFinalRead, lastError: this.#lastError }
    const circumstances = { hadOtherHolder, mayLag: !this.#wasUndisturbed, failedAttempts: this.#failedAttempts }
    const found = checkLinearizable(model, excuseRefusals(operations, rules, circumstances), { stepsMax: 200_000 })
    if (found.verdict === 'unknown') return { ...result, doubt: `the check of a history of ${name} gave up after ${found.steps} steps` }
    if (found.verdict === 'ok')
      return hasFinalRead ? result : { ...result, doubt: 'the competing clients could not make their final reads' }
    const objects = [`${name} (${kind.resource.kind} ${this.scope.id}-*)`]
    return { ...result, violation: { invariant: 'Linearizable', objects, message: describeCounterexample(model, found.counterexample) } }
  }
}
