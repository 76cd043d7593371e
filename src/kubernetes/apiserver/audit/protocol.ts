/** Audit settings as plain data: the audit.k8s.io/v1 Policy and the backends. */
import type { RemoteEndpoint } from '../authn/protocol.js'

export type AuditLevel = 'None' | 'Metadata' | 'Request' | 'RequestResponse'
export type AuditStage = 'RequestReceived' | 'ResponseStarted' | 'ResponseComplete' | 'Panic'

export interface AuditGroupResources {
  /** '' is the core group. */
  readonly group?: string
  /** 'pods', 'pods/log', 'pods/*', '*\/scale', '*'; none: all of the group. */
  readonly resources?: readonly string[]
  readonly resourceNames?: readonly string[]
}

export interface AuditRule {
  readonly level: AuditLevel
  readonly users?: readonly string[]
  readonly userGroups?: readonly string[]
  readonly verbs?: readonly string[]
  readonly resources?: readonly AuditGroupResources[]
  /** '' matches cluster-scoped resources. */
  readonly namespaces?: readonly string[]
  /** '/metrics', '/healthz*'. */
  readonly nonResourceURLs?: readonly string[]
  readonly omitStages?: readonly AuditStage[]
  readonly omitManagedFields?: boolean
}

export interface AuditPolicy {
  readonly rules: readonly AuditRule[]
  readonly omitStages: readonly AuditStage[]
  readonly omitManagedFields: boolean
}

/** The buffering settings of a backend. */
export interface AuditBatching {
  /** Whether requests wait for their events; 'blocking-strict' fails a request whose first event cannot be recorded. */
  readonly mode: 'batch' | 'blocking' | 'blocking-strict'
  /** The buffer's capacity. Further events are dropped and counted. */
  readonly bufferEvents: number
  readonly batchEventsMax: number
  readonly batchWaitMs: number
  /** If absent, events are not truncated. */
  readonly truncation?: AuditTruncation
}

export interface AuditTruncation {
  readonly eventBytesMax: number
  readonly batchBytesMax: number
}

export interface AuditLogSettings extends AuditBatching {
  /** '-' means standard output. */
  readonly path: string
  /** 0 disables rotation. */
  readonly maxMegabytes: number
  /** 0 keeps all backups. */
  readonly maxBackups: number
  /** 0 keeps backups regardless of age. */
  readonly maxDays: number
  readonly compress: boolean
}

export interface AuditWebhookSettings extends AuditBatching {
  readonly endpoint: RemoteEndpoint
  readonly initialBackoffMs: number
}

export interface AuditSettings {
  readonly policy: AuditPolicy
  readonly log?: AuditLogSettings
  readonly webhook?: AuditWebhookSettings
}
