/**
 * The smallest valid object of each kind, and the edits that neither a schema nor a link suggests, such as quantities and commands. All
 * draw from a few names and labels, so that objects collide. No combination makes a controller work without end: a container that exits
 * is not restarted for ever, and only a bare pod names its node or tolerates a taint for a limited time.
 */
import { zoneLabel } from '../../../../../base/cluster-names.js'
import type { Random } from '../../../../../base/random.js'
import type { ResourceType } from '../../../../../kubernetes/client/resources.js'
import { longAgo } from '../../controllers/user.js'

/** Draws a strategic merge patch. */
export type Edit = (random: Random) => object

/** The names of all generated namespaces and cluster-scoped objects start with this. */
export const prefix = 'gen-'
const holdFinalizer = 'example.com/hold'
const readinessGate = 'example.com/open'
/** The name of each container and volume, so that patches of lists merge. */
export const partName = 'main'
export const topologyKeys = ['kubernetes.io/hostname', zoneLabel, 'app']

const apps = ['x', 'y', 'z']
const ownNames: Readonly<Record<string, readonly string[]>> = {
  Node: ['node-1', 'node-2'],
  Service: ['a', 'b', 'c'],
  // A StatefulSet wants the last name too.
  Pod: ['a', 'b', 'c', 'd', 'a-0'],
  PersistentVolumeClaim: ['a', 'b', 'c', `${partName}-a-0`],
  PersistentVolume: ['a', 'b', 'c', 'd'].map((name) => prefix + name),
}

export const namesOf = ({ kind, namespaced }: Pick<ResourceType, 'kind' | 'namespaced'>): readonly string[] =>
  ownNames[kind] ?? ['a', 'b'].map((name) => (namespaced ? name : prefix + name))

export const anyNamespace = (random: Random): string => prefix + (random.chance(0.9) ? 'a' : 'b')
export const anyLabels = (random: Random): Record<string, string> => ({ app: random.pick(apps) })

/** Returns a label selector that matches `labels`. */
export function anySelector(random: Random, labels = anyLabels(random)): object {
  if (random.chance(0.7)) return { matchLabels: labels }
  const isOneOf = { key: 'app', operator: 'In', values: [labels['app'], random.pick(apps)] }
  return { matchExpressions: [isOneOf, ...(random.chance(0.5) ? [{ key: 'tier', operator: 'DoesNotExist' }] : [])] }
}

const inContainer = (fields: object): object => ({ containers: [{ name: partName, ...fields }] })
export const mounted = inContainer({ volumeMounts: [{ name: partName, mountPath: '/data' }] })

const anyClass = (random: Random): string => random.pick(namesOf({ kind: 'StorageClass', namespaced: false }))
const anySize = (random: Random): object => ({ storage: `${random.between(2, 4)}Gi` })
const anyAmount = (random: Random): number | string => random.pick([0, 1, 1, 2, '50%', '100%'])
const anyModes = (random: Random): string[] =>
  random.pick([['ReadWriteOnce', 'ReadWriteMany'], ['ReadWriteMany'], ['ReadWriteOncePod'], ['ReadWriteOnce']])
const anyExit = (random: Random): string[] => ['sh', '-c', `sleep ${random.below(2)}; exit ${random.pick([0, 0, 1, 2])}`]
const anyTaint = (random: Random): object => ({
  key: random.pick(apps),
  effect: random.pick(['NoSchedule', 'NoExecute', 'PreferNoSchedule']),
})
const anyProbe = (random: Random): object => ({ exec: { command: [random.pick(['true', 'false'])] }, periodSeconds: 5 })
const anyAddresses = (random: Random): object[] => [{ ip: `192.0.2.${random.between(1, 3)}` }]

const gated = { readinessGates: [{ conditionType: readinessGate }] }
const forEver = { image: 'busybox:1', command: ['sleep', 'infinity'] }
/** Edits are merged, so the init container must undo the sidecar's policy. A sidecar that exits would be restarted for ever. */
const initLives = [{ command: ['true'], restartPolicy: null }, { restartPolicy: 'Always' }]
const podSpec = (container: object = {}): object => ({
  ...inContainer({ ...forEver, ...container }),
  terminationGracePeriodSeconds: 1,
  automountServiceAccountToken: false,
})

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
    ...podSpec(random.chance(0.7) ? { command: anyExit(random) } : {}),
    restartPolicy: random.pick(['Never', 'Never', 'OnFailure']),
  }
  const counts = { parallelism: random.between(1, 3), ...(random.chance(0.8) && { completions: random.between(1, 3) }) }
  return { ...counts, backoffLimit: random.below(2), template: { metadata: { labels: anyLabels(random) }, spec } }
}

const anyQuota: Edit = (random) => {
  const counted = ['pods', 'pods', 'count/replicasets.apps', 'services', 'persistentvolumeclaims', 'count/jobs.batch', 'requests.cpu']
  return { spec: { hard: { [random.pick(counted)]: String(random.below(5)) } } }
}

const anySubsets: Edit = (random) => ({
  subsets: [{ [random.pick(['addresses', 'notReadyAddresses'])]: anyAddresses(random), ports: [{ port: random.between(80, 81) }] }],
})

/** The kinds that are missing here are only edited and deleted, because controllers or kubelets create them. */
export const bases: Readonly<Record<string, Edit>> = {
  Pod(random) {
    const life = random.pick(['serves', 'serves', 'serves', 'is gated', 'ends'])
    if (life === 'ends') return { spec: { ...podSpec({ command: anyExit(random) }), restartPolicy: 'Never' } }
    return { spec: { ...podSpec(), ...(life === 'is gated' && gated) } }
  },
  Deployment: replicated,
  ReplicaSet: replicated,
  StatefulSet: replicated,
  ReplicationController: (random) => ({ spec: { replicas: random.between(1, 3), ...selecting(random, (_, labels) => ({ ...labels })) } }),
  DaemonSet: (random) => ({ spec: selecting(random) }),
  Job: (random) => ({ spec: jobSpec(random) }),
  CronJob: (random) => ({ spec: { schedule: '@yearly', jobTemplate: { spec: jobSpec(random) } } }),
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

const anyImage: Edit = (random) => inContainer({ image: `busybox:${random.between(1, 3)}` })

/** For the spec of a pod or of a template. A node has 8 CPUs. */
export const podSpecEdits: readonly Edit[] = [
  anyImage,
  anyImage,
  (random) => inContainer({ resources: { requests: { cpu: random.pick(['1', '3', '5']) } } }),
  (random) => inContainer({ resources: { requests: { cpu: random.pick(['3', '5', '9']) } } }),
  (random) => inContainer({ ports: [{ name: 'web', containerPort: 8080, ...(random.chance(0.4) && { hostPort: 8080 }) }] }),
  (random) => inContainer({ readinessProbe: anyProbe(random) }),
  (random) => inContainer({ [random.pick(['startupProbe', 'livenessProbe'])]: { tcpSocket: { port: 80 }, periodSeconds: 1 } }),
  (random) => inContainer({ lifecycle: { [random.pick(['postStart', 'preStop'])]: { sleep: { seconds: 1 } } } }),
  (random) => ({ initContainers: [{ name: 'first', ...forEver, ...random.pick(initLives) }] }),
  (random) => ({ tolerations: [random.pick([{ operator: 'Exists' }, anyTaint(random)])] }),
  () => gated,
]

/** For a workload that also draws PriorityClasses. Two such pods do not fit one node. */
export const contendForNode: Edit = (random) => ({
  ...inContainer({ resources: { requests: { cpu: '5' } } }),
  ...(random.chance(0.5) && { priorityClassName: random.pick(namesOf({ kind: 'PriorityClass', namespaced: false })) }),
})

/** For a workload that also draws claims. */
export const ephemeralVolume: Edit = (random) => ({
  ...mounted,
  volumes: [{ name: partName, ephemeral: { volumeClaimTemplate: { spec: claimSpec(random) } } }],
})
export const claimTemplate: Edit = (random) => ({
  spec: { volumeClaimTemplates: [{ metadata: { name: partName }, spec: claimSpec(random) }], template: { spec: mounted } },
})

const inSpec = (...edits: Edit[]): Edit[] => edits.map((edit) => (random) => ({ spec: edit(random) }))
const scale: Edit = (random) => ({ replicas: random.below(5) })
/** Half of the selectors are likely to be new to the controllers. */
const reselect: Edit = (random) => ({ selector: random.chance(0.5) ? anyLabels(random) : { app: `new-${random.below(10)}` } })
const annotate = (key: string, value: unknown): object => ({ metadata: { annotations: { [key]: String(value) } } })

export const kindEdits: Readonly<Record<string, readonly Edit[]>> = {
  Pod: [
    ...inSpec(
      (random) => ({ schedulingGates: random.chance(0.5) ? [{ name: readinessGate }] : null }),
      (random) => ({ tolerations: [{ key: random.pick(apps), effect: 'NoExecute', tolerationSeconds: random.below(3) }] }),
      () => ({ activeDeadlineSeconds: 1 }),
    ),
    (random) => annotate('controller.kubernetes.io/pod-deletion-cost', random.between(-1, 1)),
  ],
  Deployment: inSpec(
    scale,
    scale,
    () => ({ strategy: { type: 'Recreate', rollingUpdate: null } }),
    (random) => ({
      strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: anyAmount(random), maxUnavailable: anyAmount(random) } },
    }),
  ),
  ReplicaSet: inSpec(scale, scale),
  ReplicationController: inSpec(scale, scale, (random) => {
    const labels = anyLabels(random)
    return { selector: labels, template: { metadata: { labels } } }
  }),
  StatefulSet: inSpec(
    scale,
    scale,
    (random) => ({ updateStrategy: { type: random.pick(['OnDelete', 'RollingUpdate']), rollingUpdate: null } }),
    (random) => ({
      persistentVolumeClaimRetentionPolicy: { [random.pick(['whenScaled', 'whenDeleted'])]: random.pick(['Retain', 'Delete']) },
    }),
  ),
  DaemonSet: inSpec((random) => ({
    updateStrategy: {
      rollingUpdate: random.pick([
        { maxSurge: 1, maxUnavailable: 0 },
        { maxSurge: 0, maxUnavailable: 2 },
      ]),
    },
  })),
  Job: inSpec(
    (random) => ({ suspend: random.chance(0.5) }),
    (random) => ({ completionMode: 'Indexed', completions: 3, ...(random.chance(0.5) && { backoffLimitPerIndex: random.below(2) }) }),
    () => ({ completionMode: 'Indexed', completions: 2, successPolicy: { rules: [{ succeededCount: 1 }] } }),
    (random) => ({
      podFailurePolicy: { rules: [{ action: random.pick(['FailJob', 'Count']), onExitCodes: { operator: 'In', values: [2] } }] },
    }),
  ),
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
  ResourceQuota: [anyQuota, ...inSpec((random) => ({ scopes: [random.pick(['BestEffort', 'NotBestEffort', 'NotTerminating'])] }))],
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

/** Patches of the subresource `status`. */
export const statusEdits: Readonly<Record<string, Edit>> = {
  Pod: (random) => ({ status: { conditions: [{ type: readinessGate, status: random.pick(['True', 'True', 'False']) }] } }),
  // This makes the last New Year a missed start, which runs at once.
  CronJob: () => ({ status: { lastScheduleTime: longAgo } }),
}
