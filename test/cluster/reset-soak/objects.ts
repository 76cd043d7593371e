/** The soak's manifests, and the workloads of its checkpoints. Their pods run on both the sim and the oci runtime. */
import { configMap, service, widget, widgetCrd } from '../../support/manifests.js'
import { until } from '../../support/until.js'

export const object = (apiVersion, kind, name, fields = {}, metadata = {}) => ({
  apiVersion,
  kind,
  metadata: { name, ...metadata },
  ...fields,
})

export const running = (script) => ({
  containers: [{ name: 'main', image: 'busybox', imagePullPolicy: 'IfNotPresent', command: ['sh', '-c', script] }],
})

/** The script avoids the word `exit`, with which the sim runtime would let a Job finish. */
const template = (app, spec = {}) => ({
  metadata: { labels: { app } },
  spec: { ...running("trap 'exec false' TERM; while true; do sleep 3600 & wait; done"), terminationGracePeriodSeconds: 1, ...spec },
})

export const pod = (name, spec = {}) => object('v1', 'Pod', name, { spec: template(name, spec).spec }, { labels: { app: name } })

export const workload = (kind, name, spec = {}, metadata = {}) =>
  object('apps/v1', kind, name, { spec: { selector: { matchLabels: { app: name } }, template: template(name), ...spec } }, metadata)

export const job = (name, script, spec = {}) =>
  object('batch/v1', 'Job', name, {
    spec: { template: template(name, { restartPolicy: 'Never', ...(script && running(script)) }), ...spec },
  })

export const claimSpec = (storageClassName) => ({
  storageClassName,
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Gi' } },
})

export const storageClass = (name) =>
  object('storage.k8s.io/v1', 'StorageClass', name, {
    provisioner: 'kubernetes.io/host-path',
    volumeBindingMode: 'WaitForFirstConsumer',
    allowVolumeExpansion: true,
  })

export const statefulSet = (name, spec = {}) => [
  storageClass(name),
  workload('StatefulSet', name, { volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimSpec(name) }], ...spec }),
]

export const replicationController = (name, replicas) =>
  object('v1', 'ReplicationController', name, { spec: { replicas, template: template(name) } })

export const budget = (app) =>
  object('policy/v1', 'PodDisruptionBudget', app, { spec: { maxUnavailable: 1, selector: { matchLabels: { app } } } })

export const namespaceWithQuota = (namespace, pods, replicas) => [
  object('v1', 'Namespace', namespace),
  object('v1', 'ResourceQuota', 'pods', { spec: { hard: { pods: String(pods) } } }, { namespace }),
  workload('Deployment', namespace, { replicas }, { namespace }),
]

const isReady = ({ status }) => Boolean(status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True'))

const workloadPods = { allNamespaces: true, fieldSelector: 'metadata.namespace!=kube-system' }

const untilPodsReady = ({ client }, count) =>
  until(`${count} pods are Ready`, async () => (await client.list('pods', workloadPods)).filter(isReady).length === count)

/** Nothing here writes periodically, so there is no HorizontalPodAutoscaler or CronJob. */
export async function createBaseWorkloads(cluster) {
  await cluster.apply([
    workload('Deployment', 'web', { replicas: 2 }),
    service('web'),
    budget('web'),
    ...statefulSet('db'),
    service('db', { clusterIP: 'None' }),
    workload('DaemonSet', 'agent'),
    replicationController('legacy', 1),
    job('batch'),
    pod('solo', { nodeName: 'node-2' }),
    ...namespaceWithQuota('team', 2, 1),
    widgetCrd(),
    widget('held', { finalizers: ['example.com/hold'] }),
  ])
  const { apiVersion, kind, metadata } = await cluster.client.create(widget('owner'))
  await cluster.apply(configMap('owned', {}, { ownerReferences: [{ apiVersion, kind, name: metadata.name, uid: metadata.uid }] }))
  await untilPodsReady(cluster, 9)
}

/** Adds to the base workloads. */
export async function createLaterWorkloads(cluster) {
  await cluster.apply([workload('Deployment', 'later'), service('later', { type: 'NodePort' }), job('finished', 'true')])
  await cluster.waitFor('job/finished', 'Complete')
  await untilPodsReady(cluster, 10)
}
