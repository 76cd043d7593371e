/** Formats a run as text with one column per actor, like the dslogs tool of MIT 6.5840. Each line is one event, coloured by topic. */
import { isMessage, summaryOf, type TraceRecord, titleOf } from './event.js'
import type { Run } from './run.js'
import { changesAfter, formatStateChange } from './states.js'
import { topicOf } from './topic.js'

export interface ColumnsOptions {
  /** The line width in characters. Default: 200. */
  readonly width?: number
  /** Whether to colour with ANSI escapes. */
  readonly colour?: boolean
}

const timeWidth = 12
const columnWidthMin = 7

/** The ANSI SGR code of each topic. */
const colours: Readonly<Record<string, string>> = {
  call: '34',
  result: '36',
  failure: '31',
  cast: '35',
  open: '33',
  close: '33',
  item: '32',
  credit: '90',
  end: '90',
  cancel: '33',
  life: '1',
}

/** Formats a run. Text that does not fit its column overflows to the right. */
export function formatColumns(run: Run, options: ColumnsOptions = {}): string {
  const names = run.actors.map(({ name }) => name)
  for (const name of run.states.byActor.keys()) if (!names.includes(name)) names.push(name)
  const changes = changesAfter(run.states)
  const rows = run.records.flatMap((record, i) => [
    { at: record.at, column: run.actorOf[i] ?? 0, text: wordsOf(record), code: codeOf(record) },
    ...changes(i).map((one) => ({ at: one.at, column: names.indexOf(one.actor), text: `= ${formatStateChange(one)}`, code: undefined })),
  ])
  return layColumns(names, rows, options)
}

/** One line of output. `code` is an ANSI SGR code. */
export interface Row {
  /** Milliseconds. */
  readonly at: number
  readonly column: number
  readonly text: string
  readonly code: string | undefined
}

/** Lays out rows in their columns, under a header of column names. */
export function layColumns(names: readonly string[], rows: readonly Row[], { width = 200, colour = false }: ColumnsOptions = {}): string {
  const wide = Math.max(columnWidthMin, Math.floor((width - timeWidth) / Math.max(1, names.length)))
  const paint = (text: string, code: string | undefined) => (colour && code ? `\u001b[${code}m${text}\u001b[0m` : text)
  const lines = headOf(names, wide).map((line) => paint(line, '1'))
  for (const { at, column, text, code } of rows) {
    const indent = column * wide
    const shown = text.slice(0, Math.max(wide - 1, width - timeWidth - indent))
    lines.push(`${at.toFixed(3).padStart(timeWidth - 2)}  ${' '.repeat(indent)}${paint(shown, code)}`)
  }
  return `${lines.join('\n')}\n`
}

function codeOf(record: TraceRecord): string | undefined {
  if (record.kind === 'crashed' || record.kind === 'violation') return '1;31'
  if (record.kind === 'fault') return '1;33'
  return colours[topicOf(record)]
}

function wordsOf(record: TraceRecord): string {
  if (!isMessage(record)) return `* ${titleOf(record)}`
  const { kind, peer, type, method } = record
  const words = [kind === 'sent' ? `>${peer}` : `<${peer}`, type, method, summaryOf(record)].filter(Boolean)
  return words.join(' ')
}

/** Returns the header: one line if the names fit, and otherwise one line per name, with bars for the earlier columns. */
function headOf(names: readonly string[], column: number): string[] {
  const space = ' '.repeat(timeWidth)
  if (names.every(({ length }) => length < column)) return [`${space}${names.map((name) => name.padEnd(column)).join('')}`.trimEnd()]
  return names.map((name, a) => `${space}${'|'.padEnd(column).repeat(a)}${name}`)
}
