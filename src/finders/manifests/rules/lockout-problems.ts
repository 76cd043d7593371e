/**
 * Describes the lockouts that lockouts.ts has found. In a lockout, a webhook has no ready pod, and new pods cannot be created because the
 * webhook itself must admit them. A lockout is a note instead of a finding if no ordinary disruption removes all the webhook's pods, or if
 * a label on a namespace that the input lacks could exempt them.
 */

import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { MutatingWebhook } from '../../../kubernetes/api/types/admissionregistration-v1.js'
import { assumedLabel } from '../input/assumed-objects.js'
import type { Problem } from '../ledger.js'
import { isKind } from '../objects.js'
import type { Rehearsal } from '../rehearsal.js'
import { eligibleNodes } from './eligibility.js'
import { namesOf, type PodWebhook, podsOf } from './pod-webhooks.js'

/** For each step, the end of the sentence "The webhook locks out its own pods ...". */
export const occasions = {
  install: 'because it is installed before them',
  upgrade: 'because it is installed before them',
  restart: 'during a rollout',
  drain: 'when the nodes are drained',
  'stop-node': 'when one node stops',
  'stop-zone': 'when one zone stops',
}
export type Step = keyof typeof occasions

const nameLabel = 'kubernetes.io/metadata.name'

export interface Watched extends PodWebhook {
  /** Whether the webhook's Service has at some time had no ready pod, and needed a new one. */
  hasLostAll: boolean
}

/** Describes one of several webhooks that refuse each other's pods. */
export function mutualLockout(run: Rehearsal, { configuration, index, webhook }: Watched, all: readonly Watched[]): Problem {
  const { hidden } = run.ledger
  const lacksLabels =
    all.some((one) => selectsByLabel(one.webhook)) && all.some((one) => !hasNamespace(run, one.service.metadata.namespace ?? ''))
  const mayBeExempt = hidden.hides('unknown-namespace-labels', webhook.name, lacksLabels)
  const keepsAPod = hidden.hides('surviving-webhook', webhook.name, !mayShareOneNode(run, all))
  return {
    rule: 'webhook-lockout',
    object: configuration,
    isNote: mayBeExempt || keepsAPod,
    field: ['webhooks', index, 'namespaceSelector'],
    message: `The webhooks ${namesOf(all)} lock out each other's pods ${keepsAPod ? 'if they are all lost at once' : 'when a node that has them all is drained or stops'}.`,
    remedy: 'Exempt the pods of the other webhooks too, or set failurePolicy: Ignore.',
  }
}

/** Whether one node could hold all pods of these webhooks: each has a single pod, and nothing keeps these pods apart. */
function mayShareOneNode(run: Rehearsal, all: readonly Watched[]): boolean {
  const pods = all.flatMap((one) => podsOf(run, one))
  const keepsApart = pods.some(({ pod }) => pod.spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.length)
  const [first = [], ...others] = pods.map((one) => eligibleNodes(run, one))
  const haveCommonNode = first.some((node) => others.every((nodes) => nodes.includes(node)))
  return pods.length === all.length && !keepsApart && haveCommonNode
}

/** Describes a webhook that refuses its own pods. */
export function lockout(run: Rehearsal, { configuration, index, webhook, service, hasLostAll }: Watched, step: Step): Problem {
  const { hidden } = run.ledger
  const { namespace = '' } = service.metadata
  const mayBeExempt = hidden.hides('unknown-namespace-labels', webhook.name, selectsByLabel(webhook) && !hasNamespace(run, namespace))
  const keepsAPod = hidden.hides('surviving-webhook', webhook.name, !hasLostAll)
  return {
    rule: 'webhook-lockout',
    object: configuration,
    isNote: mayBeExempt || keepsAPod,
    field: ['webhooks', index, 'namespaceSelector'],
    message: [
      `The webhook ${webhook.name} locks out its own pods ${keepsAPod ? 'if they are all lost at once' : occasions[step]}.`,
      `It must admit them, and ${describeObject(service)} has no pod left to respond.`,
      ...(mayBeExempt ? [`A label on the namespace ${namespace}, which is not in the input, could prevent that.`] : []),
    ].join(' '),
    remedy: `Exempt its pods with an objectSelector or a namespaceSelector on ${nameLabel}, or set failurePolicy: Ignore.`,
  }
}

/** Whether the user's input has this Namespace, so that its labels are known. */
function hasNamespace(run: Rehearsal, name: string): boolean {
  const { release, upgrade } = run.spec
  return [...release.active, ...(upgrade?.active ?? [])].some(
    (one) => isKind(one, 'Namespace') && one.metadata.name === name && !one.metadata.labels?.[assumedLabel],
  )
}

/** Whether an expression of the webhook's namespaceSelector tests a label other than the namespace's name. */
const selectsByLabel = ({ namespaceSelector }: MutatingWebhook): boolean =>
  namespaceSelector?.matchExpressions?.some(({ key }) => key !== nameLabel) ?? false
