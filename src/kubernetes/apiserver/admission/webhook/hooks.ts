/**
 * Lists the configured webhooks in call order: static manifests first, then by configuration name, and then by position in the
 * configuration (apiserver/pkg/admission/configuration).
 */
import type { Kind } from '../../../api/kind.js'
import { type LabelQuery, labelSelectorQuery } from '../../../api/meta/labels.js'
import type { MutatingWebhook, MutatingWebhookConfiguration } from '../../../api/types/admissionregistration-v1.js'
import type { AdmissionContext, HookSource } from '../plugin.js'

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

/** Only static webhooks see admission configuration. Otherwise a bad webhook could block its own repair. */
export function hooksOf({ lookup, manifests }: AdmissionContext, resource: HookKind, requested: Kind): readonly Hook[] {
  const stored = requested.group === group ? [] : hooksFrom(lookup, resource, '')
  return manifests ? [...hooksFrom(manifests, resource, 'manifest/'), ...stored] : stored
}

function hooksFrom(source: HookSource, resource: HookKind, idPrefix: string): readonly Hook[] {
  return source.list<MutatingWebhookConfiguration>({ group, resource }).flatMap((configuration) => {
    let hooks = parsed.get(configuration)
    if (!hooks) parsed.set(configuration, (hooks = hooksIn(configuration, idPrefix)))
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
function hooksIn({ metadata, webhooks = [] }: MutatingWebhookConfiguration, idPrefix: string): Hook[] {
  const configuration = metadata.name ?? ''
  const counts = new Map<string, number>()
  return webhooks.map((webhook) => {
    const count = counts.get(webhook.name) ?? 0
    counts.set(webhook.name, count + 1)
    return {
      configuration,
      id: `${idPrefix}${configuration}/${webhook.name}/${count}`,
      webhook,
      namespaces: labelSelectorQuery(webhook.namespaceSelector),
      objects: labelSelectorQuery(webhook.objectSelector),
    }
  })
}
