/**
 * The webhooks that are configured now, in the order in which they are asked: configurations by name, within one as it
 * lists them (apiserver/pkg/admission/configuration).
 */
import type { Kind } from '../../../api/kind.js'
import { type LabelQuery, labelSelectorQuery } from '../../../api/meta/labels.js'
import type { KubeObject } from '../../../api/meta/object.js'
import type { MutatingWebhook, MutatingWebhookConfiguration } from '../../../api/types/admissionregistration-v1.js'
import type { Lookup } from '../../watch-cache/lookup.js'

export interface Hook {
  /** Of its configuration. */
  readonly configuration: string
  /** Tells it from every other hook; stays when others of its configuration change. */
  readonly id: string
  /** A validating one has the same fields, but for reinvocationPolicy. */
  readonly webhook: MutatingWebhook
  readonly namespaces: LabelQuery
  readonly objects: LabelQuery
}

export type HookKind = 'mutatingwebhookconfigurations' | 'validatingwebhookconfigurations'

const group = 'admissionregistration.k8s.io'
/** Configurations are frozen while they are shared: what is made of one holds as long as it does. */
const made = new WeakMap<KubeObject, readonly Hook[]>()

export function hooksOf(lookup: Lookup, resource: HookKind): readonly Hook[] {
  return lookup.list({ group, resource }).flatMap((configuration) => {
    let hooks = made.get(configuration)
    if (!hooks) made.set(configuration, (hooks = hooksIn(configuration as unknown as MutatingWebhookConfiguration)))
    return hooks
  })
}

/** Whether a rule names the kind's resource, in whatever group: another version of the kind may be in another one. */
export function mayConcern(hooks: readonly Hook[], { plural }: Kind): boolean {
  const names = ['*', plural]
  return hooks.some(({ webhook: { rules = [] } }) =>
    rules.some(({ resources = [] }) => resources.some((resource) => names.includes(resource.split('/')[0] ?? ''))),
  )
}

/** Names may be given twice in one configuration, and are counted then. */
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
