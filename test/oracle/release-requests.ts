/** Requests that the recording lacks, about what changed between the served releases. All but one are dry runs. */
import type { Row } from '../kubernetes/apiserver/golden/replay.js'

const create = (name: string, path: string, body: object, query = ''): Row => ({
  id: `release/${name}`,
  method: 'POST',
  path: `${path}?dryRun=All${query}`,
  body,
  status: 0,
})
const core = '/api/v1/namespaces/golden'
const admission = '/apis/admissionregistration.k8s.io/v1'
const metadata = { name: 'release' }
const pod = (spec: object) => ({ metadata, spec: { containers: [{ name: 'c', image: 'i' }], ...spec } })
const rules = [{ apiGroups: ['never.example.com'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['xs'] }]

function celRequests(expression: string): Row[] {
  const openAPIV3Schema = { type: 'object', 'x-kubernetes-validations': [{ rule: expression }] }
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }]
  const webhook = { name: 'a.example.com', admissionReviewVersions: ['v1'], sideEffects: 'None', rules }
  const clientConfig = { service: { namespace: 'golden', name: 'none' } }
  return [
    create(`rule ${expression}`, '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      metadata: { name: 'xs.example.com' },
      spec: { group: 'example.com', scope: 'Cluster', names: { plural: 'xs', kind: 'X' }, versions },
    }),
    create(`policy ${expression}`, `${admission}/validatingadmissionpolicies`, {
      metadata,
      spec: { matchConstraints: { resourceRules: rules }, validations: [{ expression }] },
    }),
    create(`match condition ${expression}`, `${admission}/validatingwebhookconfigurations`, {
      metadata,
      webhooks: [{ ...webhook, clientConfig, matchConditions: [{ name: 'c', expression }] }],
    }),
    create(`device selector ${expression}`, '/apis/resource.k8s.io/v1/deviceclasses', {
      metadata,
      spec: { selectors: [{ cel: { expression } }] },
    }),
  ]
}

export const releaseRequests: readonly Row[] = [
  create('a field of 1.36', `${core}/pods`, pod({ schedulingGroup: { podGroupName: 'g' } })),
  create('a field of 1.36, strictly', `${core}/pods`, pod({ schedulingGroup: { podGroupName: 'g' } }), '&fieldValidation=Strict'),
  create('a kind of 1.36', `${admission}/mutatingadmissionpolicies`, { metadata }),
  create('an operator of 1.35', `${core}/pods`, pod({ tolerations: [{ key: 'k', operator: 'Gt', value: '1' }] })),
  create('a gated field', `${core}/pods`, pod({ hostnameOverride: 'other' })),
  create('a gated volume', `${core}/pods`, pod({ volumes: [{ name: 'v', image: { reference: 'i' } }] })),
  create('a Service name with a leading digit', `${core}/services`, { metadata: { name: '1st' }, spec: { clusterIP: 'None' } }),
  create('an address with leading zeros', `${core}/pods`, pod({ hostAliases: [{ ip: '010.0.0.1', hostnames: ['h'] }] })),
  create('a label key with two slashes', `${core}/configmaps`, { metadata: { ...metadata, labels: { 'a/b/c': '' } } }),
  create('a long label prefix', `${core}/configmaps`, { metadata: { ...metadata, labels: { [`${'a'.repeat(254)}/b`]: '' } } }),
  {
    ...create('a restricted namespace', '', {
      metadata: { name: 'restricted', labels: { 'pod-security.kubernetes.io/warn': 'restricted' } },
    }),
    path: '/api/v1/namespaces',
  },
  create('root in a user namespace', '/api/v1/namespaces/restricted/podtemplates', {
    metadata,
    template: { spec: pod({ hostUsers: false, securityContext: { runAsUser: 0 } }).spec },
  }),
  ...[
    '[2, 1].sort() == [1, 2]',
    '[2, 1].sortBy(x, x) == [1, 2]',
    'lists.range(2).size() == 2',
    '[1].reverse() == [1]',
    '[[1]].flatten().distinct().slice(0, 1) == [1]',
    "isSemver('1.0.0')",
  ].flatMap(celRequests),
]
