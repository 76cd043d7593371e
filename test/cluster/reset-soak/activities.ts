/** The work that a reset interrupts. Only an activity that has its round alone disturbs node-1, so that new pods can always be scheduled. */
import type { Random } from '../../../src/base/random.js'
import type { Cluster } from '../../../src/library/index.js'
import { createRequest } from '../../support/certificate-request.js'
import { configMap, service } from '../../support/manifests.js'
import {
  budget,
  claimSpec,
  job,
  namespaceWithQuota,
  object,
  pod,
  replicationController,
  running,
  statefulSet,
  storageClass,
  workload,
} from './objects.js'

interface Activity {
  readonly name: string
  /** Actors that write because of it. Controllers are named without the suffix '-controller'. */
  readonly actors: readonly string[]
  /** The checkpoint workload that it changes, by the `app` label of its pods. */
  readonly app?: string
  /** The node whose pods it can end. */
  readonly node?: string
  /** It has a round to itself, because it would make other activities fail. It can end any pod. */
  readonly isAlone?: boolean
  /** Chosen less often, because it is slow. */
  readonly isRare?: boolean
  /** Steps that wait for a controller. They finish before any activity of the round starts. */
  prepare?(cluster: Cluster): Promise<unknown>
  /** Sends the requests, without waiting for their effects. */
  start(cluster: Cluster, random: Random): Promise<unknown>
}

/** Controllers that no activity can make write, with the reason. */
export const unreachable = {
  'service-lb': 'It only records an event, three seconds after a LoadBalancer Service was created.',
  'legacy-serviceaccount-token-cleaner': 'It sweeps at its start and then daily. The token activity starts it, but no token is old enough.',
  'podcertificaterequest-cleaner': 'It deletes requests by their creationTimestamp, which only a clock advance can make old enough.',
}

const longAgo = '2020-01-01T00:00:00Z'
const create =
  (...objects) =>
  async ({ client }) => {
    for (const one of objects) await client.create(one)
  }
const patch =
  (ref, body, options = {}) =>
  ({ client }) =>
    client.patch(ref, body, options)
const remove =
  (ref, options = {}) =>
  ({ client }) =>
    client.delete(ref, options)
const podOf = async ({ client }, app, random) => random.pick(await client.list('pods', { labelSelector: `app=${app}` }))

const owners = { web: 'deployment', db: 'statefulset', agent: 'daemonset', legacy: 'replicationcontroller', batch: 'job' }

const onCheckpointWorkloads: Activity[] = [
  ...Object.entries(owners).flatMap(([app, kind]) => [
    ...['Background', 'Foreground', 'Orphan'].map((propagationPolicy) => ({
      name: `delete ${kind} (${propagationPolicy})`,
      actors: ['garbage-collector'],
      app,
      start: remove(`${kind}/${app}`, { propagationPolicy }),
    })),
    {
      name: `delete a pod of ${kind}`,
      actors: [kind],
      app,
      start: async (cluster, random) =>
        cluster.client.delete(await podOf(cluster, app, random), { gracePeriodSeconds: random.pick([0, 1]) }),
    },
    {
      name: `crash a pod of ${kind}`,
      actors: ['kubelet'],
      app,
      async start(cluster, random) {
        const victim = await podOf(cluster, app, random)
        if (cluster.runtime.name === 'sim') return cluster.pods.crash(victim)
        await cluster.client.exec(victim, ['sh', '-c', 'kill 1'])
        // A container that ended only after the reset would rightly differ.
        return cluster.waitFor(victim, ({ metadata }) => metadata.resourceVersion !== victim.metadata.resourceVersion)
      },
    },
  ]),
  ...['web', 'db', 'legacy'].flatMap((app) =>
    [0, 4].map((replicas) => ({
      name: `scale ${owners[app]} to ${replicas}`,
      actors: [owners[app]],
      app,
      start: patch(`${owners[app]}/${app}`, { spec: { replicas } }),
    })),
  ),
  ...['web', 'db', 'agent'].map((app) => ({
    name: `roll ${owners[app]}`,
    actors: [owners[app]],
    app,
    start: patch(`${owners[app]}/${app}`, { spec: { template: { metadata: { labels: { version: '2' } } } } }),
  })),
  {
    name: 'evict a pod',
    actors: ['disruption', 'replicaset', 'endpoints', 'endpointslice'],
    app: 'web',
    async start(cluster, random) {
      const { name } = (await podOf(cluster, 'web', random)).metadata
      await cluster.client.raw(`/api/v1/namespaces/default/pods/${name}/eviction`, {
        method: 'POST',
        body: object('policy/v1', 'Eviction', name),
      })
    },
  },
  {
    name: 'relabel a pod',
    actors: ['replicaset'],
    app: 'web',
    start: async (cluster, random) => cluster.client.patch(await podOf(cluster, 'web', random), { metadata: { labels: { app: 'stray' } } }),
  },
  {
    name: 'autoscale',
    actors: ['horizontal-pod-autoscaler'],
    app: 'web',
    start: create(
      object('autoscaling/v2', 'HorizontalPodAutoscaler', 'web', {
        spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }, minReplicas: 3, maxReplicas: 3 },
      }),
    ),
  },
  { name: 'delete service', actors: ['garbage-collector'], app: 'web', start: remove('service/web') },
  {
    name: 'expand a claim',
    actors: ['persistentvolume-expander'],
    app: 'db',
    start: patch('pvc/data-db-0', { spec: { resources: { requests: { storage: '2Gi' } } } }),
  },
  { name: 'suspend job', actors: ['job'], app: 'batch', start: patch('job/batch', { spec: { suspend: true } }) },
  { name: 'delete a bare pod', actors: ['kubelet'], app: 'solo', start: remove('pod/solo') },
  { name: 'delete namespace', actors: ['namespace'], app: 'team', start: remove('namespace/team') },
  {
    name: 'exceed a quota',
    actors: ['replicaset'],
    app: 'team',
    start: patch('deployment/team', { spec: { replicas: 4 } }, { namespace: 'team' }),
  },
  { name: 'delete CRD', actors: ['garbage-collector'], app: 'widgets', start: remove('crd/widgets.example.com') },
  { name: 'delete a custom owner', actors: ['garbage-collector'], app: 'widgets', start: remove('widget/owner') },
]

const onNodes: Activity[] = [
  {
    name: 'taint a node',
    actors: ['taint-eviction'],
    node: 'node-2',
    start: patch('node/node-2', { spec: { taints: [{ key: 'example.com/drain', effect: 'NoExecute' }] } }),
  },
  { name: 'cordon a node', actors: ['node-lifecycle'], start: patch('node/node-2', { spec: { unschedulable: true } }) },
  { name: 'stop a node', actors: ['node-lifecycle'], node: 'node-2', isRare: true, start: ({ nodes }) => nodes.stop('node-2') },
  { name: 'remove a node', actors: ['daemonset'], node: 'node-2', isRare: true, start: ({ nodes }) => nodes.remove('node-2') },
  { name: 'remove the first node', actors: ['system-addon'], isAlone: true, start: ({ nodes }) => nodes.remove('node-1') },
  {
    name: 'replace all nodes',
    actors: ['kubelet', 'system-addon'],
    isAlone: true,
    async start({ nodes }) {
      for (const { name } of nodes.list()) await nodes.remove(name)
      await nodes.add({ name: 'node-2' })
    },
  },
  { name: 'add a node', actors: ['kubelet', 'daemonset'], isRare: true, start: ({ nodes }) => nodes.add({ name: 'added' }) },
  {
    name: 'node out of service',
    actors: ['ttl', 'node-ipam', 'taint-eviction'],
    start: create(
      object('v1', 'Node', 'broken', {
        spec: { unschedulable: true, taints: [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }] },
      }),
      pod('stranded', { nodeName: 'broken' }),
    ),
  },
  {
    name: 'collect a pod',
    actors: ['pod-garbage-collector'],
    isRare: true,
    async prepare({ client }) {
      const gated = pod('unbound', { schedulingGates: [{ name: 'example.com/hold' }] })
      await client.delete(await client.create({ ...gated, metadata: { name: 'unbound', finalizers: ['example.com/hold'] } }))
    },
    // It sweeps at its start and then every 20 s.
    start: (cluster) => cluster.restart('pod-garbage-collector-controller'),
  },
]

const onNewWorkloads: Activity[] = [
  {
    name: 'new deployment',
    actors: ['deployment', 'replicaset', 'endpoints', 'endpointslice', 'disruption', 'scheduler', 'kubelet'],
    start: create(service('shop'), budget('shop'), workload('Deployment', 'shop', { replicas: 3 })),
  },
  {
    name: 'new statefulset',
    actors: ['statefulset', 'persistentvolume-binder'],
    start: create(...statefulSet('queue', { replicas: 3, podManagementPolicy: 'Parallel' })),
  },
  { name: 'new daemonset', actors: ['daemonset'], start: create(workload('DaemonSet', 'monitor')) },
  { name: 'new replicationcontroller', actors: ['replicationcontroller'], start: create(replicationController('old', 2)) },
  { name: 'failing job', actors: ['job'], start: create(job('failing', 'false', { parallelism: 2 })) },
  {
    name: 'expiring job',
    actors: ['ttl-after-finished'],
    start: create(job('expiring', 'true', { completions: 0, ttlSecondsAfterFinished: 0 })),
  },
  { name: 'crashing pod', actors: ['kubelet'], start: create(pod('crashing', running('false'))) },
  { name: 'unschedulable pod', actors: ['scheduler'], start: create(pod('unschedulable', { nodeSelector: { disk: 'none' } })) },
  {
    name: 'missed cronjob',
    actors: ['cronjob'],
    prepare: create(
      object('batch/v1', 'CronJob', 'yearly', { spec: { schedule: '@yearly', jobTemplate: { spec: job('yearly', 'true').spec } } }),
    ),
    start: patch('cronjob/yearly', { status: { lastScheduleTime: longAgo } }, { subresource: 'status' }),
  },
  {
    name: 'new namespace',
    actors: ['serviceaccount', 'root-ca-certificate-publisher', 'resourcequota'],
    start: create(...namespaceWithQuota('guest', 1, 2)),
  },
  {
    name: 'manual endpoints',
    actors: ['endpointslice-mirroring'],
    start: create(
      service('manual', { selector: undefined }),
      object('v1', 'Endpoints', 'manual', { subsets: [{ addresses: [{ ip: '192.0.2.1' }], ports: [{ port: 80 }] }] }),
    ),
  },
]

const volume = (name, source) =>
  object('v1', 'PersistentVolume', name, {
    spec: { storageClassName: name, accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' }, ...source },
  })
const disk = (name) => volume(name, { csi: { driver: 'disk.cloud.troupe.dev', volumeHandle: name } })
const claim = (name) => object('v1', 'PersistentVolumeClaim', name, { spec: claimSpec(name) })
const device = (kind, spec) => object('resource.k8s.io/v1', kind, 'gpu', { spec })

/** The controller has to remove the finalizer of a deleted object. */
const release = (actor, protectedObject): Activity => ({
  name: `release a ${protectedObject.kind}`,
  actors: [actor],
  async prepare(cluster) {
    await cluster.waitFor(await cluster.client.create(protectedObject), ({ metadata }) => Boolean(metadata.finalizers))
  },
  start: remove(protectedObject),
})

const onVolumesAndDevices: Activity[] = [
  {
    name: 'ephemeral volume',
    actors: ['ephemeral-volume', 'persistentvolume-binder'],
    start: create(
      storageClass('scratch'),
      pod('scratch', { volumes: [{ name: 'data', ephemeral: { volumeClaimTemplate: { spec: claimSpec('scratch') } } }] }),
    ),
  },
  {
    name: 'attach a volume',
    actors: ['persistentvolume-attach-detach'],
    start: create(
      disk('disk'),
      claim('disk'),
      pod('writer', { nodeName: 'node-1', volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'disk' } }] }),
    ),
  },
  release('persistentvolume-protection', disk('spare')),
  release('persistentvolumeclaim-protection', claim('unused')),
  release(
    'volumeattributesclass-protection',
    object('storage.k8s.io/v1', 'VolumeAttributesClass', 'fast', { driverName: 'disk.example.com', parameters: { iops: '100' } }),
  ),
  {
    name: 'taint a device',
    actors: ['resourceclaim', 'device-taint-eviction'],
    async prepare(cluster) {
      await create(
        device('DeviceClass', {}),
        device('ResourceSlice', {
          driver: 'gpu.example.com',
          allNodes: true,
          pool: { name: 'gpu', generation: 1, resourceSliceCount: 1 },
          devices: [{ name: 'gpu' }],
        }),
        device('ResourceClaimTemplate', { spec: { devices: { requests: [{ name: 'gpu', exactly: { deviceClassName: 'gpu' } }] } } }),
        pod('trainer', { resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'gpu' }] }),
      )(cluster)
      await cluster.waitFor('pod/trainer', 'PodScheduled')
    },
    start: patch('resourceslice/gpu', {
      spec: { devices: [{ name: 'gpu', taints: [{ key: 'example.com/broken', effect: 'NoExecute', timeAdded: longAgo }] }] },
    }),
  },
]

const { request } = await createRequest('O=system:nodes, CN=system:node:joining')
const signingRequest = (name, signerName) =>
  object('certificates.k8s.io/v1', 'CertificateSigningRequest', name, {
    spec: { signerName, request, usages: ['digital signature', 'client auth'] },
  })
const bootstrapToken = (id, fields) =>
  object(
    'v1',
    'Secret',
    `bootstrap-token-${id}`,
    { type: 'bootstrap.kubernetes.io/token', stringData: { 'token-id': id, 'token-secret': '0'.repeat(16), ...fields } },
    { namespace: 'kube-system' },
  )

const onCredentials: Activity[] = [
  {
    name: 'request a certificate',
    actors: ['certificatesigningrequest-approving', 'certificatesigningrequest-signing'],
    start: create(signingRequest('joining', 'kubernetes.io/kube-apiserver-client-kubelet')),
  },
  {
    name: 'deny a certificate',
    actors: ['certificatesigningrequest-cleaner'],
    prepare: create(signingRequest('denied', 'example.com/other')),
    start: patch(
      'csr/denied',
      { status: { conditions: [{ type: 'Denied', status: 'True', lastUpdateTime: longAgo }] } },
      { subresource: 'approval' },
    ),
  },
  { name: 'expired bootstrap token', actors: ['token-cleaner'], start: create(bootstrapToken('lapsed', { expiration: longAgo })) },
  {
    name: 'sign cluster-info',
    actors: ['bootstrap-signer'],
    start: (cluster) =>
      cluster.apply([
        configMap('cluster-info', { kubeconfig: 'kind: Config' }, { namespace: 'kube-public' }),
        bootstrapToken('signer', { 'usage-bootstrap-signing': 'true' }),
      ]),
  },
  {
    name: 'service account token',
    actors: ['serviceaccount-token'],
    start: create(
      object(
        'v1',
        'Secret',
        'token',
        { type: 'kubernetes.io/service-account-token' },
        { annotations: { 'kubernetes.io/service-account.name': 'default' } },
      ),
    ),
  },
  {
    name: 'delete the trust bundle',
    actors: ['kube-apiserver-serving-clustertrustbundle-publisher'],
    start: ({ client }) => client.raw('/apis/certificates.k8s.io/v1beta1/clustertrustbundles', { method: 'DELETE' }),
  },
]

const onConfiguration: Activity[] = [
  {
    name: 'aggregate a role',
    actors: ['clusterrole-aggregation'],
    start: create(
      object(
        'rbac.authorization.k8s.io/v1',
        'ClusterRole',
        'widgets',
        { rules: [{ apiGroups: ['example.com'], resources: ['widgets'], verbs: ['get'] }] },
        { labels: { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' } },
      ),
    ),
  },
  {
    name: 'new service range',
    actors: ['service-cidr'],
    start: create(object('networking.k8s.io/v1', 'ServiceCIDR', 'extra', { spec: { cidrs: ['10.200.0.0/28'] } })),
  },
  {
    name: 'new admission policy',
    actors: ['validatingadmissionpolicy-status'],
    start: create(
      object('admissionregistration.k8s.io/v1', 'ValidatingAdmissionPolicy', 'check', {
        spec: {
          matchConstraints: {
            resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }],
          },
          validations: [{ expression: 'object.unknown == 1' }],
        },
      }),
    ),
  },
  release('podgroup-protection', object('scheduling.k8s.io/v1alpha2', 'PodGroup', 'empty', { spec: { schedulingPolicy: { basic: {} } } })),
  {
    name: 'migrate storage',
    actors: ['storage-version-migrator'],
    start: create(
      object('storagemigration.k8s.io/v1beta1', 'StorageVersionMigration', 'configmaps', {
        spec: { resource: { group: '', resource: 'configmaps' } },
      }),
    ),
  },
]

const onAddons: Activity[] = [
  { name: 'new load balancer', actors: ['cloud-controller-manager'], start: create(service('public', { type: 'LoadBalancer' })) },
  {
    name: 'provision a disk',
    actors: ['cloud-controller-manager'],
    start: create(
      claim('troupe-disk'),
      pod('stateful', { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'troupe-disk' } }] }),
    ),
  },
  {
    name: 'delete an instance',
    actors: ['cloud-controller-manager'],
    node: 'node-2',
    isRare: true,
    start: ({ cloud }) => cloud.deleteInstance('node-2'),
  },
  {
    name: 'new ingress',
    actors: ['ingress'],
    start: create(
      object('networking.k8s.io/v1', 'Ingress', 'site', { spec: { defaultBackend: { service: { name: 'web', port: { number: 80 } } } } }),
    ),
  },
  { name: 'read metrics', actors: [], start: ({ client }) => client.raw('/apis/metrics.k8s.io/v1beta1/pods') },
  {
    name: "delete the scheduler's pod",
    actors: ['system-addon'],
    start: remove('pod/kube-scheduler-node-1', { namespace: 'kube-system' }),
  },
]

/** Kills one to three times in a row, so that the reset can meet a restart that is pending. */
const kill =
  (...roles: string[]): Activity['start'] =>
  async (cluster, random) => {
    const { name } = random.pick((await cluster.actors()).filter(({ role }) => roles.includes(role)))
    for (let kills = random.between(1, 3); kills > 0; kills--) await cluster.kill(name)
  }

const onActors: Activity[] = [
  { name: 'kill a controller', actors: [], start: kill('controller') },
  { name: 'kill the scheduler, the activator or a proxy', actors: [], start: kill('scheduler', 'activator', 'proxy') },
  { name: 'kill an add-on', actors: [], isAlone: true, start: kill('addon') },
  { name: 'kill a kubelet', actors: [], isAlone: true, start: kill('kubelet') },
  { name: 'kill the API server or a store replica', actors: [], isAlone: true, start: kill('apiserver', 'store-replica') },
]

export const activities = [
  ...onCheckpointWorkloads,
  ...onNodes,
  ...onNewWorkloads,
  ...onVolumesAndDevices,
  ...onCredentials,
  ...onConfiguration,
  ...onAddons,
  ...onActors,
]
