/** How long a request may take: `timeout` of its query, as Go reads durations, up to the server's own bound. */
import { parseDuration } from '../../api/cel/functions/time.js'
import { badRequest } from '../../api/meta/status.js'

/** Milliseconds; what is no time at all is the server's bound. Throws ApiError 400. */
export function deadlineOf(query: URLSearchParams, requestTimeoutMs: number): number {
  const asked = query.get('timeout')
  if (!asked) return requestTimeoutMs
  const duration = parseDuration(asked)
  if (!duration) throw badRequest(`invalid timeout specified in the request URL - time: ${problem(asked)}`)
  const ms = Number(duration.nanoseconds) / 1e6
  return ms > 0 ? Math.min(requestTimeoutMs, ms) : requestTimeoutMs
}

function problem(text: string): string {
  const quoted = JSON.stringify(text)
  const [, unit] = /^[-+]?(?:[\d.]+(?:ns|us|µs|ms|s|m|h))*(?:\d+(?:\.\d*)?|\.\d+)([^\d.]*)/.exec(text) ?? []
  if (unit === undefined) return `invalid duration ${quoted}`
  return unit === '' ? `missing unit in duration ${quoted}` : `unknown unit ${JSON.stringify(unit)} in duration ${quoted}`
}
