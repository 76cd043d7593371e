/**
 * Lets synchronous code use an asynchronous authorizer. Authorization is synchronous because most requests need no webhook and CEL
 * expressions cannot wait. On a cache miss, the webhook authorizer throws PendingDecision. retryWhenResolved() catches it, waits for the
 * response and runs the whole decision again. The authorizer must cache the response at least until then.
 */
import { internalError } from '../../api/meta/status.js'

/** Not an Error, because nothing has failed. Code that catches errors on the way up must rethrow it. */
export class PendingDecision {
  /** Resolves when the response is cached. Never rejects. */
  readonly resolved: Promise<void>
  constructor(resolved: Promise<void>) {
    this.resolved = resolved
  }
}

/** Limits the retries of one decision. It is reached when cached responses expire before the next response arrives. */
const maxRetries = 100

/** Runs `decide`, and returns a promise only if it had to wait. `decide` must leave no side effects when it throws. */
export function retryWhenResolved<T>(decide: () => T, retriesLeft = maxRetries): T | Promise<Awaited<T>> {
  try {
    return decide()
  } catch (error) {
    if (!(error instanceof PendingDecision)) throw error
    if (retriesLeft === 0)
      throw internalError('the authorization webhook is too slow: its cached responses expire before the request is decided')
    return error.resolved.then(() => retryWhenResolved(decide, retriesLeft - 1)) as Promise<Awaited<T>>
  }
}
