/**
 * Lists the configured webhooks in call order: by configuration name, and then by position in the configuration
 * (apiserver/pkg/admission/configuration).
 */
import type { Kind } from '../../../api/kind.js'
import { type LabelQuery, labelSelectorQuery } from '../../../api/meta/labels.js'
import type { MutatingWebhook, MutatingWebhookConfiguration } from '../../../api/types/admissionregistration-v1.js'
import type { Lookup } from '../../watch-cache/lookup.js'

export interface Hook {
  /** The name of the webhook configuration. */
  readonly configuration: string
  /** A unique ID that is stable when other webhooks in the configuration change. */
  readonly id: string
  /** A ValidatingWebhook has the same fields, except reinvocationPolicy. */
  readonly webhook: MutatingWebhook
  readonly namespaces: LabelQuery
  readonly objects: LabelQuery
}

export type HookKind = 'mutatingwebhookconfigurations' | 'validatingwebhookconfigurations'

const group = 'admissionregistration.k8s.io'
/** Cached objects are immutable, so their parsed hooks can be memoized by identity. */
const parsed = new WeakMap<MutatingWebhookConfiguration, readonly Hook[]>()

export function hooksOf(lookup: Lookup, resource: HookKind): readonly Hook[] {
  return lookup.list<MutatingWebhookConfiguration>({ group, resource }).flatMap((configuration) => {
    let hooks = parsed.get(configuration)
    if (!hooks) parsed.set(configuration, (hooks = hooksIn(configuration)))
    return hooks
  })
}

/** Whether any rule names the kind's resource. The group is ignored, because an equivalent version may be in another group. */
export function mayMatch(hooks: readonly Hook[], { plural }: Kind): boolean {
  const names = ['*', plural]
  return hooks.some(({ webhook: { rules = [] } }) =>
    rules.some(({ resources = [] }) => resources.some((resource) => names.includes(resource.split('/')[0] ?? ''))),
  )
}

/** A name may appear twice in one configuration, so the ID includes a counter. */
function hooksIn({ metadata, webhooks = [] }: MutatingWebhookConfiguration): Hook[] {
  const configuration = metadata.name ?? ''
  const counts = new Map<string, number>()
  return webhooks.map((webhook) => {
    const count = counts.get(webhook.name) ?? 0
    counts.set(webhook.name, count + 1)
    return {
      configuration,
      id: `${configuration}/${webhook.name}/${count}`,
      webhook,
      namespaces: labelSelectorQuery(webhook.namespaceSelector),
      objects: labelSelectorQuery(webhook.objectSelector),
    }
  })
}
