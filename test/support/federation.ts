/** Objects for federation tests. */

export function deployment(name, replicas) {
  const labels = { app: name }
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'app:1' }], terminationGracePeriodSeconds: 0 } }
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name }, spec: { replicas, selector: { matchLabels: labels }, template } }
}

export const configMap = (name, data) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data })

const policy = (kind, name, objects, spec) => ({
  apiVersion: 'policy.karmada.io/v1alpha1',
  kind,
  metadata: { name },
  spec: {
    resourceSelectors: objects.map(({ apiVersion, kind, metadata }) => ({ apiVersion, kind, ...(metadata && { name: metadata.name }) })),
    ...spec,
  },
})

export const propagate = (name, objects, spec = {}) => policy('PropagationPolicy', name, objects, spec)

export const override = (name, objects, member, overriders) =>
  policy('OverridePolicy', name, objects, { overrideRules: [{ targetCluster: { clusterNames: [member] }, overriders }] })

export function weighted(weights) {
  const staticWeightList = Object.entries(weights).map(([name, weight]) => ({ targetCluster: { clusterNames: [name] }, weight }))
  return { placement: { replicaScheduling: { replicaSchedulingType: 'Divided', weightPreference: { staticWeightList } } } }
}
