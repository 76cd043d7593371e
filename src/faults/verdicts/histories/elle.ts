/** Converts a history of transactions to the EDN that Elle and elle-cli read. */
import { type ClientOperation, HistoryReader } from './history-reader.js'
import { isTransactional, type MicroOperation, type ModelName, withoutResults } from './signatures.js'

const types = { ok: 'ok', failed: 'fail', unknown: 'info' } as const

function edn(value: unknown): string {
  if (value === null) return 'nil'
  return Array.isArray(value) ? `[${value.map(edn).join(' ')}]` : JSON.stringify(value)
}

/**
 * Returns one line for each invocation and completion, such as:
 *
 *     {:index 0, :type :invoke, :process 0, :f :txn, :value [[:append "x" 1] [:r "y" nil]]}
 *
 * Elle needs integer processes, a new process after an unknown outcome, and keys of one type.
 */
export function formatForElle({ operations, lines }: HistoryReader): string {
  const invoked = ({ input }: ClientOperation): MicroOperation[] => input.value as MicroOperation[]
  const hasTextKeys = operations.some((one) => invoked(one).some(([, key]) => typeof key === 'string'))
  const processes = new Map<string, number>()
  let nextProcess = 0
  const events = operations.flatMap((operation) => {
    // An operation that never completed gets an `info` after the last line.
    const { client, outcome, output, call, end = lines.length + 1 } = operation
    const process = processes.get(client) ?? nextProcess++
    if (outcome === 'unknown') processes.delete(client)
    else processes.set(client, process)
    const steps = withoutResults(invoked(operation))
    return [
      { line: call, type: 'invoke', process, steps },
      { line: end, type: types[outcome], process, steps: (output as MicroOperation[] | undefined) ?? steps },
    ]
  })
  return events
    .sort((a, b) => a.line - b.line)
    .map(({ type, process, steps }, index) => {
      const value = steps.map(([f, key, value]) => `[:${f} ${edn(hasTextKeys ? String(key) : key)} ${edn(value)}]`).join(' ')
      return `{:index ${index}, :type :${type}, :process ${process}, :f :txn, :value [${value}]}\n`
    })
    .join('')
}

/** The files that save a client's history, by their names. Transactions are also saved for Elle. */
export function historyFiles({
  name,
  model,
  history,
}: {
  readonly name: string
  readonly model: ModelName
  readonly history: string
}): [name: string, text: string][] {
  if (!isTransactional(model)) return [[`${name}.jsonl`, history]]
  const reader = new HistoryReader(model)
  reader.write(history)
  return [
    [`${name}.jsonl`, history],
    [`${name}.edn`, formatForElle(reader)],
  ]
}
