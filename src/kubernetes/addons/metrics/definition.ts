/** The metrics add-on serves metrics.k8s.io, as metrics-server does. */
import { clusterRoles } from '../../client/resources.js'
import type { AddonDefinition } from '../framework/definition.js'

export const group = 'metrics.k8s.io'
const verbs = ['get', 'list']
const resources = [
  { name: 'nodes', singularName: '', namespaced: false, kind: 'NodeMetrics', verbs },
  { name: 'pods', singularName: '', namespaced: true, kind: 'PodMetrics', verbs },
]

export const metricsAddon: AddonDefinition = {
  name: 'metrics',
  triggers: [],
  rules: [],
  objects: [
    {
      resource: clusterRoles,
      object: {
        apiVersion: 'rbac.authorization.k8s.io/v1',
        kind: 'ClusterRole',
        metadata: { name: 'troupe:aggregated-metrics-reader', labels: { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' } },
        rules: [{ apiGroups: [group], resources: ['pods', 'nodes'], verbs }],
      },
    },
  ],
  apis: [
    { group, version: 'v1', resources, since: '1.37' },
    { group, version: 'v1beta1', resources },
  ],
  config: () => ({}),
}
