/**
 * The linearizability checker (Herlihy and Wing, 1990). A history is linearizable if some total order of its operations respects real time
 * and makes a sequential model return every observed response.
 *
 * The search is Wing and Gong's, with Lowe's memoization ("Testing for linearizability", 2017). Calls and returns form a list in time
 * order. The search picks a call that precedes the first return, applies it to the model, and removes its entries. It backtracks when it
 * reaches a return. No pair of linearized set and state is tried twice. Partitions are checked separately (Horn and Kroening, "Faster
 * linearizability checking via P-compositionality", 2015).
 *
 * An operation with an unknown outcome has no return. It can be linearized at any point after its call, or not at all.
 *
 * Two rules prune the search without changing the verdict. A read-only operation whose response matches is never backtracked over, because
 * it can come first in any valid order. An operation with an unknown outcome is skipped where it would change nothing.
 *
 * The problem is NP-complete, so the verdict is 'unknown' after `stepsMax` steps.
 */
import type { Operation } from '../history.js'
import type { Model } from './model.js'

export interface LinearizableOptions {
  /** The maximum number of model steps for the whole history. */
  readonly stepsMax?: number
  /** Roughly the most memory that the search may keep. Default: no limit. */
  readonly bytesMax?: number
}

/** An operation that could not be linearized. */
interface Unplaced<Input, Output> {
  readonly operation: Operation<Input, Output>
  /** The model's response to it after the prefix. */
  readonly expected: Output
}

/** Explains why a history is not linearizable. */
export interface Counterexample<Input, Output> {
  /** The partition that is not linearizable. */
  readonly partition: string
  /** The longest valid partial order found. */
  readonly prefix: readonly Operation<Input, Output>[]
  /** One of these operations had to come next, and none was valid. */
  readonly unplaced: readonly Unplaced<Input, Output>[]
  /** A description of the state after the prefix. */
  readonly state: string
}

export type Linearizability<Input, Output> =
  /** `order` has one valid order for each partition. */
  | { readonly verdict: 'ok'; readonly steps: number; readonly order: ReadonlyMap<string, readonly Operation<Input, Output>[]> }
  | { readonly verdict: 'illegal'; readonly steps: number; readonly counterexample: Counterexample<Input, Output> }
  /** `reached` is the length of the longest valid order found in the unfinished partition. */
  | { readonly verdict: 'unknown'; readonly steps: number; readonly partition: string; readonly reached: number }

/** The default step limit, which takes a few seconds with small states. */
const linearizableStepsMax = 2_000_000

/** The step budget of each partition in the first round. */
const turnStepsMin = 4096

/** Checks a history. Failed operations had no effect and are ignored. */
export function checkLinearizable<State, Input, Output>(
  model: Model<State, Input, Output>,
  operations: readonly Operation<Input, Output>[],
  options: LinearizableOptions = {},
): Linearizability<Input, Output> {
  for (const search = searchLinearizable(model, operations, options); ; ) {
    const { done, value } = search.next()
    if (done) return value
  }
}

/** As checkLinearizable, but it yields every few thousand steps, so that the caller can do other work or give up. */
export function* searchLinearizable<State, Input, Output>(
  model: Model<State, Input, Output>,
  operations: readonly Operation<Input, Output>[],
  { stepsMax = linearizableStepsMax, bytesMax = Number.POSITIVE_INFINITY }: LinearizableOptions,
): Generator<void, Linearizability<Input, Output>> {
  const parts = new Map<string, Operation<Input, Output>[]>()
  for (const operation of operations) {
    if (operation.outcome === 'failed') continue
    const part = model.partition?.(operation.input) ?? ''
    const known = parts.get(part)
    if (known) known.push(operation)
    else parts.set(part, [operation])
  }
  let searches = [...parts].map(([partition, part]) => ({ partition, part, search: new Search(model, part) }))
  const order = new Map<string, readonly Operation<Input, Output>[]>()
  let [steps, bytes, yieldedAt] = [0, 0, 0]
  const isSpent = (): boolean => steps >= stepsMax || bytes >= bytesMax
  // Search the partitions round-robin with a doubling budget, so that a hard one cannot hide an easy violation in another.
  for (let turn = turnStepsMin; searches.length > 0; turn *= 2) {
    const hard: typeof searches = []
    for (const one of searches) {
      const { partition, part, search } = one
      let verdict = search.run(0)
      for (let used = 0; verdict === 'unknown' && used < turn && !isSpent(); used += turnStepsMin) {
        const [stepsBefore, bytesBefore] = [search.steps, search.bytes]
        verdict = search.run(Math.min(turnStepsMin, stepsMax - steps))
        steps += search.steps - stepsBefore
        bytes += search.bytes - bytesBefore
        if (steps - yieldedAt < turnStepsMin) continue
        yieldedAt = steps
        yield
      }
      if (verdict === 'illegal') return { verdict, steps, counterexample: { partition, ...search.counterexample() } }
      if (verdict === 'unknown') hard.push(one)
      else
        order.set(
          partition,
          search.taken.map((at) => part[at] as Operation<Input, Output>),
        )
    }
    const [first] = hard
    if (first && isSpent()) return { verdict: 'unknown', steps, partition: first.partition, reached: first.search.longest.length }
    searches = hard
  }
  return { verdict: 'ok', steps, order }
}

/** Formats a counterexample in a few lines. */
export function describeCounterexample<State, Input, Output>(
  model: Model<State, Input, Output>,
  { partition, prefix, unplaced, state }: Counterexample<Input, Output>,
): string {
  const describeOutput = (output: Output): string => model.describeOutput?.(output) ?? JSON.stringify(output)
  const line = ({ client, input, output }: Operation<Input, Output>): string =>
    `${client}: ${model.describe(input)} -> ${output === undefined ? 'unknown' : describeOutput(output)}`
  const shown = prefix.slice(-10)
  return [
    `not linearizable as ${model.name}${partition === '' ? '' : `, part "${partition}"`}`,
    `after ${prefix.length} operations${prefix.length > shown.length ? `, of which the last ${shown.length} are` : ''}:`,
    ...shown.map((operation) => `  ${line(operation)}`),
    `${state}; one of these operations must come next, but none is valid:`,
    ...unplaced.map(({ operation, expected }) => `  ${line(operation)}, but the model returns ${describeOutput(expected)}`),
  ].join('\n')
}

/** The search over one partition. Entry 0 is the head of a doubly linked list of the remaining calls and returns. */
class Search<State, Input, Output> {
  readonly taken: number[] = []
  readonly longest: number[] = []
  steps = 0
  /** `taken` and `longest` begin with this many equal entries. */
  #shared = 0
  readonly #model: Model<State, Input, Output>
  readonly #operations: readonly Operation<Input, Output>[]
  readonly #next: Int32Array
  readonly #previous: Int32Array
  /** These map each entry to its operation, and each operation to its call and return entries. 0 means no return. */
  readonly #operationOf: Int32Array
  readonly #callOf: Int32Array
  readonly #returnOf: Int32Array
  readonly #tried: TriedSet<State, Input, Output>
  /** The number of completed operations that are not linearized yet. */
  #left = 0
  /** For each linearized operation: the state before it, and whether it was read-only and so needs no alternative. */
  readonly #before: State[] = []
  readonly #forced: boolean[] = []
  #state: State
  #cursor: number

  constructor(model: Model<State, Input, Output>, operations: readonly Operation<Input, Output>[]) {
    this.#model = model
    this.#operations = operations
    const entries: { instant: number; isReturn: boolean; at: number }[] = []
    for (const [at, operation] of operations.entries()) {
      entries.push({ instant: operation.call, isReturn: false, at })
      if (operation.return === undefined || operation.outcome !== 'ok') continue
      entries.push({ instant: operation.return, isReturn: true, at })
      this.#left++
    }
    // On a tie, calls sort before returns, so that the operations count as concurrent.
    entries.sort((a, b) => a.instant - b.instant || Number(a.isReturn) - Number(b.isReturn) || a.at - b.at)
    const size = entries.length + 1
    this.#next = Int32Array.from({ length: size }, (_, at) => (at + 1) % size)
    this.#previous = Int32Array.from({ length: size }, (_, at) => (at + size - 1) % size)
    this.#operationOf = new Int32Array(size)
    this.#callOf = new Int32Array(operations.length)
    this.#returnOf = new Int32Array(operations.length)
    for (const [index, { isReturn, at }] of entries.entries()) {
      this.#operationOf[index + 1] = at
      if (isReturn) this.#returnOf[at] = index + 1
      else this.#callOf[at] = index + 1
    }
    this.#tried = new TriedSet(model, operations.length)
    this.#state = model.initial
    this.#cursor = this.#next[0] as number
  }

  get bytes(): number {
    return this.#tried.bytes
  }

  /** Continues the search for at most `stepsMax` steps. 'unknown' means that it has not finished. */
  run(stepsMax: number): 'ok' | 'illegal' | 'unknown' {
    const model = this.#model
    const end = this.steps + stepsMax
    while (this.#left > 0) {
      const at = this.#operationOf[this.#cursor] as number
      if (this.#cursor === 0 || this.#callOf[at] !== this.#cursor) {
        if (!this.#goBack()) return 'illegal'
        continue
      }
      if (this.steps >= end) return 'unknown'
      this.steps++
      const { input, output, outcome } = this.#operations[at] as Operation<Input, Output>
      const step = model.apply(this.#state, input, output)
      const isCompleted = outcome === 'ok'
      const fits = isCompleted ? model.accepts(step.output, output as Output) : step.state !== this.#state
      const permitted = fits && (model.permits?.(this.#state, step.state) ?? true)
      if (!permitted || !this.#tried.add(at, step.state)) {
        this.#cursor = this.#next[this.#cursor] as number
        continue
      }
      this.#before.push(this.#state)
      this.#forced.push(isCompleted && step.state === this.#state && model.changesNothing(input, output as Output))
      this.#state = step.state
      this.#take(at)
      if (this.taken.length > this.longest.length)
        for (; this.#shared < this.taken.length; this.#shared++) this.longest[this.#shared] = this.taken[this.#shared] as number
      this.#cursor = this.#next[0] as number
    }
    return 'ok'
  }

  /** Backtracks to the most recent choice that has an alternative, skipping forced ones. Returns false if there is none. */
  #goBack(): boolean {
    for (;;) {
      if (this.taken.length === 0) return false
      this.#state = this.#before.pop() as State
      const call = this.#putBack()
      if (this.#forced.pop()) continue
      this.#cursor = this.#next[call] as number
      return true
    }
  }

  #take(at: number): void {
    this.taken.push(at)
    this.#unlink(this.#callOf[at] as number)
    const back = this.#returnOf[at] as number
    if (back === 0) return
    this.#unlink(back)
    this.#left--
  }

  /** Undoes the last #take and returns its call entry. */
  #putBack(): number {
    const at = this.taken.pop() as number
    this.#shared = Math.min(this.#shared, this.taken.length)
    this.#tried.remove(at)
    const back = this.#returnOf[at] as number
    if (back !== 0) {
      this.#link(back)
      this.#left++
    }
    const call = this.#callOf[at] as number
    this.#link(call)
    return call
  }

  #unlink(entry: number): void {
    const [before, after] = [this.#previous[entry] as number, this.#next[entry] as number]
    this.#next[before] = after
    this.#previous[after] = before
  }

  #link(entry: number): void {
    this.#next[this.#previous[entry] as number] = entry
    this.#previous[this.#next[entry] as number] = entry
  }

  counterexample(): Omit<Counterexample<Input, Output>, 'partition'> {
    const model = this.#model
    const operations = this.#operations
    const placed = new Set(this.longest)
    const prefix = this.longest.map((at) => operations[at] as Operation<Input, Output>)
    const state = prefix.reduce((before, { input, output }) => model.apply(before, input, output).state, model.initial)
    const rest = operations.filter((operation, at) => operation.outcome === 'ok' && !placed.has(at))
    const deadline = rest.reduce((first, operation) => Math.min(first, operation.return ?? first), Number.POSITIVE_INFINITY)
    return {
      prefix,
      unplaced: rest
        .filter(({ call }) => call <= deadline)
        .map((operation) => ({ operation, expected: model.apply(state, operation.input, operation.output).output })),
      state: model.describeState?.(state) ?? String(model.key(state)),
    }
  }
}

/** The objects around one entry of the cache. */
const entryBytes = 400

interface Tried<State> {
  /** The words of the bit set before this index are all ones, and are not stored. */
  readonly from: number
  readonly words: Int32Array
  readonly state: State
}

/** The current set of linearized operations, as a bit set, and the cache of all (set, state) pairs tried. */
class TriedSet<State, Input, Output> {
  /** An estimate of the cache's size. */
  bytes = 0
  readonly #model: Model<State, Input, Output>
  readonly #bits: Int32Array
  /** An incremental hash of the set: the XOR of one pseudorandom word per member. */
  #hash = 0
  readonly #seen = new Map<string, Tried<State>[]>()

  constructor(model: Model<State, Input, Output>, size: number) {
    this.#model = model
    this.#bits = new Int32Array((size >>> 5) + 1)
  }

  /** Adds an operation to the set. If the new set was already tried with this state, it changes nothing and returns false. */
  add(at: number, state: State): boolean {
    this.#flip(at)
    const key = `${this.#hash} ${this.#model.key(state)}`
    const known = this.#seen.get(key)
    const tried = this.#pack(state)
    if (!known) this.#seen.set(key, [tried])
    else if (known.some((one) => this.#same(one, tried))) {
      this.#flip(at)
      return false
    } else known.push(tried)
    this.bytes += entryBytes + key.length + tried.words.byteLength
    return true
  }

  remove(at: number): void {
    this.#flip(at)
  }

  #flip(at: number): void {
    const word = at >>> 5
    this.#bits[word] = (this.#bits[word] as number) ^ (1 << (at & 31))
    this.#hash ^= scatter(at)
  }

  #pack(state: State): Tried<State> {
    const bits = this.#bits
    let from = 0
    while (from < bits.length && bits[from] === -1) from++
    let end = bits.length
    while (end > from && bits[end - 1] === 0) end--
    return { from, words: bits.slice(from, end), state }
  }

  #same(a: Tried<State>, b: Tried<State>): boolean {
    if (a.from !== b.from || a.words.length !== b.words.length) return false
    for (let i = 0; i < a.words.length; i++) if (a.words[i] !== b.words[i]) return false
    return this.#model.equal?.(a.state, b.state) ?? true
  }
}

/** Hashes a number with the finalizer of MurmurHash3. */
function scatter(at: number): number {
  let word = Math.imul(at + 1, 0x9e3779b1)
  word = Math.imul(word ^ (word >>> 16), 0x85ebca6b)
  word = Math.imul(word ^ (word >>> 13), 0xc2b2ae35)
  return word ^ (word >>> 16)
}
