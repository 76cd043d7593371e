/** The Logger port: structured log records. Nothing is written to the console, and records go nowhere unless the host has a listener. */

export type LogLevel = 'debug' | 'info' | 'warn' | 'error'

/** One line of a log; `fields` is plain data. */
export interface LogRecord {
  readonly at: number
  readonly level: LogLevel
  readonly actor: string
  readonly message: string
  readonly fields?: Readonly<Record<string, unknown>>
}

export interface Logger {
  debug(message: string, fields?: Record<string, unknown>): void
  info(message: string, fields?: Record<string, unknown>): void
  warn(message: string, fields?: Record<string, unknown>): void
  error(message: string, fields?: Record<string, unknown>): void
}

/** Creates a Logger that passes each record to `write`. */
export function createLogger(actor: string, now: () => number, write: (record: LogRecord) => void): Logger {
  const at = (level: LogLevel) => (message: string, fields?: Record<string, unknown>) =>
    write({ at: now(), level, actor, message, ...(fields ? { fields } : {}) })
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') }
}

export const silentLogger: Logger = { debug() {}, info() {}, warn() {}, error() {} }
