/** Why an extension of the API server does not work: a webhook, an admission policy, a custom resource definition or an aggregated API. */
import type {
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
  ValidatingWebhookConfiguration,
} from '../../types/admissionregistration-v1.js'
import type { CustomResourceDefinition } from '../../types/apiextensions-v1.js'
import type { APIService } from '../../types/apiregistration-v1.js'
import type { ObjectName } from '../explanation.js'
import { workOf } from '../work.js'
import { conditionsRule } from './conditions.js'
import { core, type Finding, followName, type Inquiry, ifMissing, named, type Rule, unobserved, waitingFor } from './inquiry.js'

export const apiServiceType = { group: 'apiregistration.k8s.io', kind: 'APIService' }
const webhookTypes = ['Mutating', 'Validating'].map((type) => ({
  group: 'admissionregistration.k8s.io',
  kind: `${type}WebhookConfiguration`,
}))

type ServiceReference = { readonly namespace?: string | undefined; readonly name?: string | undefined } | undefined

const followService = async (inquiry: Inquiry, { namespace = '', name }: ServiceReference = {}): Promise<Finding[]> =>
  name ? followName(inquiry, { ...core('Service'), namespace, name }) : []

const unreachable = async (inquiry: Inquiry, object: ObjectName, what: string, service: ServiceReference): Promise<Finding[]> =>
  waitingFor({ object, reason: 'BackendUnavailable', message: `cannot reach ${what}` }, await followService(inquiry, service))

/** Also for a MutatingWebhookConfiguration. */
export const webhooksRule: Rule<ValidatingWebhookConfiguration> = async (inquiry, { webhooks = [] }, object) => {
  inquiry.skip('no webhook was called')
  const found: Finding[] = []
  for (const { name, clientConfig } of webhooks)
    found.push(...(await unreachable(inquiry, object, `its webhook ${name}`, clientConfig.service)))
  return found
}

/** The configurations of the webhook that an error names, or 'outdated' if there is none any more. */
export async function webhooksIn(inquiry: Inquiry, error: string): Promise<Finding[] | 'outdated'> {
  const [, name] = /webhook "([^"]+)"/.exec(error) ?? []
  if (!name) return []
  const found: Finding[] = []
  let seesAll = true
  for (const type of webhookTypes) {
    const configurations = await inquiry.list<ValidatingWebhookConfiguration>(type, '')
    if (!configurations) seesAll = false
    for (const configuration of configurations ?? []) {
      const webhook = configuration.webhooks?.find((one) => one.name === name)
      if (!webhook) continue
      const blockers = await followService(inquiry, webhook.clientConfig.service)
      found.push({ object: named(type, configuration), reason: 'Webhook', message: `has the webhook ${name}`, blockers })
    }
  }
  return found.length === 0 && seesAll ? 'outdated' : found
}

export const apiServiceRule: Rule<APIService> = async (inquiry, apiService, object) => {
  const found = await conditionsRule(inquiry, apiService, object)
  const blockers = found.length > 0 ? await followService(inquiry, apiService.spec?.service) : []
  return found.map((one) => ({ ...one, blockers }))
}

export const definitionRule: Rule<CustomResourceDefinition> = async (inquiry, definition, object) => [
  ...(await conditionsRule(inquiry, definition, object)),
  ...(await unreachable(inquiry, object, 'its conversion webhook', definition.spec.conversion?.webhook?.clientConfig?.service)),
]

export const policyRule: Rule<ValidatingAdmissionPolicy> = async (inquiry, { metadata, status }, object) => {
  if ((status?.observedGeneration ?? 0) < (metadata.generation ?? 0))
    return [await unobserved(inquiry, object, workOf('validatingadmissionpolicy-status-controller'))]
  const warnings = status?.typeChecking?.expressionWarnings ?? []
  return warnings.map(({ fieldRef, warning }) => ({ object, reason: 'Warning', message: `has a type error in ${fieldRef}: ${warning}` }))
}

/** Also for a MutatingAdmissionPolicyBinding. */
export const policyBindingRule: Rule<ValidatingAdmissionPolicyBinding> = async (inquiry, { spec }, object) => {
  const policy = { ...object, kind: object.kind.replace(/Binding$/, ''), name: spec?.policyName ?? '' }
  return waitingFor({ object, reason: 'NoTarget', message: 'has no effect without its policy' }, await ifMissing(inquiry, policy))
}
