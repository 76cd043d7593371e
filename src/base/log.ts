/** The Logger port: structured log records. Nothing is written to the console, and records go nowhere unless the host has a listener. */

/** The severity of a log record. */
export type LogLevel = 'debug' | 'info' | 'warn' | 'error'

/** One line of a log; `fields` is plain data. */
export interface LogRecord {
  /** When it was logged, in milliseconds since 1970. */
  readonly at: number
  /** The severity. */
  readonly level: LogLevel
  /** The actor that logged it. */
  readonly actor: string
  /** The text of the line. */
  readonly message: string
  /** Structured values that belong to the message. */
  readonly fields?: Readonly<Record<string, unknown>>
}

export interface Logger {
  /** Logs a detail that matters only when debugging. */
  debug(message: string, fields?: Record<string, unknown>): void
  /** Logs a normal event. */
  info(message: string, fields?: Record<string, unknown>): void
  /** Logs a problem that the actor can continue after. */
  warn(message: string, fields?: Record<string, unknown>): void
  /** Logs a failure. */
  error(message: string, fields?: Record<string, unknown>): void
}

/** Creates a Logger that passes each record to `write`. */
export function createLogger(actor: string, now: () => number, write: (record: LogRecord) => void): Logger {
  const at = (level: LogLevel) => (message: string, fields?: Record<string, unknown>) =>
    write({ at: now(), level, actor, message, ...(fields ? { fields } : {}) })
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') }
}

export const silentLogger: Logger = { debug() {}, info() {}, warn() {}, error() {} }
