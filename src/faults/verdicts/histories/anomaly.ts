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
const charactersShown = 120

const clipped = (text: string): string => (text.length > charactersShown ? `${text.slice(0, charactersShown - '...'.length)}...` : text)
const isWrite = ({ input }: ClientOperation): boolean => input.value !== null

/** Lists the first few values, as in `1, 2, 3, 4, 5, 6, 7, 8 and 92 more`. */
export function describeValues(values: readonly unknown[]): string {
  const shown = clipped(values.slice(0, valuesShown).map(show).join(', '))
  return values.length > valuesShown ? `${shown} and ${values.length - valuesShown} more` : shown
}

/** Describes an operation, as in `write 3` or `read → 3`. */
export function textOf({ input: { f, value }, output }: ClientOperation): string {
  if (value !== null) return `${f} ${show(value)}`
  return clipped(`${f} → ${Array.isArray(output) ? `[${describeValues(output)}]` : show(output)}`)
}

/** Builds an anomaly. `problems` has the wrong operations and what is wrong with each, and `context` has others to show beside them. */
export function anomalyOf(summary: string, context: readonly ClientOperation[], problems: ReadonlyMap<ClientOperation, string>): Anomaly {
  const wrong = [...problems.keys()].slice(0, problemsShown)
  const all = [...new Set([...context, ...wrong])].sort((a, b) => a.call - b.call)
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

/** Turns the counterexample of a search into an anomaly, in terms of the client's own operations on the key, `all`. */
export function explain(all: readonly ClientOperation[], { model }: Translation, found: Counterexample<unknown, unknown>): Anomaly {
  const byCall = new Map(all.map((operation) => [operation.call, operation]))
  const original = ({ call }: { readonly call: number }): ClientOperation => byCall.get(call) as ClientOperation
  const prefix = found.prefix.map(original)
  // Blame the operation that returned first. The others were still running then, so they could have come later.
  const [first] = found.unplaced.toSorted((a, b) => (a.operation.return ?? 0) - (b.operation.return ?? 0))
  const culprit = first && original(first.operation)
  const problems = new Map<ClientOperation, string>()
  for (const unplaced of first ? [first, ...found.unplaced.slice(0, problemsShown)] : []) {
    const operation = original(unplaced.operation)
    problems.set(
      operation,
      isWrite(operation) ? `cannot come next: ${found.state}` : `expected ${model.describeOutput?.(unplaced.expected)}`,
    )
  }
  // For a stale read, show the write that it saw and the one that it should have seen.
  const writes = prefix.filter(isWrite)
  const writeSeen = writes.findLast(({ input }) => input.value === culprit?.output)
  const context = [writeSeen, writes.at(-1), ...prefix.slice(-contextShown)].filter((one) => one !== undefined)
  const subject = culprit ? `${textOf(culprit)} in line ${culprit.return}` : 'the history'
  return anomalyOf(`no order explains ${subject}; ${clipped(found.state)}`, context, problems)
}
