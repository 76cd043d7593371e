/** Small objects of the kinds that tests write most often, for the scratch server of warm-up.ts. */
import type { KubeObject } from '../../api/meta/object.js'

const labels = { app: 'sample' }
const owner = { apiVersion: 'example.com/v1', kind: 'Owner', name: 'sample', uid: 'sample', controller: true }
const metadata = { name: 'sample', namespace: 'warm-up', labels, ownerReferences: [owner] }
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
const conditions = [{ type: 'Ready', status: 'True', reason: 'Sample', message: 'sample', lastTransitionTime: '2024-01-01T00:00:00Z' }]
const replicas = { replicas: 1, observedGeneration: 1 }

const text = { type: 'string' }
const objectOf = (properties: object): object => ({ type: 'object', properties })
const condition = objectOf({ type: text, status: text, reason: text, message: text, lastTransitionTime: { ...text, format: 'date-time' } })
const openAPIV3Schema = objectOf({
  spec: { ...objectOf({ image: text, replicas: { type: 'integer', minimum: 0, default: 1 } }), required: ['image'] },
  status: objectOf({ conditions: { type: 'array', items: condition } }),
})

/** The warm-up creates this namespace, and the ServiceAccount and CRD below, before the samples that need them. */
export const namespace: KubeObject = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: metadata.namespace } }
export const serviceAccount: KubeObject = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { ...metadata, name: 'default' } }
export const definition: KubeObject = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'owners.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { kind: owner.kind, plural: 'owners' },
    versions: [{ name: 'v1', served: true, storage: true, subresources: { status: {} }, schema: { openAPIV3Schema } }],
  },
}

const involvedObject = { kind: 'Pod', name: 'sample', namespace: metadata.namespace }

/** A sample's `status` is written through the status subresource. */
export const samples: readonly KubeObject[] = [
  { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: workload, status: { ...replicas, conditions } },
  { apiVersion: 'apps/v1', kind: 'ReplicaSet', metadata, spec: workload, status: replicas },
  { apiVersion: 'v1', kind: 'Pod', metadata, spec: podSpec, status: { phase: 'Running', conditions } },
  { apiVersion: owner.apiVersion, kind: owner.kind, metadata, spec: { image: 'sample:1' }, status: { conditions } },
  { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { key: 'value' } },
  { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { key: 'value' } },
  { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: 80 }] } },
  { apiVersion: 'v1', kind: 'Event', metadata, involvedObject, type: 'Normal', reason: 'Sample', message: 'sample' },
  { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec: workload },
  { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
  { apiVersion: `${rbac}/v1`, kind: 'Role', metadata, rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }] },
]
