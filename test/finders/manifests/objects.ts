/** Small manifests. */
export const zone = 'topology.kubernetes.io/zone'
export const host = 'kubernetes.io/hostname'
const selector = (app) => ({ matchLabels: { app } })
export const object = (apiVersion, kind, name, rest = {}, metadata = {}) => ({ apiVersion, kind, metadata: { name, ...metadata }, ...rest })

export function workload(
  name,
  { kind = 'Deployment', pod = {}, container = {}, annotations = {}, metadata = {}, app = name, ...spec } = {},
) {
  const containers = [{ name: 'c', image: 'example.com/app:1', ...container }]
  const isJob = kind === 'Job'
  const template = { metadata: { labels: { app }, annotations }, spec: { containers, ...(isJob && { restartPolicy: 'Never' }), ...pod } }
  return object(
    isJob ? 'batch/v1' : 'apps/v1',
    kind,
    name,
    { spec: { ...(!isJob && { selector: selector(app) }), template, ...spec } },
    metadata,
  )
}

export const service = (name, spec = {}) =>
  object('v1', 'Service', name, { spec: { selector: { app: name }, ports: [{ port: 80 }], ...spec } })
export const budget = (name, spec = { maxUnavailable: 1 }, app = name) =>
  object('policy/v1', 'PodDisruptionBudget', name, { spec: { selector: selector(app), ...spec } })
export const node = (name, inZone, rest = {}) => object('v1', 'Node', name, rest, { labels: { [zone]: inZone } })
export const autoscaler = (name, minReplicas, maxReplicas, target = name) =>
  object('autoscaling/v2', 'HorizontalPodAutoscaler', name, {
    spec: { minReplicas, maxReplicas, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: target } },
  })
export const requests = (cpu) => ({ resources: { requests: { cpu } } })
export const affinity = (type, app) => ({
  affinity: { [type]: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: host, labelSelector: selector(app) }] } },
})
export const spread = (app, topologyKey = zone) => ({
  topologySpreadConstraints: [
    { topologyKey, maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule', labelSelector: selector(app), matchLabelKeys: ['pod-template-hash'] },
  ],
})
