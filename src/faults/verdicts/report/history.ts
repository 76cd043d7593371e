/** The result of a history check, for a terminal and as HTML with a diagram of the operations that cannot be ordered. */
import type { Anomaly, ShownOperation } from '../histories/anomaly.js'
import type { HistoryResult } from '../histories/check-history.js'
import type { Block } from './model.js'
import { table, text } from './parts.js'

export const describeCounts = ({ model, operations: { ok, fail, info } }: HistoryResult): string =>
  `${model}, ${ok} ok, ${fail} fail, ${info} info`

const operationsMax = 7

const linesOf = ({ line, endLine }: ShownOperation): string => `${line}-${endLine ?? '?'}`

/** One line for each operation. Those that cannot be ordered are marked. */
export function anomalyLines({ operations }: Anomaly): string[] {
  const width = Math.max(...operations.map((operation) => linesOf(operation).length))
  return operations.map((operation) => {
    const { process, problem } = operation
    const what = `lines ${linesOf(operation).padEnd(width)}  process ${process}: ${operation.text}`
    return (problem ? `✗ ${what} (${problem})` : `  ${what}`).replace(/\p{Cc}/gu, ' ')
  })
}

const width = 1000
const left = 110
const right = 20
const rowHeight = 38
const top = 22

/** One row for each operation. The axis has the line numbers in order, evenly spaced, because only their order matters. */
function diagram({ operations }: Anomaly): string {
  const lines = [...new Set(operations.flatMap(({ line, endLine }) => [line, endLine ?? line]))].sort((a, b) => a - b)
  const x = (line: number | undefined): number =>
    Math.round(left + ((line === undefined ? lines.length : lines.indexOf(line)) * (width - left - right)) / lines.length)
  const height = top + operations.length * rowHeight
  const grid = lines.map(
    (line) => `<line class="grid" x1="${x(line)}" x2="${x(line)}" y1="16" y2="${height}"/><text x="${x(line)}" y="11">${line}</text>`,
  )
  const rows = operations.map((operation, i) => {
    const { process, line, endLine, problem } = operation
    const y = top + i * rowHeight
    const kind = problem ? 'down' : endLine === undefined ? 'probe' : 'acknowledged'
    const label = problem ? `${operation.text} (${problem})` : operation.text
    const anchor = x(line) > width / 2 ? `class="label" x="${x(endLine)}"` : `x="${x(line)}"`
    return `<text class="label" x="${left - 8}" y="${y + 26}">process ${text(process.slice(0, 9))}</text><text ${anchor} y="${y + 12}">${text(label.slice(0, 90))}</text>
<rect class="${kind}" x="${x(line)}" y="${y + 17}" width="${x(endLine) - x(line)}" height="12" rx="3"><title>${text(label)}</title></rect>`
  })
  return `<svg viewBox="0 0 ${width} ${height}" role="img" aria-label="Operations that cannot be ordered"><text class="label" x="${left - 8}" y="11">line</text>${grid.join('')}${rows.join('')}</svg>
<p class="legend"><i class="acknowledged"></i>ordered <i class="refused"></i>ordered, outcome unknown <i class="unknown"></i>cannot be ordered</p>`
}

/** The operations that show what is wrong. `file` is the history that their line numbers refer to. */
export function anomalyBlocks(anomaly: Anomaly, file: string | undefined): Block[] {
  const rows = anomaly.operations.map((one) => [linesOf(one), one.process, one.text, one.problem ?? ''])
  const html = (): string => diagram(anomaly) + table(['lines', 'process', 'operation', 'problem'], rows)
  return [
    { title: 'Evidence', lines: [`In ${file ?? "the client's history"}, ${anomaly.summary}`] },
    { title: 'Operations', lines: anomalyLines(anomaly), form: 'aligned', linesMax: operationsMax, html },
  ]
}
