/** Converts kube-apiserver's --audit-* flags. Auditing needs a policy and at least one backend: a log file or a webhook. */
import type { AuditBatching, AuditLogSettings, AuditSettings, AuditWebhookSettings } from '../../kubernetes/apiserver/audit/protocol.js'
import { readRemote } from '../../kubernetes/client/kubeconfig.js'
import type { ReadFile } from '../../kubernetes/flags/document.js'
import type { KubeApiServerValues } from '../../kubernetes/flags/kube-apiserver.js'
import { refuse } from '../../kubernetes/flags/parse.js'
import { readAuditPolicy } from './audit-policy.js'

const flagOf = (name: string) => `kube-apiserver's --${name}`

/** Throws code 'InvalidOption' or 'FileUnusable'. */
export function auditSettings(values: KubeApiServerValues, read: ReadFile): AuditSettings | undefined {
  const policy = values['audit-policy-file']
  const log = values['audit-log-path']
  const webhook = values['audit-webhook-config-file']
  const given = Object.keys(values).find((name) => name.startsWith('audit-'))
  if (given === undefined) return undefined
  if (policy === undefined) return refuse(given, `${flagOf(given)} needs --audit-policy-file: without a policy nothing is recorded`)
  if (log === undefined && webhook === undefined)
    return refuse('audit-policy-file', `${flagOf('audit-policy-file')} needs --audit-log-path or --audit-webhook-config-file`)
  const part = (kind: 'log' | 'webhook', path: string | undefined): void => {
    const alone = Object.keys(values).find((name) => name.startsWith(`audit-${kind}-`))
    if (path === undefined && alone) refuse(alone, `${flagOf(alone)} needs --audit-${kind === 'log' ? 'log-path' : 'webhook-config-file'}`)
  }
  part('log', log)
  part('webhook', webhook)
  return {
    policy: readAuditPolicy(policy, read(flagOf('audit-policy-file'), policy)),
    ...(log === undefined ? {} : { log: logSettings(values, log) }),
    ...(webhook === undefined ? {} : { webhook: webhookSettings(values, webhook, read) }),
  }
}

function truncation(values: KubeApiServerValues, kind: 'log' | 'webhook'): Pick<AuditBatching, 'truncation'> {
  if (!values[`audit-${kind}-truncate-enabled`]) return {}
  const eventBytesMax = values[`audit-${kind}-truncate-max-event-size`] ?? 102_400
  const batchBytesMax = values[`audit-${kind}-truncate-max-batch-size`] ?? 10_485_760
  const flag = flagOf(`audit-${kind}-truncate-max-batch-size`)
  if (batchBytesMax < eventBytesMax) refuse(flag, `${flag} must be at least --audit-${kind}-truncate-max-event-size, ${eventBytesMax}`)
  return { truncation: { eventBytesMax, batchBytesMax } }
}

function logSettings(values: KubeApiServerValues, path: string): AuditLogSettings {
  const batching: AuditBatching = {
    mode: (values['audit-log-mode'] ?? 'blocking') as AuditBatching['mode'],
    bufferEvents: values['audit-log-batch-buffer-size'] ?? 10_000,
    batchEventsMax: values['audit-log-batch-max-size'] ?? 1,
    batchWaitMs: values['audit-log-batch-max-wait'] ?? 0,
    ...truncation(values, 'log'),
  }
  return {
    ...batching,
    path,
    maxMegabytes: values['audit-log-maxsize'] ?? 100,
    maxBackups: values['audit-log-maxbackup'] ?? 100,
    maxDays: values['audit-log-maxage'] ?? 366,
    compress: values['audit-log-compress'] ?? false,
  }
}

function webhookSettings(values: KubeApiServerValues, path: string, read: ReadFile): AuditWebhookSettings {
  const flag = flagOf('audit-webhook-config-file')
  return {
    mode: (values['audit-webhook-mode'] ?? 'batch') as AuditBatching['mode'],
    bufferEvents: values['audit-webhook-batch-buffer-size'] ?? 10_000,
    batchEventsMax: values['audit-webhook-batch-max-size'] ?? 400,
    batchWaitMs: values['audit-webhook-batch-max-wait'] ?? 30_000,
    ...truncation(values, 'webhook'),
    initialBackoffMs: values['audit-webhook-initial-backoff'] ?? 10_000,
    endpoint: readRemote(path, read(flag, path), (other) => read(flag, other)),
  }
}
