/** Puts the calls of a simulated cluster's handle behind the time gate. */
import { CodedError } from '../../base/errors.js'
import type { Enter } from '../../cluster/sim/own-actor.js'
import { methodPaths } from '../../cluster/threads/control/methods.js'
import type { Cluster } from '../../cluster/threads/types.js'
import { disorderError } from './disorder.js'
import type { TimeGate } from './time-gate.js'

type Method = (...args: unknown[]) => unknown

/** The methods of a call's result that need time. */
const methodsOfResult: Readonly<Record<string, readonly string[]>> = {
  'chaos.inject': ['hits'],
  'chaos.monitor': ['unconverged', 'awaitProbation', 'declareIdle'],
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
  /** The calls in progress that have a result to check, which a stream's next item and a sleep do not. */
  readonly #unfinished = new Set<Promise<unknown>>()
  #hasEnded = false

  constructor(gate: TimeGate, hooks: Hooks) {
    this.#gate = gate
    this.#hooks = hooks
  }

  /** Replaces the cluster's methods, in place. */
  pace(cluster: Cluster): Cluster {
    for (const path of methodPaths) {
      const [name = '', group] = path.split('.').reverse()
      this.#paceMethod(group ? Reflect.get(cluster, group) : cluster, name, path)
    }
    return Object.assign(cluster, { events: this.#pacedIterable(cluster.events, 'events'), [Symbol.asyncDispose]: () => cluster.stop() })
  }

  /** Waits for the calls that the test has not awaited, so that their errors are not lost. */
  async finish(): Promise<void> {
    this.#checkOrder('ended')
    await this.#gate.during(Promise.allSettled(this.#unfinished))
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

  #call(path: string, call: () => unknown, isAwaitedAtEnd = path !== 'clock.sleep'): unknown {
    if (this.#hasEnded) throw new CodedError('NotRunning', `Cannot call cluster.${path}(): its simulation has ended`)
    this.#checkOrder(`called cluster.${path}()`)
    this.#hooks.onCall(path)
    const result = this.#gate.asTroupe(call)
    if (!(result instanceof Promise)) return Symbol.asyncIterator in Object(result) ? this.#pacedStream(result, path) : result
    if (isAwaitedAtEnd) this.#awaitAtEnd(result)
    return this.#gate.during(result.then((value) => this.#withPacedMethods(value, path)))
  }

  #awaitAtEnd(call: Promise<unknown>): void {
    const forget = (): boolean => this.#unfinished.delete(call)
    this.#unfinished.add(call)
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
    this.#awaitAtEnd(result)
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
