/** Small objects for tests of the library's test API. */
export const configMap = (name, data = {}, metadata = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, ...metadata },
  data,
})

export const podSpec = (more = {}) => ({ containers: [{ name: 'main', image: 'nginx' }], ...more })

export const deployment = (name, replicas = 1, spec = podSpec()) => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name },
  spec: { replicas, selector: { matchLabels: { app: name } }, template: { metadata: { labels: { app: name } }, spec } },
})

export const service = (name, spec = {}) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name },
  spec: { selector: { app: name }, ports: [{ port: 80 }], ...spec },
})

const openSchema = () => ({ openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } })

export const widgetCrd = (spec = {}) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'widgets.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'widgets', kind: 'Widget', shortNames: ['wg'] },
    versions: ['v1', 'v1beta1'].map((name) => ({ name, served: true, storage: name === 'v1', schema: openSchema() })),
    ...spec,
  },
})

export const widget = (name, metadata = {}) => ({ apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name, ...metadata } })

export const validatingWebhook = (resources, operations) => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingWebhookConfiguration',
  metadata: { name: 'check' },
  webhooks: [
    {
      name: 'check.example.com',
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      clientConfig: { service: { namespace: 'system', name: 'webhook', path: '/validate' } },
      rules: [{ apiGroups: ['*'], apiVersions: ['*'], resources, operations }],
    },
  ],
})

export const namesOf = (objects) => objects.map(({ metadata }) => metadata.name)
