/** Explains why a history is not linearizable, with the few operations that show it. */
import type { Counterexample } from '../invariants/linearizable.js'
import type { Scalar } from '../invariants/models/register.js'
import { describeElements } from '../invariants/models/set.js'
import { show } from '../plan/plan-reader.js'
import type { ClientOperation } from './history-reader.js'
import { elementsOf, type Translation } from './translate.js'

export interface ShownOperation {
  readonly process: string
  /** Such as `read → 3`. */
  readonly text: string
  /** The lines of its invocation and its completion. There is no `endLine` if the outcome is unknown. */
  readonly line: number
  readonly endLine?: number
  /** Set if the operation cannot be ordered. The others are its context. */
  readonly problem?: string
}

export interface Anomaly {
  readonly summary: string
  /** Absent if the client names no key. */
  readonly key?: string
  /** In the order of their invocations. */
  readonly operations: readonly ShownOperation[]
}

const contextShown = 5
const problemsShown = 8

const clipped = (text: string): string => (text.length > 120 ? `${text.slice(0, 117)}...` : text)

function textOf({ input: { f, value }, output }: ClientOperation): string {
  if (value !== null) return `${f} ${show(value)}`
  return clipped(`${f} → ${Array.isArray(output) ? `[${describeElements(output)}]` : show(output)}`)
}

function anomalyOf(summary: string, context: readonly ClientOperation[], problems: ReadonlyMap<ClientOperation, string>): Anomaly {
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

/** Names the elements of a set that a read has lost, invented or repeated. The search would find these too, but cannot count them. */
export function findSetAnomaly(all: readonly ClientOperation[]): Anomaly | undefined {
  const adds = all.filter(({ input }) => input.f === 'add')
  const firstCalls = new Map(adds.toReversed().map(({ input, call }) => [input.value, call]))
  const byReturn = adds.filter(({ outcome }) => outcome === 'ok').sort((a, b) => (b.return ?? 0) - (a.return ?? 0))
  const firstAcknowledged = [...new Map(byReturn.map((add) => [add.input.value, add])).values()].sort(
    (a, b) => (a.return ?? 0) - (b.return ?? 0),
  )
  // The last read comes first, because it shows what was lost for good.
  for (const read of all.filter(({ input }) => input.f === 'read').reverse()) {
    const elements = elementsOf(read)
    const seen = new Set<unknown>(elements)
    const where = `the read in line ${read.return}`
    const end = firstAcknowledged.findIndex((add) => (add.return ?? 0) > read.call)
    const due = end === -1 ? firstAcknowledged : firstAcknowledged.slice(0, end)
    const lost = due.filter(({ input }) => !seen.has(input.value))
    if (lost.length > 0) {
      const values = describeElements(lost.map(({ input }) => input.value as Scalar))
      const problems = new Map([[read, `lacks ${values}`], ...lost.map((add) => [add, 'acknowledged, but missing'] as const)])
      return anomalyOf(`${where} lacks ${lost.length} of ${due.length} acknowledged adds: ${clipped(values)}`, [], problems)
    }
    const invented = elements.filter((element) => (firstCalls.get(element) ?? Number.POSITIVE_INFINITY) > (read.return ?? 0))
    const problem =
      invented.length > 0
        ? `has elements that were not added: ${clipped(describeElements(invented))}`
        : seen.size < elements.length && 'has an element twice'
    if (problem) return anomalyOf(`${where} ${problem}`, [], new Map([[read, problem]]))
  }
  return undefined
}
