/** Computes a request's timeout from its `timeout` query parameter, a Go duration, capped at the server's --request-timeout. */
import { durationError, parseDuration } from '../../api/meta/duration.js'
import { badRequest } from '../../api/meta/status.js'

/** Returns milliseconds. A missing, zero or negative timeout means the server's. Throws ApiError 400. */
export function deadlineOf(query: URLSearchParams, requestTimeoutMs: number): number {
  const requested = query.get('timeout')
  if (!requested) return requestTimeoutMs
  const ms = parseDuration(requested)
  if (ms === undefined) throw badRequest(`invalid timeout specified in the request URL - ${durationError(requested)}`)
  return ms > 0 ? Math.min(requestTimeoutMs, ms) : requestTimeoutMs
}
