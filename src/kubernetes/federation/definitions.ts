/** The objects that a hub installs. Karmada's fields that Troupe lacks are declared too, so that they are refused instead of pruned. */
import type { ResourceType } from '../client/resources.js'
import { credentialsNamespace, memberNamePattern } from './names.js'
import { clusters, type Fields, overridePolicies, propagationPolicies, resourceBindings, works } from './resources.js'

const string = { type: 'string' }
const boolean = { type: 'boolean' }
const integer = { type: 'integer', format: 'int32' }
const anything = { 'x-kubernetes-preserve-unknown-fields': true }
const anyObject = { type: 'object', ...anything }
const stringMap = { type: 'object', additionalProperties: string }
const list = (items: Fields, maxItems = 256): Fields => ({ type: 'array', items, maxItems })
const object = (properties: Fields, ...required: string[]): Fields => ({ type: 'object', properties, required })
const oneOf = (...values: string[]): Fields => ({ ...string, enum: values })
const withRule = (schema: Fields, rule: string, message: string): Fields => ({ ...schema, 'x-kubernetes-validations': [{ rule, message }] })

/** A boolean may still be false. */
const unsupported = (schema: Fields, ...names: string[]): Fields =>
  Object.fromEntries(
    names.map((name) => [name, withRule(schema, schema === boolean ? '!self' : 'false', `${name} is not supported by Troupe`)]),
  )

const labelSelector = object({
  matchLabels: stringMap,
  matchExpressions: list(
    object({ key: string, operator: oneOf('In', 'NotIn', 'Exists', 'DoesNotExist'), values: list(string) }, 'key', 'operator'),
  ),
})
const apiVersion = { ...string, pattern: '^([a-z0-9][-a-z0-9.]*/)?[a-z0-9]+$' }
const resourceSelectors = list(object({ apiVersion, kind: string, namespace: string, name: string, labelSelector }, 'apiVersion', 'kind'))
const clusterAffinity = object({
  clusterNames: list(string),
  exclude: list(string),
  labelSelector,
  ...unsupported(anyObject, 'fieldSelector'),
})
const dispatchOptions = {
  conflictResolution: { ...oneOf('Abort', 'Overwrite'), default: 'Abort' },
  preserveResourcesOnDeletion: { ...boolean, default: false },
}

const replicaScheduling = object({
  replicaSchedulingType: { ...oneOf('Duplicated', 'Divided'), default: 'Divided' },
  replicaDivisionPreference: oneOf('Weighted'),
  weightPreference: object({
    staticWeightList: list(object({ targetCluster: clusterAffinity, weight: { ...integer, minimum: 1 } }, 'targetCluster', 'weight')),
    ...unsupported(string, 'dynamicWeight'),
  }),
})

const propagationSpec = object(
  {
    resourceSelectors: { ...resourceSelectors, minItems: 1 },
    placement: object({
      clusterAffinity,
      replicaScheduling: withRule(
        replicaScheduling,
        "self.replicaSchedulingType == 'Divided' || !has(self.weightPreference)",
        'weightPreference needs replicaSchedulingType: Divided',
      ),
      ...unsupported(list(anyObject), 'clusterAffinities', 'clusterTolerations', 'spreadConstraints'),
      ...unsupported(anyObject, 'workloadAffinity'),
    }),
    priority: { ...integer, default: 0 },
    preemption: oneOf('Never'),
    schedulerName: oneOf('default-scheduler'),
    ...dispatchOptions,
    ...unsupported(boolean, 'association', 'propagateDeps'),
    ...unsupported(anyObject, 'failover', 'suspension', 'schedulePriority'),
    ...unsupported(list(string), 'dependentOverrides'),
    ...unsupported(string, 'activationPreference'),
  },
  'resourceSelectors',
)

const operator = oneOf('add', 'remove', 'replace')
const wordsOverrider = list(
  object({ containerName: string, operator: oneOf('add', 'remove'), value: list(string) }, 'containerName', 'operator', 'value'),
)
const mapOverrider = list(object({ operator, value: stringMap }, 'operator', 'value'))
const overriders = object({
  plaintext: list(object({ path: { ...string, pattern: '^/' }, operator, value: anything }, 'path', 'operator')),
  imageOverrider: list(
    object(
      { component: oneOf('Registry', 'Repository', 'Tag'), operator, value: string, ...unsupported(anyObject, 'predicate') },
      'component',
      'operator',
    ),
  ),
  commandOverrider: wordsOverrider,
  argsOverrider: wordsOverrider,
  labelsOverrider: mapOverrider,
  annotationsOverrider: mapOverrider,
  ...unsupported(list(anyObject), 'fieldOverrider'),
})
const overrideSpec = object({
  resourceSelectors,
  overrideRules: list(object({ targetCluster: clusterAffinity, overriders }, 'overriders')),
  ...unsupported(anyObject, 'targetCluster', 'overriders'),
})

const clusterSpec = object(
  {
    id: string,
    syncMode: { ...oneOf('Push'), default: 'Push' },
    apiEndpoint: { ...string, pattern: '^https?://' },
    secretRef: object({ namespace: oneOf(credentialsNamespace), name: string }, 'namespace', 'name'),
    insecureSkipTLSVerification: boolean,
    ...unsupported(string, 'proxyURL', 'provider', 'region', 'zone'),
    ...unsupported(anyObject, 'impersonatorSecretRef', 'proxyHeader'),
    ...unsupported(list(anyObject), 'taints', 'resourceModels'),
    ...unsupported(list(string), 'zones'),
  },
  'apiEndpoint',
  'secretRef',
)

const entries = { type: 'array', items: anyObject, default: [] }
const bindingSpec = object({ resource: anyObject, replicas: integer, clusters: entries, gracefulEvictionTasks: entries }, 'resource')

const metadata = { ...object({ name: string, namespace: string }, 'name', 'namespace'), ...anything }
const manifest = { ...object({ apiVersion, kind: string, metadata }, 'apiVersion', 'kind', 'metadata'), ...anything }
const workSpec = object(
  {
    template: object({ resource: string, uid: string }, 'resource', 'uid'),
    workload: object({ manifests: { ...list(manifest, 1), minItems: 1 } }, 'manifests'),
    ...dispatchOptions,
  },
  'template',
  'workload',
)

const column = (name: string, jsonPath: string, type = 'string'): Fields => ({ name, jsonPath, type })
const condition = (type: string): Fields => column(type, `.status.conditions[?(@.type=="${type}")].status`)
const status = { ...object({ conditions: list(anyObject) }), ...anything }

function definition(
  { group, version, resource, kind, namespaced }: ResourceType,
  shortNames: string[],
  properties: Fields,
  columns: Fields[] = [],
): Fields {
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${resource}.${group}` },
    spec: {
      group,
      scope: namespaced ? 'Namespaced' : 'Cluster',
      names: { plural: resource, kind, shortNames },
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          schema: { openAPIV3Schema: object(properties, 'spec') },
          ...(properties['status'] ? { subresources: { status: {} } } : {}),
          additionalPrinterColumns: [...columns, column('Age', '.metadata.creationTimestamp', 'date')],
        },
      ],
    },
  }
}

const memberMetadata = { type: 'object', properties: { name: { ...string, pattern: memberNamePattern } } }
const rbac = { apiVersion: 'rbac.authorization.k8s.io/v1', metadata: { name: 'troupe:federation' } }

export const hubObjects: readonly Fields[] = [
  definition(clusters, [], { metadata: memberMetadata, spec: clusterSpec, status }, [
    column('Version', '.status.kubernetesVersion'),
    condition('Ready'),
  ]),
  definition(propagationPolicies, ['pp'], { spec: propagationSpec }),
  definition(overridePolicies, ['op'], { spec: overrideSpec }),
  definition(resourceBindings, ['rb'], { spec: bindingSpec, status }, [condition('Scheduled'), condition('FullyApplied')]),
  definition(works, ['wk'], { spec: workSpec, status }, [condition('Applied')]),
  { apiVersion: 'v1', kind: 'Namespace', metadata: { name: credentialsNamespace } },
  {
    ...rbac,
    kind: 'ClusterRole',
    rules: [
      { apiGroups: ['*'], resources: ['*'], verbs: ['get', 'list', 'watch'] },
      { apiGroups: ['', 'apps', 'networking.k8s.io'], resources: ['*/status'], verbs: ['update'] },
      { apiGroups: [clusters.group, works.group], resources: ['*'], verbs: ['*'] },
      { apiGroups: [''], resources: ['namespaces'], verbs: ['create', 'delete'] },
      { apiGroups: [''], resources: ['events'], verbs: ['create', 'patch', 'update'] },
    ],
  },
  {
    ...rbac,
    kind: 'ClusterRoleBinding',
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: rbac.metadata.name },
    subjects: [{ kind: 'ServiceAccount', namespace: 'kube-system', name: 'federation-controller' }],
  },
]
