/** Tasks for the controllers of nodes, namespaces and cluster-wide configuration. */

import { conditionIs } from '../../../../kubernetes/api/meta/conditions.js'
import * as api from '../../../../kubernetes/client/resources.js'
import { template, type User } from './user.js'

async function namespaceLifecycle(user: User): Promise<void> {
  await user.create(api.namespaces, 'team')
  await user.expect(api.serviceAccounts, 'team/default', 'exists')
  await user.expect(api.configMaps, 'team/kube-root-ca.crt', 'exists')
  await user.create(api.resourceQuotas, 'team/quota', { spec: { hard: { configmaps: '5' } } })
  await user.expect(api.resourceQuotas, 'team/quota', 'counts 1 ConfigMap', ({ status }) => status?.used?.['configmaps'] === '1')
  await user.delete(api.namespaces, 'team')
  await user.expectGone(api.namespaces, 'team')
}

/** The node has no kubelet, so only the pod garbage collector can finish the eviction. */
async function nodeOutOfService(user: User): Promise<void> {
  const taints = [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }]
  await user.create(api.nodes, 'broken', { spec: { unschedulable: true, taints }, status: { capacity: { pods: '10' } } })
  await user.create(api.pods, 'stranded', { spec: template('stranded', { nodeName: 'broken' }).spec })
  await user.expect(api.nodes, 'broken', 'has the cordon taint', ({ spec }) =>
    spec?.taints?.some(({ key }) => key.endsWith('/unschedulable')),
  )
  await user.expect(api.nodes, 'broken', 'has a TTL', ({ metadata }) => metadata.annotations?.['node.alpha.kubernetes.io/ttl'])
  await user.expect(api.nodes, 'broken', 'has a pod CIDR', ({ spec }) => spec?.podCIDR)
  await user.expectGone(api.pods, 'stranded')
  await user.delete(api.nodes, 'broken')
}

async function aggregatedRole(user: User): Promise<void> {
  // The key is also a property of every JavaScript object. It must match only the role that has the label.
  const clusterRoleSelectors = [{ matchExpressions: [{ key: 'constructor', operator: 'Exists' }] }]
  await user.create(api.clusterRoles, 'whole', { aggregationRule: { clusterRoleSelectors } })
  await user.create(
    api.clusterRoles,
    'part',
    { rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }] },
    { labels: { constructor: 'yes' } },
  )
  await user.expect(api.clusterRoles, 'whole', 'has 1 rule', ({ rules }) => rules?.length === 1)
}

async function serviceCidr(user: User): Promise<void> {
  await user.create(api.serviceCidrs, 'extra', { spec: { cidrs: ['10.200.0.0/28'] } })
  await user.expect(api.serviceCidrs, 'extra', 'is ready', ({ status }) => conditionIs(status?.conditions, 'Ready', 'True'))
}

async function admissionPolicy(user: User): Promise<void> {
  const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }]
  await user.create(api.validatingAdmissionPolicies, 'typo', {
    spec: { matchConstraints: { resourceRules }, validations: [{ expression: 'object.imutable == true' }] },
  })
  await user.expect(
    api.validatingAdmissionPolicies,
    'typo',
    'has a warning',
    ({ status }) => status?.typeChecking?.expressionWarnings?.length,
  )
}

async function podGroup(user: User): Promise<void> {
  await user.create(api.podGroups, 'empty', { spec: { schedulingPolicy: { basic: {} } } })
  await user.delete(api.podGroups, 'empty')
  await user.expectGone(api.podGroups, 'empty')
}

/** As upstream, an unexpected response fails a migration for good, and the user starts another. */
async function storageMigration(user: User): Promise<void> {
  const spec = { resource: { group: 'storage.k8s.io', resource: 'storageclasses' } }
  await user.retry('StorageVersionMigration classes succeeds', async () => {
    await user.create(api.storageVersionMigrations, 'classes', { spec })
    const { status } = await user.sim.client.get(api.storageVersionMigrations, 'classes')
    if (conditionIs(status?.conditions, 'Failed', 'True')) await user.delete(api.storageVersionMigrations, 'classes')
    return conditionIs(status?.conditions, 'Succeeded', 'True')
  })
}

export const clusterTasks = [namespaceLifecycle, nodeOutOfService, aggregatedRole, serviceCidr, admissionPolicy, podGroup, storageMigration]
