/**
 * Admission webhook metrics, with kube-apiserver's names (apiserver/pkg/admission/metrics). A webhook's latency is also added to the
 * request's wait time, which the SLI latency metric excludes.
 */
import type { Context } from '../../../../kernel/context.js'
import type { Attributes } from '../attributes.js'
import { CallFailure, Denial } from './failures.js'
import type { Hook } from './hooks.js'

/** Upstream's values for the `type` label. */
export type WebhookType = 'admit' | 'validating'

export interface WebhookMetrics {
  /** Runs one webhook's part of admission and records the outcome. */
  observe<T>(type: WebhookType, hook: Hook, attributes: Attributes, part: () => Promise<T>): Promise<T>
  /** Runs the HTTP call and adds its duration to the request's wait time. */
  timeCall<T>(type: WebhookType, attributes: Attributes, call: () => Promise<T>): Promise<T>
}

const seconds = [0.005, 0.025, 0.1, 0.5, 1, 2.5, 10, 25]
/** Larger status codes are reported as this one, to bound the number of series. */
const codeMax = 600
const prefix = 'apiserver_admission_webhook_'

export function createWebhookMetrics({ metrics, clock }: Pick<Context, 'metrics' | 'clock'>): WebhookMetrics {
  const duration = metrics.histogram(
    `${prefix}admission_duration_seconds`,
    'Admission webhook latency histogram in seconds, identified by name and broken out for each operation and API resource and type (validate or admit).',
    seconds,
  )
  const requests = metrics.counter(
    `${prefix}request_total`,
    'Admission webhook request total, identified by name and broken out for each admission type (validating or admit) and operation.',
  )
  const rejections = metrics.counter(
    `${prefix}rejection_count`,
    'Admission webhook rejection count, identified by name and broken out for each admission type (validating or admit) and operation.',
  )
  const open = metrics.counter(
    `${prefix}fail_open_count`,
    'Admission webhook fail open count, identified by name and broken out for each admission type (validating or admit).',
  )
  return {
    async observe(type, { webhook }, { operation, caller }, part) {
      const started = clock.monotonic()
      const labels = { name: webhook.name, type, operation }
      const ended = (code: number, rejected: boolean): void => {
        requests.add(1, { ...labels, code: String(Math.min(code, codeMax)), rejected: String(rejected) })
        duration.observe((clock.monotonic() - started) / 1000, { ...labels, rejected: String(rejected) })
      }
      try {
        const result = await part()
        ended(200, false)
        return result
      } catch (error) {
        const { type: error_type, code } = outcomeOf(error)
        const ignored = error instanceof CallFailure && webhook.failurePolicy === 'Ignore'
        // A call that failed because the client disconnected is not a rejection.
        const left = error instanceof CallFailure && caller?.signal.aborted
        if (ignored && !left) open.add(1, { name: webhook.name, type })
        if (!ignored && !left) rejections.add(1, { ...labels, error_type, rejection_code: String(Math.min(code, codeMax)) })
        ended(code, !ignored)
        throw error
      }
    },
    async timeCall(type, { caller }, call) {
      const started = clock.monotonic()
      try {
        return await call()
      } finally {
        const waits = caller?.waits
        const elapsed = clock.monotonic() - started
        // Mutating webhooks run in sequence, and validating webhooks in parallel.
        if (waits && type === 'admit') waits.mutating += elapsed
        else if (waits) waits.validating = Math.max(waits.validating, elapsed)
      }
    },
  }
}

function outcomeOf(error: unknown): { readonly type: string; readonly code: number } {
  if (error instanceof CallFailure) return { type: 'calling_webhook_error', code: error.code }
  return error instanceof Denial ? { type: 'no_error', code: error.status.code ?? 0 } : { type: 'apiserver_internal_error', code: 0 }
}
