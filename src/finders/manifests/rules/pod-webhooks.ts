/**
 * Finds the input's admission webhooks that would block new pods while their Service is down. The API server has not validated their
 * configurations yet, so any field may have the wrong type.
 */

import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { hookAnnotations } from '../../../kubernetes/api/meta/release-hooks.js'
import type { MutatingWebhook, RuleWithOperations } from '../../../kubernetes/api/types/admissionregistration-v1.js'
import { annotationOf, identityOf, isBatch, isKind, isTemporary, itemsOf } from '../objects.js'
import type { TrackedPod } from '../pod-tracker.js'
import type { Rehearsal } from '../rehearsal.js'
import { hasSelector, selectorOf } from './groups.js'

export interface PodWebhook {
  readonly configuration: KubeObject
  /** The webhook's position in the configuration. */
  readonly index: number
  /** The webhook, reduced to its rules for creating and binding pods. Its CA bundle is left out, since that is often a placeholder. */
  readonly webhook: MutatingWebhook
  readonly service: KubeObject
}

const kinds = ['Mutating', 'Validating'].map((type) => `admissionregistration.k8s.io/${type}WebhookConfiguration`)
/** The two resources that a new pod goes through, and the entries in a rule's `resources` that match each. */
const patterns = { pods: ['pods', '*', 'pods/*', '*/*'], 'pods/binding': ['pods/binding', '*/binding', 'pods/*', '*/*'] }

const hasAny = (list: unknown, wanted: readonly string[]): boolean => Array.isArray(list) && wanted.some((one) => list.includes(one))

/** Returns the rules that match the creation or binding of a pod, narrowed to match nothing else. */
function podRulesOf({ rules }: MutatingWebhook): RuleWithOperations[] {
  return itemsOf(rules).flatMap((rule) => {
    const resources = Object.entries(patterns).flatMap(([resource, names]) => (hasAny(rule.resources, names) ? resource : []))
    const matches = resources.length > 0 && hasAny(rule.operations, ['CREATE', '*']) && hasAny(rule.apiGroups, ['', '*'])
    return matches ? { ...rule, operations: ['CREATE'], resources } : []
  })
}

/** Returns the webhooks that remain after the upgrade, intercept new pods, fail closed, and have a Service in the input. */
export function podWebhooksOf({ spec: { release, upgrade }, cluster, installer }: Rehearsal): PodWebhook[] {
  const given = [...release.passive, ...(upgrade?.passive ?? [])].filter((one) => isKind(one, ...kinds) && !isTemporary(one))
  const latest = new Map(given.map((one) => [identityOf(installer.scoped(one)), installer.scoped(one)]))
  for (const removed of upgrade?.removed ?? []) latest.delete(identityOf(installer.scoped(removed)))
  return [...latest.values()].flatMap((configuration) =>
    itemsOf(configuration['webhooks'] as MutatingWebhook[]).flatMap((webhook, index) => {
      const reference = webhook.clientConfig?.service
      const rules = podRulesOf(webhook)
      const service = reference && cluster.get<KubeObject>('Service', reference.namespace, reference.name)
      if (!service || !hasSelector(service) || rules.length === 0 || webhook.failurePolicy === 'Ignore') return []
      return { configuration, index, service, webhook: { ...webhook, rules, clientConfig: { service: reference } } }
    }),
  )
}

/** Whether Helm or Argo CD has finished applying the configuration before it creates the workload. */
export function isInstalledBefore(configuration: KubeObject, workload: KubeObject): boolean {
  if (phaseOf(configuration) !== phaseOf(workload)) return phaseOf(configuration) < phaseOf(workload)
  return waveOf(configuration) < waveOf(workload)
}

const phases = { preHook: 0, main: 1, postHook: 2 }

function phaseOf(object: KubeObject): number {
  const hooks = hookAnnotations.map((key) => annotationOf(object, key)).join(' ')
  if (/pre-install|PreSync/.test(hooks)) return phases.preHook
  return /post-install|PostSync/.test(hooks) ? phases.postHook : phases.main
}

const waveOf = (object: KubeObject): number => Number(annotationOf(object, 'argocd.argoproj.io/sync-wave'))

/** Returns the long-running pods behind a webhook's Service, whether or not they are ready. */
export function podsOf(run: Rehearsal, { service }: PodWebhook): TrackedPod[] {
  const selected = run.pods.present().filter(selectorOf(service))
  return selected.filter(({ owner, state }) => !isBatch(owner) && state !== 'finished')
}

export const namesOf = (all: readonly PodWebhook[]): string => all.map(({ webhook }) => webhook.name).join(' and ')
