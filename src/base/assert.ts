/**
 * Assertions that stay enabled in production. A broken invariant is a bug that crashes the actor and is left to its supervisor, so callers
 * should not catch these errors.
 */

export class InvariantError extends Error {
  override readonly name = 'InvariantError'
}

/** Throws InvariantError unless `condition` holds. `message` states what should have been true. */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new InvariantError(`Assertion failed: ${message}`)
}

/** Returns `value`, or throws InvariantError if it is undefined or null. */
export function defined<T>(value: T | undefined | null, message: string): T {
  if (value === undefined || value === null) throw new InvariantError(`Assertion failed: ${message}`)
  return value
}

/** Call it first where errors are retried, logged or reported, so that a failed assertion still crashes the actor. */
export function rethrowInvariant(error: unknown): undefined {
  if (error instanceof InvariantError) throw error
}

/** Marks the end of an exhaustive switch. The call fails to compile if a case is missing. */
export function unreachable(value: never): never {
  throw new InvariantError(`Unreachable case: ${String(value)}`)
}
