/** Collects the log of one simulated run, with its faults and violations, and formats it as columns or NDJSON. */
import type { LogRecord } from '../../base/log.js'
import { formatLogColumns, type LogLine } from '../../kernel/trace/log-columns.js'
import { createTraceRecorder, type TraceRecorder } from '../../kernel/trace/recorder.js'

export type LogForm = 'columns' | 'ndjson'

export interface RunLog {
  onLog(record: LogRecord): void
  /** Pass it to the run, so that faults and violations are logged. */
  readonly trace: TraceRecorder
  /** The formatted log. */
  text(): string
}

/** `epochMs` is the simulated time at which the run starts. */
export function createRunLog(form: LogForm, epochMs: number): RunLog {
  const lines: LogLine[] = []
  let last = 0
  const trace = createTraceRecorder(({ kind, at, actor, detail = '' }) => {
    last = at
    if (kind === 'fault' || kind === 'violation')
      lines.push({ at, level: kind === 'fault' ? 'warn' : 'error', actor, text: `${kind}: ${detail}` })
  })
  return {
    trace,
    onLog({ at, level, actor, message, fields }) {
      const shown = Object.entries(fields ?? {}).filter(([, value]) => value !== undefined)
      lines.push({
        // Log times are rounded down to milliseconds, so a line could appear to precede the last trace record.
        at: Math.max(last, at - epochMs),
        level,
        actor,
        text: [message, ...shown.map(([name, value]) => `${name}=${JSON.stringify(value)}`)].join(' '),
      })
    },
    text: () =>
      form === 'ndjson'
        ? lines.map((line) => `${JSON.stringify(line)}\n`).join('')
        : formatLogColumns(lines, { width: process.stdout.columns ?? 200, colour: process.stdout.isTTY === true }),
  }
}
