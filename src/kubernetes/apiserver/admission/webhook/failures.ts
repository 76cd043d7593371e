/** The two errors of an admission webhook: a failed call and a denial. */
import { ApiError } from '../../../api/meta/status.js'
import type { Hook } from './hooks.js'

/** The call failed or the response was invalid. The webhook's failurePolicy decides the outcome. */
export class CallFailure extends Error {
  /** The webhook's HTTP status, or 503. */
  readonly code: number
  constructor({ webhook }: Hook, reason: string, code = 503, cause?: unknown) {
    super(`failed calling webhook ${JSON.stringify(webhook.name)}: ${reason}`, { cause })
    this.code = code
  }
}

/** Wraps the webhook's Status. A code below 400 becomes 400 (webhook/errors ToStatusErr). */
export class Denial extends ApiError {
  readonly webhook: string
  constructor(name: string, { code = 0, message = '', reason = '', details }: Partial<ApiError['status']> = {}) {
    const why = message || reason
    const denied = `admission webhook ${JSON.stringify(name)} denied the request`
    super(code < 400 ? 400 : code, reason, why ? `${denied}: ${why}` : `${denied} without explanation`, details)
    this.webhook = name
  }
}
