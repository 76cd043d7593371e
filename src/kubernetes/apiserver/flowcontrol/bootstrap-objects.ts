/**
 * The mandatory and suggested FlowSchemas and PriorityLevelConfigurations of API Priority and Fairness
 * (apiserver/pkg/apis/flowcontrol/bootstrap/default.go).
 */
import type { BootstrapObject } from '../resource/options.js'

const apiVersion = 'flowcontrol.apiserver.k8s.io/v1'
const annotations = { 'apf.kubernetes.io/autoupdate-spec': 'true' }

type Subject = Readonly<Record<string, unknown>>

const user = (name: string): Subject => ({ kind: 'User', user: { name } })
const group = (name: string): Subject => ({ kind: 'Group', group: { name } })
const account = (name: string): Subject => ({ kind: 'ServiceAccount', serviceAccount: { namespace: 'kube-system', name } })
const allUsers = [group('system:unauthenticated'), group('system:authenticated')]

const resources = (verbs: readonly string[], apiGroups: readonly string[], names: readonly string[], clusterScope: boolean) => ({
  verbs: [...verbs],
  apiGroups: [...apiGroups],
  resources: [...names],
  ...(clusterScope ? { clusterScope } : {}),
  namespaces: ['*'],
})
const everyResource = resources(['*'], ['*'], ['*'], true)
const everyPath = { verbs: ['*'], nonResourceURLs: ['*'] }
const leases = resources(['get', 'create', 'update'], ['coordination.k8s.io'], ['leases'], false)

function level(
  name: string,
  shares: number,
  lendablePercent: number,
  queuing?: readonly [queues: number, handSize: number],
): BootstrapObject {
  const limitResponse = queuing
    ? { type: 'Queue', queuing: { queues: queuing[0], handSize: queuing[1], queueLengthLimit: 50 } }
    : { type: 'Reject' }
  return {
    apiVersion,
    kind: 'PriorityLevelConfiguration',
    metadata: { name, annotations },
    spec: { type: 'Limited', limited: { nominalConcurrencyShares: shares, lendablePercent, limitResponse } },
  }
}

interface SchemaParts {
  readonly level: string
  readonly precedence: number
  readonly by?: 'ByUser' | 'ByNamespace'
  readonly subjects: readonly Subject[]
  readonly resourceRules?: readonly unknown[]
  readonly nonResourceRules?: readonly unknown[]
}

function schema(name: string, { level: to, precedence, by, subjects, resourceRules, nonResourceRules }: SchemaParts): BootstrapObject {
  return {
    apiVersion,
    kind: 'FlowSchema',
    metadata: { name, annotations },
    spec: {
      priorityLevelConfiguration: { name: to },
      matchingPrecedence: precedence,
      ...(by ? { distinguisherMethod: { type: by } } : {}),
      rules: [{ subjects, ...(resourceRules ? { resourceRules } : {}), ...(nonResourceRules ? { nonResourceRules } : {}) }],
    },
    status: {
      conditions: [{ ...danglingOf(to, true), lastTransitionTime: '1970-01-01T00:00:00Z' }],
    },
  }
}

/** The Dangling condition of a FlowSchema that references this level. */
export function danglingOf(level: string, exists: boolean) {
  const prefix = `This FlowSchema references the PriorityLevelConfiguration object named "${level}"`
  return exists
    ? { type: 'Dangling', status: 'False', reason: 'Found', message: `${prefix} and it exists` }
    : { type: 'Dangling', status: 'True', reason: 'NotFound', message: `${prefix} but there is no such object` }
}

const all = { resourceRules: [everyResource], nonResourceRules: [everyPath] }

export const flowControlObjects: readonly BootstrapObject[] = [
  {
    apiVersion,
    kind: 'PriorityLevelConfiguration',
    metadata: { name: 'exempt', annotations },
    spec: { type: 'Exempt', exempt: { nominalConcurrencyShares: 0, lendablePercent: 0 } },
  },
  level('catch-all', 5, 0),
  level('system', 30, 33, [64, 6]),
  level('node-high', 40, 25, [64, 6]),
  level('leader-election', 10, 0, [16, 4]),
  level('workload-high', 40, 50, [128, 6]),
  level('workload-low', 100, 90, [128, 6]),
  level('global-default', 20, 50, [128, 6]),
  schema('exempt', { level: 'exempt', precedence: 1, subjects: [group('system:masters')], ...all }),
  schema('catch-all', { level: 'catch-all', precedence: 10_000, by: 'ByUser', subjects: allUsers, ...all }),
  schema('probes', {
    level: 'exempt',
    precedence: 2,
    subjects: allUsers,
    nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/healthz', '/readyz', '/livez'] }],
  }),
  schema('system-leader-election', {
    level: 'leader-election',
    precedence: 100,
    by: 'ByUser',
    subjects: [user('system:kube-controller-manager'), user('system:kube-scheduler')],
    resourceRules: [leases],
  }),
  schema('endpoint-controller', {
    level: 'workload-high',
    precedence: 150,
    by: 'ByUser',
    subjects: [user('system:kube-controller-manager'), account('endpoint-controller'), account('endpointslicemirroring-controller')],
    resourceRules: [resources(['get', 'create', 'update'], [''], ['endpoints'], false)],
  }),
  schema('workload-leader-election', {
    level: 'leader-election',
    precedence: 200,
    by: 'ByUser',
    subjects: [account('*')],
    resourceRules: [leases],
  }),
  schema('system-node-high', {
    level: 'node-high',
    precedence: 400,
    by: 'ByUser',
    subjects: [group('system:nodes')],
    resourceRules: [resources(['*'], [''], ['nodes', 'nodes/status'], true), resources(['*'], ['coordination.k8s.io'], ['leases'], false)],
  }),
  schema('system-nodes', { level: 'system', precedence: 500, by: 'ByUser', subjects: [group('system:nodes')], ...all }),
  schema('kube-controller-manager', {
    level: 'workload-high',
    precedence: 800,
    by: 'ByNamespace',
    subjects: [user('system:kube-controller-manager')],
    ...all,
  }),
  schema('kube-scheduler', {
    level: 'workload-high',
    precedence: 800,
    by: 'ByNamespace',
    subjects: [user('system:kube-scheduler')],
    ...all,
  }),
  schema('kube-system-service-accounts', { level: 'workload-high', precedence: 900, by: 'ByNamespace', subjects: [account('*')], ...all }),
  schema('service-accounts', {
    level: 'workload-low',
    precedence: 9_000,
    by: 'ByUser',
    subjects: [group('system:serviceaccounts')],
    ...all,
  }),
  schema('global-default', { level: 'global-default', precedence: 9_900, by: 'ByUser', subjects: allUsers, ...all }),
]
