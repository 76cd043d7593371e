/**
 * Audit logging (apiserver/pkg/audit). The policy (policy.ts) sets each request's audit level, an AuditContext (context.ts) collects its
 * data along the handler chain, and the backends (backend.ts) write the events. None of this is created unless auditing is enabled.
 */

import { CodedError } from '../../../base/errors.js'
import type { Context } from '../../../kernel/context.js'
import type { Registry } from '../../api/registry.js'
import type { HttpRequest } from '../../http/listener.js'
import type { User } from '../pipeline/request.js'
import type { RequestInfo } from '../pipeline/router.js'
import type { Outbound } from '../ports/outbound.js'
import { type AuditBackend, type AuditSink, createBackend } from './backend.js'
import { AuditContext } from './context.js'
import type { AuditEvent } from './event.js'
import { type AuditLog, logSink, type OpenAuditLog } from './log.js'
import { evaluatePolicy } from './policy.js'
import type { AuditBatching, AuditSettings, AuditStage } from './protocol.js'
import { truncating } from './truncate.js'
import { webhookSink } from './webhook.js'

export interface Audit {
  /** Returns undefined if the request's audit level is None. */
  begin(request: {
    readonly incoming: HttpRequest
    readonly info: RequestInfo
    readonly auditId: string
    readonly user: User | undefined
  }): AuditContext | undefined
  /** Flushes buffered events and closes the log. */
  close(): Promise<void>
}

export interface AuditPorts {
  readonly openAuditLog?: OpenAuditLog
  readonly outbound?: Outbound
}

/** Rejects with the code 'AuditLogFailed' if the log cannot be opened, or 'NoSuchPort' in the simulator. */
export async function createAudit(context: Context, settings: AuditSettings, registry: Registry, ports: AuditPorts): Promise<Audit> {
  const { clock, log, metrics } = context
  const events = metrics.counter('apiserver_audit_event_total', 'Counter of audit events generated and sent to the audit backend.')
  const lost = metrics.counter('apiserver_audit_error_total', 'Counter of audit events that failed to be audited properly.')
  const requests = metrics.counter('apiserver_audit_level_total', 'Counter of policy levels for audit events (1 per request).')
  const rejected = metrics.counter('apiserver_audit_requests_rejected_total', 'Counter of requests rejected because auditing failed.')
  const backends: AuditBackend[] = []
  const backendOf = (batching: AuditBatching, sink: AuditSink, plugin: string): AuditBackend => {
    const drop = (count: number): void => void lost.add(count, { plugin })
    return createBackend({ batching, sink: truncating(sink, batching.truncation, drop), clock, log, lost: drop })
  }
  let file: AuditLog | undefined
  if (settings.log) {
    if (!ports.openAuditLog) throw missing('write an audit log')
    file = await ports.openAuditLog(settings.log)
    backends.push(backendOf(settings.log, logSink(file), 'log'))
  }
  if (settings.webhook) {
    if (!ports.outbound) throw missing('send audit events')
    backends.push(backendOf(settings.webhook, webhookSink(settings.webhook, ports.outbound, clock), 'webhook'))
  }

  function record(event: AuditEvent): Promise<void> | undefined {
    events.add(1)
    const waits = backends.flatMap((backend) => strictOf(backend, event.stage, backend.record(event)))
    if (waits.length === 0) return undefined
    const recorded = Promise.all(waits).then(() => {})
    recorded.catch(() => rejected.add(1))
    return recorded
  }

  return {
    begin({ incoming, info, auditId, user }) {
      const verdict = evaluatePolicy(settings.policy, info, user)
      requests.add(1, { level: verdict.level })
      if (verdict.level === 'None') return undefined
      return new AuditContext({ verdict, clock, registry, incoming, info, auditId, user, record })
    },
    async close() {
      for (const backend of backends) await backend.flush().catch(() => {})
      await file?.close()
    },
  }
}

/** An audit failure can fail a request only at the RequestReceived stage, before the request has any effect. */
function strictOf({ mode }: AuditBackend, stage: AuditStage, taken: Promise<void> | undefined): Promise<void>[] {
  if (!taken) return []
  return [mode === 'blocking-strict' && stage === 'RequestReceived' ? taken : taken.catch(() => {})]
}

function missing(what: string): CodedError {
  return new CodedError('NoSuchPort', `Cannot ${what}: not available in the simulator`)
}
