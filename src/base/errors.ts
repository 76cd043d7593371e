/**
 * Errors that cross threads. An error's class is lost in a message between actors, so errors are identified by code. Every expected failure
 * between actors is a CodedError, sent with toWire() and rebuilt with fromWire().
 */

/** The serialized form of a CodedError. */
export interface WireError {
  readonly code: string
  readonly message: string
  readonly details?: unknown
  readonly stack?: string
}

/** An error with a stable, documented `code`. `details` must be JSON-serializable. */
export class CodedError extends Error {
  /** The name of the error's class. */
  override readonly name: string = 'CodedError'
  /** Identifies the kind of error. See docs/reference/errors.md. */
  readonly code: string
  /** Data about the error. Its form depends on the code. */
  readonly details?: unknown
  constructor(code: string, message: string, options?: { details?: unknown; cause?: unknown }) {
    super(message, options?.cause === undefined ? undefined : { cause: options.cause })
    this.code = code
    if (options?.details !== undefined) this.details = options.details
  }
}

/** Serializes any thrown value. Anything but a CodedError gets code 'Internal'. */
export function toWire(error: unknown): WireError {
  if (error instanceof CodedError)
    return { code: error.code, message: error.message, ...(error.details === undefined ? {} : { details: error.details }) }
  if (error instanceof Error) return { code: 'Internal', message: error.message, ...(error.stack ? { stack: error.stack } : {}) }
  return { code: 'Internal', message: String(error) }
}

export function fromWire(wire: WireError): CodedError {
  return new CodedError(wire.code, wire.message, wire.details === undefined ? undefined : { details: wire.details })
}

/** The code of a CodedError, or undefined for anything else. */
export function codeOf(error: unknown): string | undefined {
  return error instanceof CodedError ? error.code : undefined
}

/** The innermost `cause` of an error, or the error itself. */
export function rootCauseOf(error: unknown): unknown {
  const seen = new Set<unknown>()
  let root = error
  while (root instanceof Error && root.cause instanceof Error && !seen.has(root)) {
    seen.add(root)
    root = root.cause
  }
  return root
}

/** The message of anything thrown. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
