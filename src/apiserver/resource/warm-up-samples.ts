/** Small objects of the kinds that tests write most often, for warm-up.ts. */
import type { KubeObject } from '../../api/meta/object.js'

const labels = { app: 'sample' }
const owner = { apiVersion: 'example.com/v1', kind: 'Owner', name: 'sample', uid: 'sample', controller: true }
const metadata = { name: 'sample', namespace: 'default', labels, ownerReferences: [owner] }
const rbac = 'rbac.authorization.k8s.io'

const container = {
  name: 'sample',
  image: 'sample:1',
  ports: [{ name: 'http', containerPort: 8080 }],
  env: [
    { name: 'MODE', value: 'sample' },
    { name: 'POD', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
  ],
  resources: { requests: { cpu: '100m', memory: '64Mi' } },
  readinessProbe: { httpGet: { port: 'http' } },
  volumeMounts: [{ name: 'config', mountPath: '/config' }],
}
const podSpec = { containers: [container], volumes: [{ name: 'config', configMap: { name: 'sample' } }] }
const workload = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec } }
/** The fields that allocation fills in are given, because the warm-up allocates nothing. */
const headless = { clusterIP: 'None', clusterIPs: ['None'], ipFamilies: ['IPv4'], ipFamilyPolicy: 'SingleStack' }

export const samples: readonly KubeObject[] = [
  { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'sample' } },
  { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { key: 'value' } },
  { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { key: 'value' } },
  { apiVersion: 'v1', kind: 'Service', metadata, spec: { ...headless, selector: labels, ports: [{ port: 80 }] } },
  { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: workload },
  { apiVersion: 'apps/v1', kind: 'ReplicaSet', metadata, spec: workload },
  { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec: workload },
  { apiVersion: 'v1', kind: 'Pod', metadata, spec: podSpec },
  { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
  { apiVersion: `${rbac}/v1`, kind: 'Role', metadata, rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }] },
]
