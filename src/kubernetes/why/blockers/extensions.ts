/** Why an extension of the API server does not work: a webhook, an admission policy, a custom resource definition or an aggregated API. */

import type { ApiObject } from '../../api/meta/object.js'
import type { ValidatingAdmissionPolicy, ValidatingWebhookConfiguration } from '../../api/types/admissionregistration-v1.js'
import type { CustomResourceDefinition } from '../../api/types/apiextensions-v1.js'
import type { APIService } from '../../api/types/apiregistration-v1.js'
import type { ObjectName } from '../explanation.js'
import { backendLinks } from '../links/table/extensions.js'
import { linksFrom } from '../links/walk.js'
import { workOf } from '../work.js'
import { conditionsRule } from './conditions.js'
import { type Finding, type Inquiry, named, type Rule, unobserved, waitingFor } from './inquiry.js'
import { followLink } from './links.js'

export const apiServiceType = { group: 'apiregistration.k8s.io', kind: 'APIService' }
const webhookTypes = ['Mutating', 'Validating'].map((type) => ({
  group: 'admissionregistration.k8s.io',
  kind: `${type}WebhookConfiguration`,
}))

/** Returns the blockers of the Services that the object calls. With `webhook`, only the webhook at that index is considered. */
async function backendsOf(inquiry: Inquiry, target: ApiObject, object: ObjectName, webhook?: number): Promise<Finding[]> {
  const found: Finding[] = []
  for (const link of await linksFrom(inquiry, object, target, backendLinks))
    if (webhook === undefined || link.path[1] === webhook) found.push(...(await followLink(inquiry, link)))
  return found
}

const unreachable = (object: ObjectName, what: string, blockers: readonly Finding[]): Finding[] =>
  waitingFor({ object, reason: 'BackendUnavailable', message: `cannot reach ${what}` }, blockers)

/** Reports the webhooks whose Services are unavailable. It also applies to a MutatingWebhookConfiguration. */
export const webhooksRule: Rule<ValidatingWebhookConfiguration> = async (inquiry, configuration, object) => {
  inquiry.skip('no webhook was called')
  const found: Finding[] = []
  for (const [i, { name }] of (configuration.webhooks ?? []).entries())
    found.push(...unreachable(object, `its webhook ${name}`, await backendsOf(inquiry, configuration, object, i)))
  return found
}

/** Returns a finding for each configuration that has the webhook named in `error`, or 'outdated' if that webhook no longer exists. */
export async function webhooksIn(inquiry: Inquiry, error: string): Promise<Finding[] | 'outdated'> {
  const [, name] = /webhook "([^"]+)"/.exec(error) ?? []
  if (!name) return []
  const found: Finding[] = []
  let seesAll = true
  for (const type of webhookTypes) {
    const configurations = await inquiry.list<ValidatingWebhookConfiguration>(type, '')
    if (!configurations) seesAll = false
    for (const configuration of configurations ?? []) {
      const index = configuration.webhooks?.findIndex((one) => one.name === name) ?? -1
      if (index < 0) continue
      const object = named(type, configuration)
      const blockers = await backendsOf(inquiry, configuration, object, index)
      found.push({ object, reason: 'Webhook', message: `has the webhook ${name}`, blockers })
    }
  }
  return found.length === 0 && seesAll ? 'outdated' : found
}

export const apiServiceRule: Rule<APIService> = async (inquiry, apiService, object) => {
  const found = await conditionsRule(inquiry, apiService, object)
  const blockers = found.length > 0 ? await backendsOf(inquiry, apiService, object) : []
  return found.map((one) => ({ ...one, blockers }))
}

export const definitionRule: Rule<CustomResourceDefinition> = async (inquiry, definition, object) => [
  ...(await conditionsRule(inquiry, definition, object)),
  ...unreachable(object, 'its conversion webhook', await backendsOf(inquiry, definition, object)),
]

export const policyRule: Rule<ValidatingAdmissionPolicy> = async (inquiry, { metadata, status }, object) => {
  if ((status?.observedGeneration ?? 0) < (metadata.generation ?? 0))
    return [await unobserved(inquiry, object, workOf('validatingadmissionpolicy-status-controller'))]
  const warnings = status?.typeChecking?.expressionWarnings ?? []
  return warnings.map(({ fieldRef, warning }) => ({ object, reason: 'Warning', message: `has a type error in ${fieldRef}: ${warning}` }))
}
