/** Helpers to create admission policies that are bound to a dedicated namespace. */
import { createResourceHarness, type Loose, type ResourceHarness } from './resource-harness.js'

export const policiesPath = '/apis/admissionregistration.k8s.io/v1'
export const deploymentsPath = '/apis/apps/v1/namespaces/marked/deployments'
export const configMapsPath = '/api/v1/namespaces/marked/configmaps'

export const rulesFor = (apiGroup: string, resource: string, operations: readonly string[] = ['CREATE', 'UPDATE']) => ({
  resourceRules: [{ operations: [...operations], apiGroups: [apiGroup], apiVersions: ['v1'], resources: [resource] }],
})

/** Creates an API fixture with the namespace `marked`. */
export async function policyHarness(): Promise<ResourceHarness> {
  const harness = await createResourceHarness({ decide: ({ user }) => ({ allowed: user.name !== 'nobody', reason: '' }) })
  await harness.must(201, 'POST', '/api/v1/namespaces', { metadata: { name: 'marked', labels: { marked: 'yes' } } })
  return harness
}

/** Creates a policy, and a binding of the same name that selects the namespace `marked`. */
export async function enact(
  harness: ResourceHarness,
  kind: 'validating' | 'mutating',
  name: string,
  spec: object,
  binding: object = {},
): Promise<void> {
  const own = kind === 'mutating' ? { reinvocationPolicy: 'Never' } : {}
  const actions = kind === 'mutating' ? {} : { validationActions: ['Deny'] }
  await harness.must(201, 'POST', `${policiesPath}/${kind}admissionpolicies`, { metadata: { name }, spec: { ...own, ...spec } })
  await harness.must(201, 'POST', `${policiesPath}/${kind}admissionpolicybindings`, {
    metadata: { name },
    spec: { policyName: name, ...actions, matchResources: { namespaceSelector: { matchLabels: { marked: 'yes' } } }, ...binding },
  })
}

/** Returns an object that is valid as a Deployment or a ReplicaSet. */
export const deployment = (name: string, replicas: number): Loose => ({
  metadata: { name },
  spec: {
    replicas,
    selector: { matchLabels: { app: name } },
    template: { metadata: { labels: { app: name } }, spec: { containers: [{ name: 'web', image: 'web' }] } },
  },
})
