/** The links of webhooks, aggregated APIs and admission policies. */
import type { Link, Member } from '../link.js'
import { listAt, namespaceBeside, typeOfKey, valueAt } from '../sites.js'
import { labelSelector } from './placement.js'

const group = 'admissionregistration.k8s.io'
const webhooks = [`${group}/MutatingWebhookConfiguration`, `${group}/ValidatingWebhookConfiguration`]

const portsOf = (service: unknown): Member[] | undefined =>
  valueAt(service, ['spec', 'type']) === 'ExternalName'
    ? undefined
    : listAt(service, 'spec', 'ports').map((one) => valueAt(one, ['port']) as Member)

function serviceLinks(from: readonly string[], path: string): Link[] {
  const common = {
    from,
    to: typeOfKey('/Service'),
    namespace: namespaceBeside,
    effect: 'blocks',
    consequence: 'the API server cannot call it',
    reason: 'BackendUnavailable',
  } as const
  return [
    { ...common, path: `${path}.name`, by: 'name' },
    { ...common, path: `${path}.port`, by: 'port', of: 'name', members: portsOf },
  ]
}

/** The links to the Services that the API server calls. */
export const backendLinks: readonly Link[] = [
  ...serviceLinks(webhooks, 'webhooks[].clientConfig.service'),
  ...serviceLinks(['apiregistration.k8s.io/APIService'], 'spec.service'),
  ...serviceLinks(['apiextensions.k8s.io/CustomResourceDefinition'], 'spec.conversion.webhook.clientConfig.service'),
]

export const extensionLinks: readonly Link[] = [
  ...backendLinks,
  {
    from: webhooks,
    path: 'webhooks[].namespaceSelector',
    by: 'selector',
    to: typeOfKey('/Namespace'),
    queries: labelSelector,
    effect: 'optional',
  },
  ...['Mutating', 'Validating'].map(
    (type): Link => ({
      from: [`${group}/${type}AdmissionPolicyBinding`],
      path: 'spec.policyName',
      by: 'name',
      to: { group, kind: `${type}AdmissionPolicy` },
      effect: 'blocks',
      consequence: 'it has no effect',
      reason: 'NoTarget',
    }),
  ),
]
