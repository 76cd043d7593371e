/** Explains why a history is not linearizable, with the few operations that show it. */
import type { Counterexample } from '../invariants/linearizable.js'
import { show } from '../report/parts.js'
import type { ClientOperation } from './history-reader.js'
import type { Translation } from './translate.js'

export interface ShownOperation {
  /** The client process that ran it. */
  readonly process: string
  /** Such as `read → 3`. */
  readonly text: string
  /** The line of its invocation in the history. */
  readonly line: number
  /** The line of its completion. Absent if the outcome is unknown. */
  readonly endLine?: number
  /** Set if the operation cannot be ordered. The others are its context. */
  readonly problem?: string
}

export interface Anomaly {
  /** What is wrong with the history. */
  readonly summary: string
  /** Absent if the client names no key. */
  readonly key?: string
  /** In the order of their invocations. */
  readonly operations: readonly ShownOperation[]
}

const contextShown = 5
const problemsShown = 8
const valuesShown = 8

const clipped = (text: string): string => (text.length > 120 ? `${text.slice(0, 117)}...` : text)

export function describeValues(values: readonly unknown[]): string {
  const shown = clipped(values.slice(0, valuesShown).map(show).join(', '))
  return values.length > valuesShown ? `${shown} and ${values.length - valuesShown} more` : shown
}

export function textOf({ input: { f, value }, output }: ClientOperation): string {
  if (value !== null) return `${f} ${show(value)}`
  return clipped(`${f} → ${Array.isArray(output) ? `[${describeValues(output)}]` : show(output)}`)
}

export function anomalyOf(summary: string, context: readonly ClientOperation[], problems: ReadonlyMap<ClientOperation, string>): Anomaly {
  const all = [...new Set([...context, ...[...problems.keys()].slice(0, problemsShown)])].sort((a, b) => a.call - b.call)
  const key = all[0]?.input.key
  const operations = all.map((operation): ShownOperation => {
    const problem = problems.get(operation)
    return {
      process: clipped(operation.client),
      text: textOf(operation),
      line: operation.call,
      ...(operation.return === undefined ? {} : { endLine: operation.return }),
      ...(problem ? { problem: clipped(problem) } : {}),
    }
  })
  return { summary: `${key ? `key ${show(key)}: ` : ''}${summary}`, ...(key ? { key } : {}), operations }
}

/** The last successful operations before a read, which show what it should have returned. */
export const contextOf = (all: readonly ClientOperation[], read: ClientOperation): ClientOperation[] =>
  all.filter(({ outcome, call }) => outcome === 'ok' && call < read.call).slice(-contextShown)

/** `all` are the client's operations on the key, and `model` is the one that was searched. */
export function explain(all: readonly ClientOperation[], { model }: Translation, found: Counterexample<unknown, unknown>): Anomaly {
  const byCall = new Map(all.map((operation) => [operation.call, operation]))
  const original = ({ call }: { readonly call: number }): ClientOperation => byCall.get(call) as ClientOperation
  const prefix = found.prefix.map(original)
  const lastWrite = prefix.findLast(({ input }) => input.value !== null)
  // An operation that is still running when the first one has returned could have come later.
  const [first] = found.unplaced.toSorted((a, b) => (a.operation.return ?? 0) - (b.operation.return ?? 0))
  const problems = new Map<ClientOperation, string>()
  for (const { operation, expected } of first ? [first, ...found.unplaced] : []) {
    const isWrongValue = original(operation).input.value === null
    problems.set(original(operation), isWrongValue ? `expected ${model.describeOutput?.(expected)}` : `cannot come next: ${found.state}`)
  }
  const culprit = first && original(first.operation)
  const summary = `no order explains ${culprit ? `${textOf(culprit)} in line ${culprit.return}` : 'the history'}; ${clipped(found.state)}`
  // The write that a stale read saw.
  const source = prefix.findLast(({ input }) => input.value !== null && input.value === culprit?.output)
  return anomalyOf(summary, [...[source, lastWrite].flatMap((write) => write ?? []), ...prefix.slice(-contextShown)], problems)
}
