/** Requests whose response depends on a feature gate of the API server. Troupe alone answers them in one test, and upstream in another. */

import { componentsOf, requiredApis } from '../../src/cluster/config/gate-effects.js'
import { type GateName, gateAt, gateTable } from '../../src/kubernetes/api/gates/history.js'
import { deployment, podSpec, service, widgetCrd } from './manifests.js'
import type { Loose } from './resource-harness.js'

export interface GateCase {
  readonly gate: GateName
  readonly path: string
  readonly body: Loose
  /** Merge patches that follow the create, each with its subresource. */
  readonly patches?: readonly (readonly [subresource: string, patch: object])[]
  /** The last response matches `on` only while the gate is on, and `off` only while it is off. */
  readonly on?: RegExp
  readonly off?: RegExp
  /** A release that behaves as if the gate were always on. */
  readonly ignoredIn?: string
}

type Send = (method: string, path: string, body?: unknown, headers?: Record<string, string>) => Promise<{ body: Loose }>

/** Returns the last response, without the metadata that differs between servers. */
export async function runCase(send: Send, { path, body, patches = [] }: GateCase, index: number): Promise<Loose> {
  const name = body.metadata?.name ?? `case-${index}`
  let answer = (await send('POST', path, { ...body, metadata: { ...body.metadata, name } })).body
  for (const [subresource, patch] of answer.kind === 'Status' ? [] : patches)
    answer = (await send('PATCH', `${path}/${name}${subresource}`, patch, { 'content-type': 'application/merge-patch+json' })).body
  const { labels, finalizers, generation } = answer.metadata ?? {}
  return answer.kind === 'Status'
    ? { code: answer.code, message: answer.message }
    : { ...answer, metadata: { labels, finalizers, generation } }
}

/** Returns the gates that can have this value in the release, although it is not their default. */
export const changeable = (version, on: boolean): GateName[] =>
  (Object.keys(gateTable) as GateName[]).filter((name) => {
    const state = gateAt(name, version)
    const isImplemented = componentsOf(name).length > 0 && !requiredApis[name] && gateAt(name, '1.36')?.isOn
    return state && !state.isLocked && state.isOn !== on && (!on || isImplemented)
  })

const core = '/api/v1/namespaces/default'
const apis = (group: string, resource: string) => `/apis/${group}/v1/namespaces/default/${resource}`
const main = (more = {}) => ({ name: 'main', image: 'nginx', ...more })
const pod = (spec = {}, container = {}, metadata = {}) => ({
  path: `${core}/pods`,
  body: { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers: [main(container)], ...spec } },
})
const unnamed = ({ metadata: _name, ...object }: Loose) => object
const status = (value: object) => ['/status', { status: value }] as const
const containerStatus = (more: object) => status({ containerStatuses: [{ name: 'main', image: 'nginx', imageID: '', ...more }] })
const cpu = (amount: string) => ({ resources: { requests: { cpu: amount } } })
const rule = (action: string) => [{ action, exitCodes: { operator: 'In', values: [1] } }]
const spread = { maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule', labelSelector: {}, matchLabelKeys: ['app'] }
const spreading = pod({ topologySpreadConstraints: [spread] }, {}, { labels: { app: 'a' } })

const podCases: readonly GateCase[] = [
  { gate: 'ContainerRestartRules', ...pod({}, { restartPolicy: 'Never', restartPolicyRules: rule('Restart') }), on: /restartPolicyRules/ },
  {
    gate: 'ContainerRestartRules',
    ...pod({ initContainers: ['Always', 'Never'].map((policy) => main({ name: policy.toLowerCase(), restartPolicy: policy })) }),
    off: /"restartPolicy":"Always".*"name":"never"(?!.*"Never")/,
  },
  {
    gate: 'RestartAllContainersOnContainerExits',
    ...pod({}, { restartPolicy: 'Never', restartPolicyRules: rule('RestartAllContainers') }),
    on: /"action":"RestartAllContainers"/,
  },
  {
    gate: 'DynamicResourceAllocation',
    ...pod({ resourceClaims: [{ name: 'a', resourceClaimName: 'a' }] }, { resources: { claims: [{ name: 'a' }] } }),
    on: /resourceClaims|"claims"/,
  },
  {
    gate: 'EnvFiles',
    ...pod(
      { volumes: [{ name: 'v', emptyDir: {} }] },
      { env: [{ name: 'A', valueFrom: { fileKeyRef: { volumeName: 'v', path: 'p', key: 'A' } } }] },
    ),
    off: /`configMapKeyRef` or `secretKeyRef`/,
  },
  { gate: 'HostnameOverride', ...pod({ hostnameOverride: 'a.b' }), on: /hostnameOverride/ },
  {
    gate: 'ImageVolume',
    ...pod({ volumes: [{ name: 'picture', image: { reference: 'a:1' } }] }, { volumeMounts: [{ name: 'picture', mountPath: '/p' }] }),
    on: /picture/,
  },
  {
    gate: 'InPlacePodVerticalScaling',
    ...pod({}, { resizePolicy: [{ resourceName: 'cpu', restartPolicy: 'NotRequired' }] }),
    on: /resizeP/,
  },
  {
    gate: 'InPlacePodVerticalScaling',
    ...pod({}, cpu('1')),
    patches: [['/resize', { spec: { containers: [main(cpu('2'))] } }]],
    off: /404/,
  },
  {
    gate: 'InPlacePodVerticalScaling',
    ...pod(),
    patches: [containerStatus({ allocatedResources: { cpu: '1' } })],
    on: /allocatedResources/,
  },
  {
    gate: 'InPlacePodVerticalScalingInitContainers',
    ...pod({ initContainers: [main({ name: 'init', ...cpu('1') })] }),
    patches: [['/resize', { spec: { initContainers: [main({ name: 'init', ...cpu('2') })] } }]],
    on: /"cpu":"2"/,
  },
  { gate: 'InPlacePodLevelResourcesVerticalScaling', ...pod(cpu('1')), patches: [['/resize', { spec: cpu('2') }]], on: /"cpu":"2"/ },
  { gate: 'InPlacePodLevelResourcesVerticalScaling', ...pod(), patches: [status({ allocatedResources: { cpu: '1' } })], on: /allocatedR/ },
  { gate: 'MatchLabelKeysInPodTopologySpread', ...spreading, on: /matchLabelKeys/ },
  { gate: 'MatchLabelKeysInPodTopologySpreadSelectorMerge', ...spreading, on: /matchExpressions/ },
  { gate: 'PodLevelResources', ...pod(cpu('1')), on: /Burstable|"cpu"/ },
  { gate: 'ProcMountType', ...pod({ hostUsers: false }, { securityContext: { procMount: 'Unmasked' } }), off: /"procMount":"Default"/ },
  { gate: 'SELinuxChangePolicy', ...pod({ securityContext: { seLinuxChangePolicy: 'Recursive' } }), on: /Recursive/ },
  { gate: 'SupplementalGroupsPolicy', ...pod({ securityContext: { supplementalGroupsPolicy: 'Strict' } }), on: /Strict/ },
  { gate: 'SupplementalGroupsPolicy', ...pod(), patches: [containerStatus({ user: { linux: { uid: 1, gid: 1 } } })], on: /"linux"/ },
  { gate: 'UserNamespacesSupport', ...pod({ hostUsers: false }), on: /hostUsers/ },
  { gate: 'PodDeletionCost', ...pod({}, {}, { annotations: { 'controller.kubernetes.io/pod-deletion-cost': 'x' } }), on: /32bit/ },
  { gate: 'PodObservedGenerationTracking', ...pod(), patches: [status({ observedGeneration: 1 })], on: /observedGeneration/ },
  { gate: 'ClearingNominatedNodeNameAfterBinding', ...pod({ nodeName: 'n' }), patches: [status({ nominatedNodeName: 'm' })], on: /bound/ },
  {
    gate: 'ResourceHealthStatus',
    ...pod({}, { resources: { limits: { 'a.com/b': '1' } } }),
    patches: [containerStatus({ allocatedResourcesStatus: [{ name: 'a.com/b', resources: [{ resourceID: 'x', health: 'Healthy' }] }] })],
    on: /Healthy/,
  },
  { gate: 'StrictIPCIDRValidation', ...pod({ hostAliases: [{ ip: '010.0.0.1', hostnames: ['a'] }] }), on: /leading 0s/ },
]

const job = (spec = {}) => ({
  path: apis('batch', 'jobs'),
  body: {
    apiVersion: 'batch/v1',
    kind: 'Job',
    spec: {
      manualSelector: true,
      selector: { matchLabels: { a: 'b' } },
      template: { metadata: { labels: { a: 'b' } }, spec: podSpec({ restartPolicy: 'Never' }) },
      ...spec,
    },
  },
})
const template = (spec: object) => ['', { spec: { template: { spec } } }] as const
const suspended = { startTime: '2020-01-01T00:00:00Z', conditions: [{ type: 'Suspended', status: 'True' }] }
const web = (spec?) => ({ path: apis('apps', 'deployments'), body: unnamed(deployment('web', 1, spec)) })
const headless = (name: string, spec = {}) => ({ path: `${core}/services`, body: service(name, { clusterIP: 'None', ...spec }) })
const object = (path: string, apiVersion: string, kind: string, rest: object) => ({ path, body: { apiVersion, kind, ...rest } })
const networking = (resource: string, kind: string, spec) =>
  object(apis('networking.k8s.io', resource), 'networking.k8s.io/v1', kind, { spec })
const slice = (endpoint: object) =>
  object(apis('discovery.k8s.io', 'endpointslices'), 'discovery.k8s.io/v1', 'EndpointSlice', { addressType: 'IPv4', endpoints: [endpoint] })
const node = (rest: object) => object('/api/v1/nodes', 'v1', 'Node', rest)
const behavior = { scaleUp: { tolerance: '500m' } }

const workloadCases: readonly GateCase[] = [
  { gate: 'HostnameOverride', ...web(podSpec({ hostnameOverride: 'a.b' })), on: /hostnameOverride/ },
  { gate: 'PodLevelResources', ...web(), patches: [template(cpu('1'))], on: /"generation":2/ },
  { gate: 'DeploymentReplicaSetTerminatingReplicas', ...web(), patches: [status({ terminatingReplicas: 1 })], on: /terminatingReplicas/ },
  { gate: 'JobManagedBy', ...job({ managedBy: 'a.com/b' }), on: /managedBy/ },
  { gate: 'JobManagedBy', ...job(), patches: [status({ ready: 1 })], on: /more ready pods/ },
  {
    gate: 'MutablePodResourcesForSuspendedJobs',
    ...job({ suspend: true }),
    patches: [template({ containers: [main(cpu('1'))] })],
    off: /422/,
  },
  {
    gate: 'MutableSchedulingDirectivesForSuspendedJobs',
    ...job({ suspend: true }),
    patches: [status(suspended), template({ nodeSelector: { a: 'b' } })],
    off: /field is immutable/,
  },
  {
    gate: 'HPAConfigurableTolerance',
    ...object('/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers', 'autoscaling/v2', 'HorizontalPodAutoscaler', {
      spec: { maxReplicas: 2, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'a' }, behavior },
    }),
    on: /tolerance/,
  },
  { gate: 'RelaxedServiceNameValidation', ...headless('1st'), off: /DNS-1035/ },
  {
    gate: 'RelaxedServiceNameValidation',
    ...networking('ingresses', 'Ingress', { defaultBackend: { service: { name: '1st', port: { number: 80 } } } }),
    off: /DNS-1035/,
  },
  { gate: 'PreferSameTrafficDistribution', ...headless('near', { trafficDistribution: 'PreferSameNode' }), off: /Unsupported value/ },
  { gate: 'PreferSameTrafficDistribution', ...slice({ addresses: ['10.0.0.1'], hints: { forNodes: [{ name: 'n' }] } }), on: /forNodes/ },
  { gate: 'StrictIPCIDRValidation', ...slice({ addresses: ['127.000.0.1'] }), off: /loopback/ },
  { gate: 'StrictIPCIDRValidation', ...headless('lax', { externalIPs: ['::ffff:1.2.3.4'] }), on: /IPv4-mapped/ },
  {
    gate: 'StrictIPCIDRValidation',
    ...networking('networkpolicies', 'NetworkPolicy', { podSelector: {}, ingress: [{ from: [{ ipBlock: { cidr: '10.0.0.1/8' } }] }] }),
    on: /beyond the prefix/,
  },
  { gate: 'SupplementalGroupsPolicy', ...node({ status: { features: { supplementalGroupsPolicy: true } } }), on: /"features"/ },
  { gate: 'NodeDeclaredFeatures', ...node({ status: { declaredFeatures: ['A'] } }), on: /declaredFeatures/ },
  {
    gate: 'CRDObservedGenerationTracking',
    path: '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
    body: widgetCrd(),
    patches: [status({ observedGeneration: 1 })],
    on: /observedGeneration/,
  },
]

const storage = (resource: string, kind: string, rest) => object(`/apis/storage.k8s.io/v1/${resource}`, 'storage.k8s.io/v1', kind, rest)
const driver = (spec: object) => storage('csidrivers', 'CSIDriver', { spec })
const drivers = (count: number) => ({ spec: { drivers: [{ name: 'd', nodeID: 'n', allocatable: { count } }] } })
const devices = (path: string, kind: string, spec: object) => object(path, 'resource.k8s.io/v1', kind, { spec })
const requests = (request: object) => ({ devices: { requests: [{ name: 'r', ...request }] } })
const exactly = (more = {}) => requests({ exactly: { deviceClassName: 'c', ...more } })
const claim = (spec: object) => devices(apis('resource.k8s.io', 'resourceclaims'), 'ResourceClaim', spec)
const pool = (device: object) =>
  devices('/apis/resource.k8s.io/v1/resourceslices', 'ResourceSlice', {
    driver: 'a.com',
    nodeName: 'n',
    pool: { name: 'p', resourceSliceCount: 1 },
    devices: [{ name: 'd', ...device }],
  })
const device = { driver: 'a.com', pool: 'p', device: 'd' }
const volume = { accessModes: ['ReadWriteOnce'], volumeAttributesClassName: 'gold' }

const storageCases: readonly GateCase[] = [
  {
    gate: 'VolumeAttributesClass',
    ...object(`${core}/persistentvolumeclaims`, 'v1', 'PersistentVolumeClaim', {
      spec: { ...volume, storageClassName: '', resources: { requests: { storage: '1Gi' } } },
    }),
    on: /gold/,
  },
  {
    gate: 'VolumeAttributesClass',
    ...storage('volumeattributesclasses', 'VolumeAttributesClass', { driverName: 'd', parameters: { a: 'b' } }),
    on: /vac-protection/,
  },
  { gate: 'SELinuxMountReadWriteOncePod', ...driver({}), on: /seLinuxMount/ },
  {
    gate: 'CSIServiceAccountTokenSecrets',
    ...driver({ tokenRequests: [{ audience: 'a' }], serviceAccountTokenInSecrets: true }),
    on: /InSec/,
  },
  { gate: 'MutableCSINodeAllocatableCount', ...driver({ nodeAllocatableUpdatePeriodSeconds: 20 }), on: /nodeAllocatable/ },
  { gate: 'MutableCSINodeAllocatableCount', ...storage('csinodes', 'CSINode', drivers(1)), patches: [['', drivers(2)]], off: /immutable/ },
  { gate: 'DRAAdminAccess', ...claim(exactly({ adminAccess: false })), on: /adminAccess/ },
  { gate: 'DRAAdminAccess', ...claim(exactly({ adminAccess: true })), on: /admin access to devices requires/ },
  { gate: 'DRAPrioritizedList', ...claim(requests({ firstAvailable: [{ name: 's', deviceClassName: 'c' }] })), off: /Required value/ },
  { gate: 'DRADeviceTaints', ...claim(exactly({ tolerations: [{ operator: 'Exists' }] })), on: /tolerations/, ignoredIn: '1.34' },
  { gate: 'DRAConsumableCapacity', ...claim(exactly({ capacity: { requests: { memory: '1' } } })), on: /capacity/ },
  {
    gate: 'DRAResourceClaimDeviceStatus',
    ...claim(exactly()),
    patches: [status({ allocation: { devices: { results: [{ request: 'r', ...device }] } }, devices: [{ ...device, data: { a: 1 } }] })],
    on: /"data"/,
  },
  { gate: 'DRADeviceTaints', ...pool({ taints: [{ key: 'a', effect: 'NoSchedule' }] }), on: /taints/ },
  { gate: 'DRAConsumableCapacity', ...pool({ allowMultipleAllocations: true }), on: /allowMultiple/ },
  { gate: 'DRADeviceBindingConditions', ...pool({ bindsToNode: true }), on: /bindsToNode/ },
  { gate: 'DRAPartitionableDevices', ...pool({ allNodes: true }), on: /allNodes/ },
  {
    gate: 'DRAExtendedResource',
    ...devices('/apis/resource.k8s.io/v1/deviceclasses', 'DeviceClass', { extendedResourceName: 'a.com/b' }),
    on: /extendedResourceName/,
  },
]

export const gateCases: readonly GateCase[] = [...podCases, ...workloadCases, ...storageCases]
