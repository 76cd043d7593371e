/**
 * Sends audit events to a webhook as an audit.k8s.io/v1 EventList (apiserver/plugin/pkg/audit/webhook). Network errors, 429 and 5xx are
 * retried with backoff.
 */

import type { Clock } from '../../../base/clock.js'
import { sleep } from '../../../base/clock.js'
import { CodedError, messageOf } from '../../../base/errors.js'
import { exactJson } from '../../api/codec/exact-json.js'
import type { Outbound } from '../ports/outbound.js'
import type { AuditSink } from './backend.js'
import type { AuditWebhookSettings } from './protocol.js'

const timeoutMs = 30_000
const triesMax = 5

export function webhookSink({ endpoint, initialBackoffMs }: AuditWebhookSettings, outbound: Outbound, clock: Clock): AuditSink {
  return async (events) => {
    const body = exactJson({ kind: 'EventList', apiVersion: 'audit.k8s.io/v1', metadata: {}, items: events })
    let last = ''
    for (let i = 0; i < triesMax; i++) {
      if (i > 0) await sleep(clock, initialBackoffMs * 1.5 ** (i - 1))
      try {
        const { status } = await outbound.request(endpoint, { method: 'POST', body, timeoutMs })
        if (status >= 200 && status < 300) return
        last = `it responded with status ${status}`
        if (status < 500 && status !== 429) break
      } catch (error) {
        last = messageOf(error)
      }
    }
    throw new CodedError('AuditWebhookFailed', `Cannot send audit events to ${endpoint.url}: ${last}`)
  }
}
