/** Puts the calls of a simulated cluster's handle behind the time gate. */

import type { Clock } from '../../base/clock.js'
import { CodedError } from '../../base/errors.js'
import { type Obligation, outOfScope, suspected } from '../../base/obligations.js'
import { nextTurn } from '../../base/platform/event-loop.js'
import type { Enter } from '../../cluster/sim/own-actor.js'
import { methodPaths } from '../../cluster/threads/control/methods.js'
import { splitMethodPath } from '../../cluster/threads/handle/method-path.js'
import type { Cluster } from '../../cluster/threads/types.js'
import { disorderError } from './disorder.js'
import type { TimeGate } from './time-gate.js'

type Method = (...args: unknown[]) => unknown

/** The methods of a call's result that need time. */
const methodsOfResult: Readonly<Record<string, readonly string[]>> = {
  'chaos.inject': ['hits'],
  'chaos.monitor': ['unconverged', 'awaitProbation', 'declareIdle'],
}

/** The virtual time for which code that the test has not awaited may go on. */
const graceMs = 60_000

function settledWithin(clock: Clock, ms: number, work: Promise<unknown>): Promise<void> {
  return new Promise((resolve) => {
    const timer = clock.after(Math.max(0, ms), resolve)
    work.then(() => resolve(timer.cancel()))
  })
}

interface Hooks {
  /** Runs a callback as a part of the test. */
  readonly enter: Enter
  /** `path` is a method's name, such as 'client.get'. */
  onCall(path: string): void
  fail(error: unknown): void
}

export class PacedCalls {
  readonly #gate: TimeGate
  readonly #hooks: Hooks
  /** The calls in progress, each with its method. A stream's next item is left out, because it may never come. */
  readonly #unfinished = new Map<Promise<unknown>, string>()
  #hasEnded = false

  constructor(gate: TimeGate, hooks: Hooks) {
    this.#gate = gate
    this.#hooks = hooks
  }

  /** Replaces the cluster's methods, in place. */
  pace(cluster: Cluster): Cluster {
    for (const path of methodPaths) {
      const [name, group] = splitMethodPath(path)
      this.#paceMethod(group ? Reflect.get(cluster, group) : cluster, name, path)
    }
    return Object.assign(cluster, { events: this.#pacedIterable(cluster.events, 'events'), [Symbol.asyncDispose]: () => cluster.stop() })
  }

  /** Waits for the calls that the test has not awaited, and for those that follow them, so that no error is lost. Returns what it left. */
  async finish(clock: Clock): Promise<Obligation[]> {
    this.#checkOrder('ended')
    const begunByTest = new Set(this.#unfinished.keys())
    const deadline = clock.monotonic() + graceMs
    do await this.#gate.during(this.#gate.asTroupe(() => this.#awaitUnfinished(clock, deadline)))
    while (this.#unfinished.size > 0 && clock.monotonic() < deadline)
    const after = `${graceMs / 1000} s after the test had returned`
    return [...this.#unfinished].map(([call, path]) =>
      begunByTest.has(call)
        ? outOfScope(`what would follow a cluster.${path}() that was still in progress ${after}`)
        : suspected(`The test's code was still calling cluster.${path}() ${after}. Await that code, or end its loop.`),
    )
  }

  /** Only a sleep is given up at the deadline, because it may be the loser of a race. */
  async #awaitUnfinished(clock: Clock, deadline: number): Promise<void> {
    const calls = [...this.#unfinished.keys()]
    const withResult = calls.filter((call) => this.#unfinished.get(call) !== 'clock.sleep')
    await Promise.allSettled(withResult)
    if (withResult.length < calls.length) await settledWithin(clock, deadline - clock.monotonic(), Promise.allSettled(calls))
    // The code that awaits these calls makes its next ones, and Node reports a rejection as unhandled, before the next turn.
    await new Promise<void>(nextTurn)
  }

  /** Refuses further calls, which would never return. */
  end(): void {
    this.#hasEnded = true
  }

  #checkOrder(action: string): void {
    if (!this.#gate.isInterrupted) return
    const what = `After real I/O or a real timer, and while a call of the cluster was in progress, the test ${action}`
    this.#hooks.fail(disorderError(what, 'Await one before you start the other.'))
  }

  #paceMethod(owner: object, name: string, path: string): void {
    const method: Method = Reflect.get(owner, name)
    Reflect.set(owner, name, (...args: unknown[]) => this.#call(path, () => method.apply(owner, args.map(this.#asPartOfTest))))
  }

  readonly #asPartOfTest = (argument: unknown): unknown =>
    typeof argument === 'function' ? (...args: unknown[]) => this.#hooks.enter(() => argument(...args)) : argument

  #call(path: string, call: () => unknown, isAwaitedAtEnd = true): unknown {
    if (this.#hasEnded) throw new CodedError('NotRunning', `Cannot call cluster.${path}(): its simulation has ended`)
    this.#checkOrder(`called cluster.${path}()`)
    this.#hooks.onCall(path)
    const result = this.#gate.asTroupe(call)
    if (!(result instanceof Promise)) return Symbol.asyncIterator in Object(result) ? this.#pacedStream(result, path) : result
    if (isAwaitedAtEnd) this.#awaitAtEnd(result, path)
    return this.#gate.during(result.then((value) => this.#withPacedMethods(value, path)))
  }

  #awaitAtEnd(call: Promise<unknown>, path: string): void {
    const forget = (): boolean => this.#unfinished.delete(call)
    this.#unfinished.set(call, path)
    call.then(forget, forget)
  }

  #withPacedMethods(value: object, path: string): object {
    for (const name of methodsOfResult[path] ?? []) this.#paceMethod(value, name, `${path}().${name}`)
    return value
  }

  /** A plan's run is a stream with a `result`, and counts as a call until it has that. */
  #pacedStream(stream: unknown, path: string): unknown {
    const { result, next } = Object(stream)
    if (next) return this.#pacedIterator(stream as AsyncIterator<unknown>, path)
    const paced = this.#pacedIterable(stream as AsyncIterable<unknown>, path)
    if (!result) return paced
    this.#awaitAtEnd(result, path)
    const ended = this.#gate.during(result)
    ended.catch(() => {})
    return { ...paced, result: ended }
  }

  #pacedIterable<T>(iterable: AsyncIterable<T>, path: string): AsyncIterable<T> {
    return { [Symbol.asyncIterator]: () => this.#pacedIterator(iterable[Symbol.asyncIterator](), path) }
  }

  #pacedIterator<T>(iterator: AsyncIterator<T>, path: string): AsyncIterableIterator<T> {
    const step = (call: () => unknown) => this.#call(path, call, false) as Promise<IteratorResult<T>>
    const paced: AsyncIterableIterator<T> = {
      next: () => step(() => iterator.next()),
      return: (value) => step(async () => (await iterator.return?.(value)) ?? { done: true, value }),
      [Symbol.asyncIterator]: () => paced,
    }
    return paced
  }
}
