/** How the bug finders print their progress and their reports. */
import { reportJson } from '../faults/verdicts/report/json.js'
import type { Block, Report } from '../faults/verdicts/report/model.js'
import { type TextOptions, textOf } from '../faults/verdicts/report/text.js'
import { printable } from '../kubernetes/why/format.js'
import { printJson } from './output.js'

const eraseLine = '\r\x1b[2K'
const logMs = { first: 5_000, interval: 15_000 }
let hasProgress = false
let nextLogAtMs = performance.now() + logMs.first

/** On a terminal, it replaces the last line of progress. Elsewhere each is a line of its own. */
export function showProgress(message: string): void {
  const { stderr } = process
  hasProgress = stderr.isTTY === true
  stderr.write(hasProgress ? eraseLine + printable(message).slice(0, (stderr.columns || 80) - 1) : `${printable(message)}\n`)
}

/** For progress that changes many times a second. Without a terminal, it prints a line after 5 s, and then every 15 s. */
export function showFrequentProgress(message: string): void {
  if (!process.stderr.isTTY && performance.now() < nextLogAtMs) return
  nextLogAtMs = performance.now() + logMs.interval
  showProgress(message)
}

/** Call it before any other output. */
export function clearProgress(): void {
  if (hasProgress) process.stderr.write(eraseLine)
  hasProgress = false
}

/** Prints a line on stderr that stays. */
export function note(line: string): void {
  clearProgress()
  process.stderr.write(`${line}\n`)
}

export const textOptionsFor = (stream: NodeJS.WriteStream, verbose: boolean | undefined): TextOptions => ({
  verbose,
  width: (stream.isTTY && stream.columns) || undefined,
})

export interface PrintFlags {
  readonly json?: boolean | undefined
  readonly verbose?: boolean | undefined
}

/** With --json, it prints the finder's own `result` with the report in it. `more` has what only the command knows, such as a file's path. */
export function printReport(report: Report, result: object, { json, verbose }: PrintFlags, more: readonly Block[] = []): void {
  clearProgress()
  const options = { ...textOptionsFor(process.stdout, verbose), more, hint: '--verbose shows more' }
  if (json) printJson({ ...result, report: reportJson(report, more) })
  else process.stdout.write(`${textOf(report, options)}\n`)
}

/** The block that names the HTML report, if there is one. */
export const reportFileBlock = (path: string | undefined): Block => ({ title: 'Report', lines: path ? [path] : [], form: 'verbatim' })
