/**
 * Reads a client's history: one JSON object for each line, with Jepsen's fields `process`, `type`, `f`, `value` and `key`.
 *
 * The line numbers are the history's clock. A client prints `invoke` before it sends a request and the completion afterwards, so two lines
 * of one stream are in the order of their events, however late they arrive. No timestamp can promise that.
 */
import { messageOf } from '../../base/errors.js'
import { isRecord } from '../../base/records.js'
import type { Operation } from '../history.js'
import { show } from '../report/parts.js'
import { type Invocation, isTransactional, type MicroOperation, type ModelName, signatures } from './signatures.js'

/** `call`, `return` and `end` are line numbers, and `output` is the value of a read or transaction. `end` includes `info`. */
export type ClientOperation = Operation<Invocation, unknown> & { readonly end?: number }

const markNames = ['start', 'stop', 'healed', 'settled', 'observed', 'timeout', 'end'] as const

/**
 * A line that the run adds to the history.
 *
 * - start, stop: a fault of the step `value` began or ended. One that does not last has no `stop`.
 * - healed: the plan's duration is over.
 * - settled: the wait for the cluster is over.
 * - observed: the observation period is over.
 * - timeout: `settle` ran out in the wait for the client. `value` is a cause for which the application is not to blame.
 * - end: the client has ended. `value` is why its history is incomplete.
 */
interface Mark {
  readonly f: (typeof markNames)[number]
  readonly value?: string | undefined
  /** Pairs a `start` with its `stop`. */
  readonly id?: string | undefined
  readonly line: number
}

type Open = { -readonly [Key in keyof ClientOperation]: ClientOperation[Key] }

const linesMax = 400_000
const lineMiBMax = 16
export const historyMiBMax = 32
const outcomes: Readonly<Record<string, ClientOperation['outcome']>> = { ok: 'ok', fail: 'failed', info: 'unknown' }

const isScalar = (value: unknown): boolean => typeof value === 'string' || typeof value === 'number'

export class HistoryReader {
  readonly model: ModelName
  /** In call order. One without a completion has an unknown outcome. */
  readonly operations: Open[] = []
  /** The lines that were accepted. */
  readonly lines: string[] = []
  /** Why reading stopped. The operations before it are still a valid history. */
  problem: string | undefined
  /** Whether `time` fields contradict the order of the lines, as in two logs that were joined. */
  hasTimeGoneBack = false
  readonly marks: Mark[] = []
  /** The last line in which a fault began or ended, or 0. */
  lastFaultLine = 0
  readonly #now: (() => number) | undefined
  readonly #arrivals: number[] = []
  readonly #open = new Map<string, Open>()
  #rest = ''
  #size = 0
  #time = Number.NEGATIVE_INFINITY

  /** `now` is given for a running client. */
  constructor(model: ModelName, now?: () => number) {
    this.model = model
    this.#now = now
  }

  /** When a line of a running client arrived. */
  timeOf(line: number): number {
    return this.#arrivals[line - 1] ?? 0
  }

  mark(mark: Omit<Mark, 'line'>): void {
    this.#takeMark(mark)
    this.#append(JSON.stringify({ process: 'nemesis', type: 'info', ...mark, troupe: true }))
  }

  marked(name: Mark['f']): Mark | undefined {
    return this.marks.find(({ f }) => f === name)
  }

  write(text: string): void {
    for (const [i, part] of text.split('\n').entries()) {
      if (i > 0) this.#takeLine()
      if (this.problem) return
      this.#rest += part
      if (this.#rest.length > lineMiBMax * 2 ** 20) this.#stop(`is longer than ${lineMiBMax} MiB`)
    }
  }

  end(): void {
    if (this.#rest !== '') this.#takeLine()
  }

  #stop(problem: string): void {
    this.problem = `line ${this.lines.length + 1} ${problem.replace(/\p{Cc}/gu, ' ')}`
  }

  #takeLine(): void {
    if (this.problem) return
    const line = this.#rest
    this.#rest = ''
    try {
      const event = line.trim() === '' ? undefined : objectOf(line)
      const mark = event && markOf(event)
      if (mark && this.#now) throw new Error('has the field "troupe", which only the run may write')
      if (mark) this.#takeMark(mark)
      else this.#checkLimits(line)
      if (event && !mark) this.#takeEvent(event, this.lines.length + 1)
      this.#append(line)
    } catch (error) {
      this.#stop(messageOf(error))
    }
  }

  /** Marks do not count, so that a history that reached a limit can be saved and read again. */
  #checkLimits(line: string): void {
    this.#size += line.length
    if (this.#size > historyMiBMax * 2 ** 20) throw new Error(`exceeds the limit of ${historyMiBMax} MiB for a history`)
    if (this.lines.length - this.marks.length === linesMax) throw new Error(`exceeds the limit of ${linesMax} lines for a history`)
  }

  #append(line: string): void {
    this.lines.push(line)
    if (this.#now) this.#arrivals.push(this.#now())
  }

  #takeMark(mark: Omit<Mark, 'line'>): void {
    const line = this.lines.length + 1
    this.marks.push({ ...mark, line })
    if (mark.f === 'start' || mark.f === 'stop') this.lastFaultLine = line
  }

  #takeEvent({ process, type, f, key, value, time }: Record<string, unknown>, line: number): void {
    // Jepsen logs its faults in the same history.
    if (process === 'nemesis' && type === 'info') {
      if (this.marks.length === 0) this.lastFaultLine = line
      return
    }
    const functions = signatures[this.model]
    const signature = typeof f === 'string' && Object.hasOwn(functions, f) ? functions[f] : undefined
    const outcome = typeof type === 'string' && Object.hasOwn(outcomes, type) ? outcomes[type] : undefined
    if (!isScalar(process)) refuse('process', process, 'a string or a number')
    if (type !== 'invoke' && !outcome) refuse('type', type, 'one of invoke, ok, fail, info')
    if (!signature) refuse('f', f, `one of ${Object.keys(functions).join(', ')} in the model ${this.model}`)
    if (key !== undefined && !isScalar(key)) refuse('key', key, 'a string or a number')
    const isTransaction = isTransactional(this.model)
    if (isTransaction && key !== undefined) refuse('key', key, 'left out: a transaction has its keys in "value"')
    const hasOutput = type === 'ok' && (signature.isRead || isTransaction)
    if ((hasOutput || (type === 'invoke' && !signature.isRead)) && !signature.accepts(value)) refuse('value', value, signature.expected)
    if (typeof time === 'number') {
      this.hasTimeGoneBack ||= time < this.#time
      this.#time = time
    }
    const client = String(process)
    const open = this.#open.get(client)
    if (!outcome) {
      if (open) throw new Error(`invokes an operation of process ${show(process)}, whose operation of line ${open.call} has not completed`)
      const input = { f: String(f), key: String(key ?? ''), value: signature.isRead ? null : value }
      const operation: Open = { client, input, outcome: 'unknown', call: line }
      this.operations.push(operation)
      this.#open.set(client, operation)
      return
    }
    if (!open) throw new Error(`completes an operation of process ${show(process)}, which has invoked none`)
    const isSame = isTransaction ? isSameTransaction : isSameValue
    const isOtherValue = outcome === 'ok' && !signature.isRead && (value ?? null) !== null && !isSame(value, open.input.value)
    if (open.input.f !== f || (key !== undefined && String(key) !== open.input.key) || isOtherValue)
      throw new Error(`has another "f", "key" or "value" than its invocation in line ${open.call}`)
    this.#open.delete(client)
    open.end = line
    if (outcome !== 'unknown') Object.assign(open, { outcome, return: line, ...(hasOutput ? { output: value } : {}) })
  }
}

const isSameValue = (a: unknown, b: unknown): boolean =>
  Array.isArray(a) && Array.isArray(b) ? a.length === b.length && a.every((one, i) => one === b[i]) : a === b

function isSameTransaction(a: unknown, b: unknown): boolean {
  const withoutResults = (steps: unknown): unknown[] =>
    (steps as MicroOperation[]).flatMap(([f, key, value]) => [f, key, f === 'r' ? null : value])
  return isSameValue(withoutResults(a), withoutResults(b))
}

function markOf({ process, troupe, f, value, id }: Record<string, unknown>): Omit<Mark, 'line'> | undefined {
  if (process !== 'nemesis' || troupe !== true) return undefined
  const textOf = (field: unknown): string | undefined => (typeof field === 'string' ? field.replace(/\p{Cc}/gu, ' ') : undefined)
  return {
    f: markNames.find((name) => name === f) ?? refuse('f', f, `one of ${markNames.join(', ')}`),
    value: textOf(value),
    id: textOf(id),
  }
}

function objectOf(line: string): Record<string, unknown> {
  let value: unknown
  try {
    value = JSON.parse(line)
  } catch {
    // Reported below, with the line.
  }
  if (!isRecord(value)) throw new Error(`is not a JSON object: ${show(line)}`)
  return value as Record<string, unknown>
}

function refuse(field: string, value: unknown, expected: string): never {
  throw new Error(value === undefined ? `has no "${field}"` : `has the "${field}" ${show(value)}, but it must be ${expected}`)
}
