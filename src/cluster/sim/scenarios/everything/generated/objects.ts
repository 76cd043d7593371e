/**
 * The smallest valid object of each kind, and the edits that neither a schema nor a link suggests, such as quantities. pod-specs.ts has
 * those of pods. No combination makes a controller work without end: only a bare pod names its node or tolerates a taint for a limited time.
 */
import type { Random } from '../../../../../base/random.js'
import { longAgo } from '../../controllers/user.js'
import { anyLabels, anySelector, apps, type Edit, namesOf, partName } from './names.js'
import { anyExit, anyImage, anyMemory, anyTaint, debugging, extendedResource, mounted, podSpec, readinessGate } from './pod-specs.js'

const holdFinalizer = 'example.com/hold'
const driver = 'gpu.example.com'

const anyClass = (random: Random): string => random.pick(namesOf({ kind: 'StorageClass', namespaced: false }))
const anySize = (random: Random): object => ({ storage: `${random.between(2, 4)}Gi` })
const anyAmount = (random: Random): number | string => random.pick([0, 1, 1, 2, '50%', '100%'])
const anyModes = (random: Random): string[] =>
  random.pick([['ReadWriteOnce', 'ReadWriteMany'], ['ReadWriteMany'], ['ReadWriteOncePod'], ['ReadWriteOnce']])
const anyAddresses = (random: Random): object[] => [{ ip: `192.0.2.${random.between(1, 3)}` }]

const claimSpec = (random: Random): object => ({
  storageClassName: anyClass(random),
  accessModes: ['ReadWriteOnce'],
  resources: { requests: anySize(random) },
})

function selecting(random: Random, selectorOf = anySelector): object {
  const labels = anyLabels(random)
  return { selector: selectorOf(random, labels), template: { metadata: { labels }, spec: podSpec() } }
}

const replicated = (random: Random): object => ({ spec: { replicas: random.between(1, 3), ...selecting(random) } })

function jobSpec(random: Random): object {
  const spec = {
    ...podSpec(random.chance(0.7) ? anyExit(random, [0, 0, 0, 1, 2]) : {}),
    restartPolicy: random.pick(['Never', 'Never', 'Never', 'OnFailure']),
  }
  const counts = { parallelism: random.between(1, 3), ...(random.chance(0.8) && { completions: random.between(1, 3) }) }
  const indexed = random.chance(0.4) && { completionMode: 'Indexed', parallelism: random.between(2, 4), completions: random.between(2, 5) }
  return { ...counts, ...indexed, backoffLimit: random.below(2), template: { metadata: { labels: anyLabels(random) }, spec } }
}

/** No run lasts until July, so a Job starts only for a missed time. */
const anySchedule = (random: Random): string => `0 0 ${random.between(1, 9)} 7 *`

function deviceRequest(random: Random): object {
  const anyChoice = (): object => ({
    deviceClassName: random.pick(namesOf({ kind: 'DeviceClass', namespaced: false })),
    count: random.pick([1, 1, 2]),
  })
  const choices = random.chance(0.7)
    ? { exactly: anyChoice() }
    : { firstAvailable: ['first', 'next'].map((name) => ({ name, ...anyChoice() })) }
  return { devices: { requests: [{ name: partName, ...choices }] } }
}

const anyDevices: Edit = (random) => ({
  devices: Array.from({ length: random.between(2, 5) }, (_, i) => ({
    name: `gpu-${i}`,
    attributes: { app: { string: random.pick(['x', 'x', 'y']) } },
  })),
})

const counted = ['pods', 'pods', 'count/replicasets.apps', 'services', 'persistentvolumeclaims', 'count/jobs.batch', 'requests.cpu']
const anyQuota: Edit = (random) => ({ spec: { hard: { [random.pick(counted)]: String(random.below(5)) } } })

/** Scopes apply only to pods. */
const scopedQuota: Edit = (random) => {
  const hard = { ...Object.fromEntries(counted.map((name) => [name, null])), pods: String(random.below(5)) }
  return { spec: { hard, scopes: [random.pick(['BestEffort', 'NotBestEffort', 'NotTerminating'])] } }
}

const anySubsets: Edit = (random) => ({
  subsets: [{ [random.pick(['addresses', 'notReadyAddresses'])]: anyAddresses(random), ports: [{ port: random.between(80, 81) }] }],
})

/** The kinds that are missing here are only edited and deleted, because controllers or kubelets create them. */
export const bases: Readonly<Record<string, (random: Random, name: string) => object>> = {
  Pod: () => ({ spec: podSpec() }),
  Deployment: replicated,
  ReplicaSet: replicated,
  StatefulSet: replicated,
  ReplicationController: (random) => ({ spec: { replicas: random.between(1, 3), ...selecting(random, (_, labels) => ({ ...labels })) } }),
  DaemonSet: (random) => ({ spec: selecting(random) }),
  Job: (random) => ({ spec: jobSpec(random) }),
  CronJob: (random) => ({
    spec: { schedule: anySchedule(random), jobTemplate: { metadata: { labels: anyLabels(random) }, spec: jobSpec(random) } },
  }),
  Service: (random) => ({ spec: { ports: [{ name: 'web', port: 80 }], ...(random.chance(0.85) && { selector: anyLabels(random) }) } }),
  Endpoints: anySubsets,
  PersistentVolumeClaim: (random) => ({ spec: claimSpec(random) }),
  PersistentVolume(random) {
    const source = random.chance(0.8) ? { hostPath: { path: '/data' } } : { csi: { driver: 'disks.example.com', volumeHandle: 'disk' } }
    return { spec: { storageClassName: anyClass(random), accessModes: ['ReadWriteOnce'], capacity: anySize(random), ...source } }
  },
  StorageClass: (random) => ({
    provisioner: random.pick(['kubernetes.io/host-path', 'kubernetes.io/host-path', 'kubernetes.io/no-provisioner', 'disks.example.com']),
  }),
  ResourceQuota: anyQuota,
  PodDisruptionBudget: (random) => ({
    spec: { selector: anySelector(random), [random.pick(['minAvailable', 'maxUnavailable'])]: anyAmount(random) },
  }),
  PriorityClass: (random) => ({ value: random.between(1, 3) }),
  DeviceClass: (random) => ({
    spec: {
      ...(random.chance(0.4) && { selectors: [{ cel: { expression: `device.attributes["${driver}"].app == "x"` } }] }),
      ...(random.chance(0.7) && { extendedResourceName: extendedResource }),
    },
  }),
  ResourceSlice(random, name) {
    const place = random.pick([{ nodeName: name.endsWith('a') ? 'node-1' : 'node-2' }, { nodeName: 'node-1' }, { allNodes: true }])
    return { spec: { driver, pool: { name, generation: 1, resourceSliceCount: 1 }, ...place, ...anyDevices(random) } }
  },
  ResourceClaim: (random) => ({ spec: deviceRequest(random) }),
  ResourceClaimTemplate: (random) => ({ spec: { spec: deviceRequest(random) } }),
  ConfigMap: () => ({ data: { [partName]: 'value' } }),
  Namespace: () => ({}),
  ServiceAccount: () => ({}),
}

export const metadataEdits: readonly Edit[] = [
  (random) => ({ labels: anyLabels(random) }),
  (random) => ({ labels: anyLabels(random) }),
  (random) => ({ labels: { tier: random.pick(['front', null]) } }),
  () => ({ finalizers: [holdFinalizer] }),
  () => ({ '$deleteFromPrimitiveList/finalizers': [holdFinalizer] }),
  () => ({ ownerReferences: null }),
]

/** For a workload that also draws claims. */
export const claimVolume: Edit = (random) => ({
  ...mounted,
  volumes: [{ name: partName, ephemeral: null, persistentVolumeClaim: { claimName: random.pick(['a', 'b', 'c']) } }],
})
export const ephemeralVolume: Edit = (random) => ({
  ...mounted,
  volumes: [{ name: partName, persistentVolumeClaim: null, ephemeral: { volumeClaimTemplate: { spec: claimSpec(random) } } }],
})
export const claimTemplate: Edit = (random) => ({
  spec: { volumeClaimTemplates: [{ metadata: { name: partName }, spec: claimSpec(random) }], template: { spec: mounted } },
})

const inSpec = (...edits: Edit[]): Edit[] => edits.map((edit) => (random) => ({ spec: edit(random) }))
const rollOut: Edit = (random) => ({
  template: random.chance(0.7) ? { spec: anyImage(random) } : annotate('restarted', random.below(2)),
})
const slowly: Edit = () => ({ minReadySeconds: 2 })
const scale: Edit = (random) => ({ replicas: random.below(5) })
/** Half of the selectors are likely to be new to the controllers. */
const reselect: Edit = (random) => ({ selector: random.chance(0.5) ? anyLabels(random) : { app: `new-${random.below(10)}` } })
const annotate = (key: string, value: unknown): object => ({ metadata: { annotations: { [key]: String(value) } } })

function failurePolicy(random: Random, action: string): object {
  const ignoring = { action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] }
  const onExitCodes = { operator: random.pick(['In', 'NotIn']), values: [2] }
  return { podFailurePolicy: { rules: [ignoring, { action, onExitCodes }] }, template: { spec: { restartPolicy: 'Never' } } }
}

/** For a workload in which pods use the volumes. */
export const forPods: Readonly<Record<string, Edit>> = {
  StorageClass: () => ({ volumeBindingMode: 'WaitForFirstConsumer' }),
  PersistentVolume(random) {
    const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [random.pick(['node-1', 'node-2'])] }]
    return { spec: { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } } }
  },
}

/** The policies of each kind of workload. Most new workloads get one or two. */
export const policies: Readonly<Record<string, readonly Edit[]>> = {
  Deployment: inSpec(
    slowly,
    (random) => ({ revisionHistoryLimit: random.below(2), progressDeadlineSeconds: random.pick([4, 600]) }),
    () => ({ strategy: { type: 'Recreate', rollingUpdate: null } }),
    (random) => ({
      strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: anyAmount(random), maxUnavailable: anyAmount(random) } },
    }),
  ),
  StatefulSet: inSpec(
    slowly,
    () => ({ podManagementPolicy: 'Parallel' }),
    (random) => ({ revisionHistoryLimit: random.below(2) }),
    (random) => ({ updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: random.below(3) } } }),
    (random) => ({ updateStrategy: { type: random.pick(['OnDelete', 'RollingUpdate']), rollingUpdate: null } }),
  ),
  DaemonSet: inSpec(
    slowly,
    (random) => ({
      revisionHistoryLimit: random.below(2),
      updateStrategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: random.between(1, 2) } },
    }),
    () => ({ updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } }),
    () => ({ updateStrategy: { rollingUpdate: { maxSurge: '100%', maxUnavailable: 0 } } }),
  ),
  Job: inSpec(
    () => ({ suspend: true }),
    () => ({ podReplacementPolicy: 'Failed', template: { spec: podSpec() } }),
    (random) => ({ activeDeadlineSeconds: random.between(1, 2) }),
    (random) => ({
      completionMode: 'Indexed',
      completions: random.between(2, 3),
      // With the default backoffLimit of such a Job, the kubelet would restart a failing container without end.
      backoffLimit: null,
      template: { spec: { restartPolicy: 'Never' } },
      backoffLimitPerIndex: random.below(2),
      ...(random.chance(0.3) && { maxFailedIndexes: 1 }),
      ...(random.chance(0.3) && failurePolicy(random, 'FailIndex')),
    }),
    (random) => {
      const rule = random.pick([{ succeededCount: 2 }, { succeededIndexes: '0,2' }, { succeededIndexes: '1-3', succeededCount: 2 }])
      return { completionMode: 'Indexed', completions: 4, successPolicy: { rules: [rule] } }
    },
    (random) => failurePolicy(random, random.pick(['FailJob', 'FailJob', 'Count'])),
  ),
  CronJob: inSpec(
    (random) => ({ concurrencyPolicy: random.pick(['Forbid', 'Replace']) }),
    (random) => ({ successfulJobsHistoryLimit: random.below(2), failedJobsHistoryLimit: random.below(2) }),
  ),
}

/** For a workload that also draws claims. */
export const retention: Edit = (random) => {
  const anyPolicy = (): string => random.pick(['Retain', 'Delete'])
  return { spec: { persistentVolumeClaimRetentionPolicy: { whenScaled: anyPolicy(), whenDeleted: anyPolicy() } } }
}

export const kindEdits: Readonly<Record<string, readonly Edit[]>> = {
  Pod: [
    ...inSpec(
      (random) => ({ schedulingGates: random.chance(0.5) ? [{ name: readinessGate }] : null }),
      (random) => ({ tolerations: [{ key: random.pick(apps), effect: 'NoExecute', tolerationSeconds: random.below(3) }] }),
      () => ({ activeDeadlineSeconds: 1 }),
    ),
    (random) => annotate('controller.kubernetes.io/pod-deletion-cost', random.between(-1, 1)),
  ],
  Deployment: inSpec(rollOut, rollOut, scale, scale, (random) => ({ paused: random.chance(0.5) })),
  ReplicaSet: inSpec(scale, scale, slowly),
  StatefulSet: inSpec(rollOut, scale),
  DaemonSet: inSpec(rollOut),
  Job: inSpec(
    (random) => ({ suspend: random.chance(0.5) }),
    (random) => ({ parallelism: random.below(4) }),
  ),
  CronJob: inSpec((random) => ({ schedule: anySchedule(random), suspend: false })),
  ReplicationController: inSpec(scale, scale, (random) => {
    const labels = anyLabels(random)
    return { selector: labels, template: { metadata: { labels } } }
  }),
  ResourceSlice: inSpec(anyDevices),
  Service: inSpec(
    ...Array.from({ length: 8 }, () => reselect),
    () => ({ selector: null }),
    () => ({ clusterIP: 'None' }),
    (random) => ({ ports: [{ name: 'web', port: 80, targetPort: random.pick(['web', 8080]) }] }),
    () => ({ ports: [{ name: 'other', port: 81 }] }),
  ),
  Endpoints: [anySubsets],
  PersistentVolumeClaim: inSpec(
    (random) => ({ accessModes: anyModes(random) }),
    (random) => ({ resources: { requests: anySize(random) } }),
    () => ({ storageClassName: null }),
  ),
  PersistentVolume: inSpec(
    (random) => ({ accessModes: anyModes(random) }),
    (random) => ({ capacity: anySize(random) }),
    () => ({ claimRef: null }),
  ),
  StorageClass: [(random) => annotate('storageclass.kubernetes.io/is-default-class', random.chance(0.7))],
  ResourceQuota: [anyQuota, anyQuota, scopedQuota],
  PodDisruptionBudget: inSpec((random) => ({ minAvailable: anyAmount(random), maxUnavailable: null })),
  Node: [
    ...inSpec(
      (random) => ({ unschedulable: random.chance(0.5) }),
      (random) => ({ taints: [anyTaint(random)] }),
      (random) => ({ taints: [anyTaint(random)] }),
      () => ({ taints: null }),
    ),
    (random) => ({ metadata: { labels: random.chance(0.8) ? anyLabels(random) : { app: null } } }),
  ],
}

/** The patches of each kind's subresources. */
export const subresourceEdits: Readonly<Record<string, readonly (readonly [subresource: string, edit: Edit])[]>> = {
  Pod: [
    ['status', (random) => ({ status: { conditions: [{ type: readinessGate, status: random.pick(['True', 'True', 'False']) }] } })],
    ['resize', (random) => ({ spec: anyMemory(random) })],
    ['resize', (random) => ({ spec: anyMemory(random) })],
    ['ephemeralcontainers', (random) => ({ spec: debugging(random) })],
  ],
  // This makes the last July a missed start, which runs at once.
  CronJob: [['status', () => ({ status: { lastScheduleTime: longAgo } })]],
}
