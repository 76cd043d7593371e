/** The objects on which a client's requests depend: its namespace, quotas, disruption budget, Lease, CRD and webhooks. */
import * as api from '../../../../../kubernetes/client/resources.js'
import { isNotFound } from '../../../../../kubernetes/client/status-error.js'
import type { User } from '../../controllers/user.js'
import { leader, payloadOf, resourceOf, type Setting, type Subject, widgetVersions } from './request.js'
import { budgeted } from './transition.js'

export interface WebhookServer {
  readonly url: string
  readonly caBundle?: string
}

/** The status that a client gives its quotas and its disruption budget, in place of their controllers. */
export interface Refill {
  readonly disruptionsAllowed: number
  /** Whether the budget has changed since, and the scoped quota has not been counted. */
  readonly isBehind: boolean
}

/** The kinds that the quotas limit. */
export const limited: readonly Subject[] = ['Pod', 'Service']

const quotas = {
  all: { hard: { pods: '5', 'services.loadbalancers': '3' } },
  scoped: { hard: { pods: '2', 'requests.cpu': '1' }, scopes: ['Terminating'] },
}

const configurationOf = (type: string): api.ResourceType =>
  api.resourceType('admissionregistration.k8s.io/v1', `${type.toLowerCase()}webhookconfigurations`, `${type}WebhookConfiguration`, false)

export class Fixtures {
  readonly #user: User
  readonly #setting: Setting
  readonly #widgets: api.ResourceType
  readonly #definition: string
  #renewals = 0

  constructor(user: User, setting: Setting) {
    this.#user = user
    this.#setting = setting
    this.#widgets = resourceOf(setting, 'Widget')
    this.#definition = `${this.#widgets.resource}.${this.#widgets.group}`
  }

  async createLimits(): Promise<void> {
    const { namespace } = this.#setting
    await this.#user.create(api.serviceAccounts, `${namespace}/default`)
    for (const [name, spec] of Object.entries(quotas)) await this.#user.create(api.resourceQuotas, `${namespace}/${name}`, { spec })
    const spec = { minAvailable: 1, selector: { matchLabels: { app: budgeted } } }
    await this.#user.create(api.podDisruptionBudgets, `${namespace}/budget`, { spec })
  }

  /** As upstream, its status stays out of date after a pod is relabelled away from it. */
  async deleteBudget(): Promise<void> {
    await this.#user.delete(api.podDisruptionBudgets, `${this.#setting.namespace}/budget`)
  }

  async refill({ disruptionsAllowed, isBehind }: Refill = { disruptionsAllowed: 1, isBehind: false }): Promise<void> {
    for (const [name, { hard }] of Object.entries(quotas)) {
      const used = Object.fromEntries(Object.keys(hard).map((resource) => [resource, '0']))
      const status = { hard, used: isBehind && name === 'scoped' ? null : used }
      await this.#user.patch(api.resourceQuotas, `${this.#setting.namespace}/${name}`, { status }, { subresource: 'status' })
    }
    const { client } = this.#user.sim
    const options = { namespace: this.#setting.namespace }
    const currentHealthy = disruptionsAllowed && 1 + disruptionsAllowed
    await this.#user.retry('refill the budget', async () => {
      const budget = await client.get(api.podDisruptionBudgets, 'budget', options)
      const { generation = 0 } = budget.metadata
      const status = { observedGeneration: generation, disruptionsAllowed, desiredHealthy: 1, currentHealthy }
      const filled = await client.updateStatus(api.podDisruptionBudgets, { ...budget, status })
      return !isBehind || client.update(api.podDisruptionBudgets, { ...filled, spec: { ...filled.spec, minAvailable: generation + 1 } })
    })
  }

  /** Writes the Lease, whether or not that begins another term. */
  async acquire(acquireTime: string): Promise<void> {
    const key = `${this.#setting.namespace}/${leader}`
    const annotations = { renewals: String(++this.#renewals) }
    const spec = { holderIdentity: leader, acquireTime }
    await (this.#renewals === 1
      ? this.#user.create(api.leases, key, { spec })
      : this.#user.patch(api.leases, key, { metadata: { annotations }, spec }))
  }

  /** Does the work of the namespace controller for an empty namespace. */
  finalize(name: string): Promise<void> {
    const object = { apiVersion: 'v1', kind: 'Namespace', metadata: { name } }
    const update = () => this.#user.sim.client.update(api.namespaces, object, { subresource: 'finalize' })
    return this.#user.retry(`finalize ${name}`, () => update().catch(isNotFound))
  }

  async untilCounted(): Promise<void> {
    const { namespace } = this.#setting
    for (const name of Object.keys(quotas))
      await this.#user.expect(api.resourceQuotas, `${namespace}/${name}`, 'is counted', ({ status }) => status?.used?.['pods'])
    await this.#user.expect(api.podDisruptionBudgets, `${namespace}/budget`, 'is counted', ({ status }) => status?.observedGeneration)
  }

  async createDefinition(server: WebhookServer): Promise<void> {
    const { group, resource: plural, kind } = this.#widgets
    const webhook = { clientConfig: { ...server, url: `${server.url}/convert` }, conversionReviewVersions: ['v1'] }
    const conversion = this.#setting.hasConversion ? { strategy: 'Webhook', webhook } : undefined
    const spec = { group, scope: 'Namespaced', names: { plural, kind }, versions: this.#versions('v1'), conversion }
    await this.#user.create(api.customResourceDefinitions, this.#definition, { spec })
    await this.#user.expectList(this.#widgets, '', 'are served', () => true)
  }

  storeIn(version: string): Promise<void> {
    return this.#user.patch(api.customResourceDefinitions, this.#definition, { spec: { versions: this.#versions(version) } })
  }

  async deleteDefinition(): Promise<void> {
    await this.#user.delete(api.customResourceDefinitions, this.#definition)
  }

  async createWebhooks(server: WebhookServer): Promise<void> {
    const { namespace } = this.#setting
    const create = (type: string, path: string, operations: string[], subresources: string[]): Promise<void> => {
      const rules = [
        { operations, apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps', 'pods', 'services', ...subresources] },
        { operations, apiGroups: ['batch'], apiVersions: ['v1'], resources: ['jobs'] },
        { operations, apiGroups: [this.#widgets.group], apiVersions: ['v2'], resources: [this.#widgets.resource] },
      ]
      const namespaceSelector = { matchLabels: { 'kubernetes.io/metadata.name': namespace } }
      const clientConfig = { ...server, url: `${server.url}${path}` }
      const webhook = {
        name: 'hook.example.com',
        clientConfig,
        rules,
        namespaceSelector,
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
      }
      return this.#user.create(configurationOf(type), namespace, { webhooks: [webhook] })
    }
    await create('Mutating', '/mutate', ['CREATE', 'UPDATE'], [])
    await create('Validating', '/validate', ['CREATE', 'UPDATE', 'DELETE'], ['bindings', 'pods/binding', 'pods/eviction'])
  }

  async deleteWebhooks(): Promise<void> {
    for (const type of ['Mutating', 'Validating']) await this.#user.delete(configurationOf(type), this.#setting.namespace)
  }

  #versions(stored: string): object[] {
    return widgetVersions.map((name) => {
      const payload = payloadOf(`${this.#widgets.group}/${name}`)
      const spec = { type: 'object', properties: { [payload]: { type: 'string', maxLength: 1 } } }
      const status = { type: 'object', properties: { phase: { type: 'string' } } }
      const schema = { openAPIV3Schema: { type: 'object', properties: { spec, status } } }
      const selectableFields = [{ jsonPath: `.spec.${payload}` }]
      return { name, served: true, storage: name === stored, schema, selectableFields, subresources: { status: {} } }
    })
  }
}
