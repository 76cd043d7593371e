/**
 * Reads a client's history: one JSON object for each line, with Jepsen's fields `process`, `type`, `f`, `value` and `key`. A chaos run adds
 * marks, which are lines that record its faults and phases.
 *
 * The line numbers are the history's clock. A client prints `invoke` before it sends a request and the completion afterwards, so two lines
 * of its output are in the order of their events, however late they arrive. No timestamp can promise that.
 */
import { messageOf } from '../../../base/errors.js'
import type { Operation } from '../history.js'
import { show } from '../report/parts.js'
import { checkLineLength, HistorySize } from './limits.js'
import { type ClientEvent, type Mark, parseLine, withoutControlCharacters } from './parse-line.js'
import { type Invocation, isTransactional, type MicroOperation, type ModelName, withoutResults } from './signatures.js'

/** An operation of a client. `call` and `return` are line numbers, and `output` is the result of a read or a transaction. */
export type ClientOperation = Operation<Invocation, unknown> & {
  /** The line of its completion. Unlike `return`, it is also set if that line reports an unknown outcome. */
  readonly end?: number
}

type MutableOperation = { -readonly [Key in keyof ClientOperation]: ClientOperation[Key] }
type PlacedMark = Mark & { readonly line: number }

/** Turns the text given to write() into `operations` and `marks`. It stops at the first invalid line, and sets `problem`. */
export class HistoryReader {
  readonly model: ModelName
  /** The operations in call order. An operation without a completion has an unknown outcome. */
  readonly operations: MutableOperation[] = []
  /** The lines that were accepted. */
  readonly lines: string[] = []
  /** Why reading stopped. The operations before it are still a valid history. */
  problem: string | undefined
  /** Whether `time` fields contradict the order of the lines, as in two logs that were joined. */
  hasTimeGoneBack = false
  readonly marks: PlacedMark[] = []
  /** The last line in which a fault began or ended, or 0. */
  lastFaultLine = 0
  readonly #now: (() => number) | undefined
  readonly #arrivals: number[] = []
  /** The running operation of each process. */
  readonly #running = new Map<string, MutableOperation>()
  readonly #size = new HistorySize()
  #partialLine = ''
  #lastTime = Number.NEGATIVE_INFINITY

  /** Pass `now` when reading from a running client, to record when each line arrives. Omit it for a saved history. */
  constructor(model: ModelName, now?: () => number) {
    this.model = model
    this.#now = now
  }

  /** Returns the time at which a line of a running client arrived, or 0 for a saved history. */
  timeOf(line: number): number {
    return this.#arrivals[line - 1] ?? 0
  }

  /** Appends a mark to the history, as a line of the process "nemesis". */
  mark(mark: Mark): void {
    this.#takeMark(mark)
    this.#append(JSON.stringify({ process: 'nemesis', type: 'info', ...mark, troupe: true }))
  }

  /** Returns the first mark with this name. */
  marked(name: Mark['f']): PlacedMark | undefined {
    return this.marks.find(({ f }) => f === name)
  }

  /** Reads more text, which may end in the middle of a line. */
  write(text: string): void {
    for (const [i, part] of text.split('\n').entries()) {
      if (i > 0) this.#takeLine()
      if (this.problem) return
      this.#partialLine += part
      const problem = checkLineLength(this.#partialLine)
      if (problem) this.#stop(problem)
    }
  }

  /** Reads the last line, if no newline followed it. */
  end(): void {
    if (this.#partialLine !== '') this.#takeLine()
  }

  #stop(problem: string): void {
    this.problem = `line ${this.lines.length + 1} ${withoutControlCharacters(problem)}`
  }

  #takeLine(): void {
    if (this.problem) return
    const line = this.#partialLine
    this.#partialLine = ''
    try {
      this.#interpret(line, this.lines.length + 1)
      this.#append(line)
    } catch (error) {
      this.#stop(messageOf(error))
    }
  }

  #interpret(text: string, line: number): void {
    const parsed = parseLine(this.model, text)
    if (parsed.kind === 'mark') {
      const isFromRunningClient = this.#now !== undefined
      if (isFromRunningClient) throw new Error('has the field "troupe", which only the run may write')
      return this.#takeMark(parsed.mark)
    }
    const problem = this.#size.add(text)
    if (problem) throw new Error(problem)
    if (parsed.kind === 'client') this.#takeEvent(parsed.event, line)
    // Once a mark has been read, Jepsen's own fault lines no longer change `lastFaultLine`.
    if (parsed.kind === 'jepsen-fault' && this.marks.length === 0) this.lastFaultLine = line
  }

  #append(line: string): void {
    this.lines.push(line)
    if (this.#now) this.#arrivals.push(this.#now())
  }

  #takeMark(mark: Mark): void {
    const line = this.lines.length + 1
    this.marks.push({ ...mark, line })
    if (mark.f === 'start' || mark.f === 'stop') this.lastFaultLine = line
  }

  #takeEvent(event: ClientEvent, line: number): void {
    if (event.time !== undefined) {
      this.hasTimeGoneBack ||= event.time < this.#lastTime
      this.#lastTime = event.time
    }
    if (event.type === 'invoke') this.#invoke(event, line)
    else this.#complete(event, line)
  }

  #invoke({ process, f, key = '', value, isRead }: ClientEvent, line: number): void {
    const client = String(process)
    const running = this.#running.get(client)
    if (running)
      throw new Error(`invokes an operation of process ${show(process)}, whose operation of line ${running.call} has not completed`)
    const operation: MutableOperation = { client, input: { f, key, value: isRead ? null : value }, outcome: 'unknown', call: line }
    this.operations.push(operation)
    this.#running.set(client, operation)
  }

  #complete(event: ClientEvent, line: number): void {
    const operation = this.#running.get(String(event.process))
    if (!operation) throw new Error(`completes an operation of process ${show(event.process)}, which has invoked none`)
    if (!matchesInvocation(this.model, event, operation.input))
      throw new Error(`has another "f", "key" or "value" than its invocation in line ${operation.call}`)
    this.#running.delete(operation.client)
    operation.end = line
    if (event.type === 'info') return
    operation.outcome = event.type === 'ok' ? 'ok' : 'failed'
    operation.return = line
    if (event.hasOutput) operation.output = event.value
  }
}

/** Whether a completion agrees with its invocation. It may leave out the key, and the value of a write. */
function matchesInvocation(model: ModelName, { type, f, key, value = null, isRead }: ClientEvent, invoked: Invocation): boolean {
  if (f !== invoked.f) return false
  if (key !== undefined && key !== invoked.key) return false
  const repeatsValue = type === 'ok' && !isRead && value !== null
  if (!repeatsValue) return true
  return isTransactional(model) ? isSameTransaction(value, invoked.value) : isSameValue(value, invoked.value)
}

const isSameValue = (a: unknown, b: unknown): boolean =>
  Array.isArray(a) && Array.isArray(b) ? a.length === b.length && a.every((one, i) => one === b[i]) : a === b

const isSameTransaction = (a: unknown, b: unknown): boolean =>
  isSameValue(withoutResults(a as MicroOperation[]).flat(), withoutResults(b as MicroOperation[]).flat())
