/** Formats a log as text with one column per actor, in the layout of columns.ts. */
import type { LogLevel } from '../../base/log.js'
import { type ColumnsOptions, layColumns } from './columns.js'

export interface LogLine {
  /** Milliseconds since the run began. */
  readonly at: number
  readonly level: LogLevel
  readonly actor: string
  readonly text: string
}

/** The ANSI SGR code of each level. */
const colours: Readonly<Record<LogLevel, string | undefined>> = { debug: '90', info: undefined, warn: '1;33', error: '1;31' }

/** Columns are sorted by actor name, and lines keep their order. */
export function formatLogColumns(lines: readonly LogLine[], options: ColumnsOptions = {}): string {
  const names = [...new Set(lines.map(({ actor }) => actor))].sort()
  const columns = new Map(names.map((name, column) => [name, column]))
  const rows = lines.map(({ at, level, actor, text }) => ({ at, column: columns.get(actor) ?? 0, text: `* ${text}`, code: colours[level] }))
  return layColumns(names, rows, options)
}
