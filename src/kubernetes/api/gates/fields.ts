/** The fields that the API server drops while a feature gate is off: upstream's dropDisabledFields functions, as data. */
import { allContainers } from '../kinds/core/containers.js'
import type { PodSpec } from '../types/core-v1.js'
import type { GateName } from './history.js'

/**
 * A path is names joined by dots. `*` is every item of a list or map, `a|b` is either name, and `a?` is a level that only some API
 * versions have.
 */
export interface GatedFields<Root = unknown> {
  readonly gate: GateName
  /** The first minor release that drops the fields, if earlier ones lack them or forgot to. */
  readonly since?: number
  /** The last minor release that drops the fields, if later ones keep them. */
  readonly until?: number
  readonly paths: readonly string[]
  /** An update keeps the fields if the old object has one of these paths. Default: `paths`. */
  readonly keptBy?: readonly string[] | ((old: Root) => boolean)
  /** Replaces the deletion of `paths`. */
  readonly drop?: (root: Root) => void
}

const containers = 'containers|initContainers|ephemeralContainers.*'
const statuses = 'status.containerStatuses|initContainerStatuses|ephemeralContainerStatuses.*'
const projections = 'volumes.*.projected.sources.*'

const handlers = [`${containers}.livenessProbe|readinessProbe|startupProbe`, `${containers}.lifecycle.postStart|preStop`]
const since37 = <Root>(gate: GateName, ...paths: string[]): GatedFields<Root> => ({ gate, since: 37, paths })

/** Paths within the spec of a Pod or a pod template. */
export const podSpecFields: readonly GatedFields<PodSpec>[] = [
  { gate: 'ClusterTrustBundleProjection', paths: [`${projections}.clusterTrustBundle`] },
  {
    gate: 'ContainerRestartRules',
    paths: [`${containers}.restartPolicy|restartPolicyRules`],
    keptBy: ({ containers = [], initContainers = [] }) =>
      containers.some(({ restartPolicy }) => restartPolicy !== undefined) ||
      initContainers.some(({ restartPolicy = 'Always', restartPolicyRules }) => restartPolicy !== 'Always' || restartPolicyRules?.length),
    drop: dropRestartRules,
  },
  { gate: 'ContainerStopSignals', paths: [`${containers}.lifecycle.stopSignal`], drop: dropStopSignals },
  { gate: 'DynamicResourceAllocation', paths: ['resourceClaims', `${containers}.resources.claims`], keptBy: ['resourceClaims'] },
  { gate: 'EnvFiles', paths: [`${containers}.env.*.valueFrom.fileKeyRef`] },
  { gate: 'GenericWorkload', paths: ['schedulingGroup'] },
  { gate: 'HostnameOverride', paths: ['hostnameOverride'] },
  { gate: 'ImageVolume', paths: ['volumes.*.image'], drop: dropImageVolumes },
  { gate: 'InPlacePodVerticalScaling', paths: [`${containers}.resizePolicy`] },
  { gate: 'MatchLabelKeysInPodTopologySpread', paths: ['topologySpreadConstraints.*.matchLabelKeys'] },
  { gate: 'PodCertificateRequest', paths: [`${projections}.podCertificate`] },
  { gate: 'PodLevelResources', paths: ['resources'], keptBy: ['resources.requests|limits.*'] },
  {
    gate: 'ProcMountType',
    paths: [`${containers}.securityContext.procMount`],
    keptBy: (old) => allContainers(old).some(({ securityContext }) => (securityContext?.procMount ?? 'Default') !== 'Default'),
    drop: resetProcMounts,
  },
  { gate: 'SELinuxChangePolicy', paths: ['securityContext.seLinuxChangePolicy'] },
  { gate: 'SupplementalGroupsPolicy', paths: ['securityContext.supplementalGroupsPolicy'] },
  { gate: 'UserNamespacesSupport', paths: ['hostUsers'] },
  since37(
    'AtomicWriteVolumeUserFields',
    'volumes.*.configMap|secret|downwardAPI|projected.defaultUser',
    'volumes.*.configMap|secret|downwardAPI.items.*.user',
    `${projections}.configMap|secret|downwardAPI.items.*.user`,
    `${projections}.serviceAccountToken|clusterTrustBundle|podCertificate.user`,
  ),
  since37('EmptyDirVolumeMode', 'volumes.*.emptyDir.mode'),
  since37('EvictionRequestAPI', 'evictionResponders'),
  since37('GRPCContainerProbeTLS', `${handlers[0]}.grpc.mode`),
  since37('H2CContainerProbe', ...handlers.map((handler) => `${handler}.httpGet.protocol`)),
  since37('VolumeBindMountOptions', `${containers}.volumeMounts.*.bindMountOptions`),
]

/** A sidecar keeps its restartPolicy, which an older feature added. */
function dropRestartRules(spec: PodSpec): void {
  const initContainers = new Set(spec.initContainers)
  for (const container of allContainers(spec)) {
    delete container.restartPolicyRules
    if (container.restartPolicy !== 'Always' || !initContainers.has(container)) delete container.restartPolicy
  }
}

function dropStopSignals(spec: PodSpec): void {
  for (const container of allContainers(spec)) {
    delete container.lifecycle?.stopSignal
    if (container.lifecycle && Object.keys(container.lifecycle).length === 0) delete container.lifecycle
  }
}

/** Removes the whole volumes, and their mounts. */
function dropImageVolumes(spec: PodSpec): void {
  const names = new Set(spec.volumes?.filter(({ image }) => image).map(({ name }) => name))
  spec.volumes = spec.volumes?.filter(({ image }) => !image)
  for (const container of allContainers(spec))
    if (container.volumeMounts) container.volumeMounts = container.volumeMounts.filter(({ name }) => !names.has(name))
}

function resetProcMounts(spec: PodSpec): void {
  for (const { securityContext } of allContainers(spec)) if (securityContext?.procMount !== undefined) securityContext.procMount = 'Default'
}

function claimSpecFields(spec: string): GatedFields[] {
  const requests = `${spec}.devices.requests.*`
  const both = (name: string): string[] => [`${requests}.exactly?.${name}`, `${requests}.firstAvailable.*.${name}`]
  const consumable = [`${spec}.devices.constraints.*.distinctAttribute`, ...both('capacity')]
  return [
    { gate: 'DRAAdminAccess', paths: [`${requests}.exactly?.adminAccess`] },
    { gate: 'DRAConsumableCapacity', since: 35, paths: consumable },
    { gate: 'DRAConsumableCapacity', paths: both('capacity'), keptBy: consumable },
    { gate: 'DRADeviceTaints', since: 35, paths: both('tolerations') },
    { gate: 'DRAPrioritizedList', paths: [`${requests}.firstAvailable`] },
    since37('DRADerivedAttributes', ...both('derivedAttributes')),
  ]
}

/** A claim's status also keeps the fields of a gate that its spec uses. */
function claimStatusFields(gate: GateName, paths: readonly string[]): GatedFields {
  const inSpec = claimSpecFields('spec').find((fields) => fields.gate === gate)?.paths ?? []
  return { gate, paths, keptBy: [...paths, ...inSpec] }
}

const results = 'status.allocation.devices.results.*'
const bindingResults = claimStatusFields('DRADeviceBindingConditions', [`${results}.bindingConditions|bindingFailureConditions`])
const devices = 'spec.devices.*.basic?'
const bindingFields = `${devices}.bindingConditions|bindingFailureConditions|bindsToNode`
const terminatingReplicas: GatedFields = { gate: 'DeploymentReplicaSetTerminatingReplicas', paths: ['status.terminatingReplicas'] }
const attributesClass = (path: string): GatedFields => ({ gate: 'VolumeAttributesClass', paths: [path] })

/** Paths within the objects of a resource, by `group/plural`. */
export const resourceFields: Readonly<Record<string, readonly GatedFields[]>> = {
  '/nodes': [
    { gate: 'NodeDeclaredFeatures', paths: ['status.declaredFeatures'] },
    { gate: 'SupplementalGroupsPolicy', paths: ['status.features'] },
    since37('InPlacePodVerticalScalingSchedulerPreemption', 'spec.podPreemptionPolicy'),
    since37('KubeletInUserNamespace', 'status.nodeInfo.runningInUserNamespace'),
  ],
  '/persistentvolumeclaims': [
    attributesClass('spec.volumeAttributesClassName'),
    attributesClass('status.currentVolumeAttributesClassName'),
    attributesClass('status.modifyVolumeStatus'),
    since37('CSIVolumeHealth', 'status.healthStatus'),
  ],
  '/persistentvolumes': [attributesClass('spec.volumeAttributesClassName')],
  '/pods': [
    { gate: 'DRAExtendedResource', paths: ['status.extendedResourceClaimStatus'] },
    { gate: 'DynamicResourceAllocation', paths: ['status.resourceClaimStatuses'], keptBy: ['spec.resourceClaims'] },
    { gate: 'InPlacePodLevelResourcesVerticalScaling', paths: ['status.resources|allocatedResources'] },
    { gate: 'InPlacePodVerticalScaling', paths: [`${statuses}.resources|allocatedResources`], keptBy: [`spec.${containers}.resizePolicy`] },
    { gate: 'PodObservedGenerationTracking', paths: ['status.observedGeneration', 'status.conditions.*.observedGeneration'] },
    { gate: 'ResourceHealthStatus', paths: [`${statuses}.allocatedResourcesStatus`] },
    { gate: 'ResourceHealthStatusMessage', paths: [`${statuses}.allocatedResourcesStatus.*.resources.*.message`] },
    { gate: 'SupplementalGroupsPolicy', paths: [`${statuses}.user`], keptBy: ['spec.securityContext.supplementalGroupsPolicy'] },
    since37('CSIVolumeHealth', 'status.volumeHealth'),
    since37('DRANodeAllocatableResources', 'status.nodeAllocatableResourceClaimStatuses'),
  ],
  'apiextensions.k8s.io/customresourcedefinitions': [
    { gate: 'CRDObservedGenerationTracking', paths: ['status.observedGeneration', 'status.conditions.*.observedGeneration'] },
  ],
  'apps/deployments': [terminatingReplicas],
  'apps/replicasets': [terminatingReplicas],
  'autoscaling/horizontalpodautoscalers': [{ gate: 'HPAConfigurableTolerance', paths: ['spec.behavior.scaleUp|scaleDown.tolerance'] }],
  'batch/cronjobs': [since37('WorkloadWithJob', 'spec.jobTemplate.spec.scheduling')],
  'batch/jobs': [
    // An update is left to validation, because the field is immutable.
    { gate: 'JobManagedBy', paths: ['spec.managedBy'], keptBy: () => true },
    since37('WorkloadWithJob', 'spec.scheduling'),
  ],
  'discovery.k8s.io/endpointslices': [{ gate: 'PreferSameTrafficDistribution', paths: ['endpoints.*.hints.forNodes'] }],
  'resource.k8s.io/deviceclasses': [{ gate: 'DRAExtendedResource', paths: ['spec.extendedResourceName'] }],
  'resource.k8s.io/resourceclaims': [
    ...claimSpecFields('spec'),
    claimStatusFields('DRAAdminAccess', [`${results}.adminAccess`]),
    claimStatusFields('DRAConsumableCapacity', [`${results}.shareID|consumedCapacity`, 'status.devices.*.shareID']),
    bindingResults,
    { ...bindingResults, until: 34, paths: ['status.allocation.allocationTimestamp'] },
    claimStatusFields('DRAResourceClaimDeviceStatus', ['status.devices']),
    since37('DRAOptionalNodeOperations', `${results}.skipNodeOperations`),
  ],
  'resource.k8s.io/resourceclaimtemplates': claimSpecFields('spec.spec'),
  'resource.k8s.io/resourcepoolstatusrequests': [since37('DRAPartitionableDevicesType', 'spec.defaultPartitionTypeAttribute')],
  'resource.k8s.io/resourceslices': [
    { gate: 'DRAConsumableCapacity', paths: [`${devices}.allowMultipleAllocations`, `${devices}.capacity.*.requestPolicy`] },
    { gate: 'DRADeviceBindingConditions', paths: [bindingFields] },
    { gate: 'DRAResourceClaimDeviceStatus', paths: [bindingFields] },
    { gate: 'DRADeviceTaints', paths: [`${devices}.taints`] },
    {
      gate: 'DRAPartitionableDevices',
      paths: ['spec.sharedCounters|perDeviceNodeSelection', `${devices}.consumesCounters|nodeName|nodeSelector|allNodes`],
    },
    since37('DRADeviceCompatibilityGroups', `${devices}.consumesCounters.*.compatibilityGroups`),
    since37('DRANodeAllocatableResources', `${devices}.nodeAllocatableResources`),
    since37('DRAOptionalNodeOperations', 'spec.skipNodeOperations'),
    since37('DRAPartitionableDevicesType', 'spec.partitionTypeAttribute'),
  ],
  'storage.k8s.io/csidrivers': [
    { gate: 'CSIServiceAccountTokenSecrets', paths: ['spec.serviceAccountTokenInSecrets'] },
    { gate: 'MutableCSINodeAllocatableCount', paths: ['spec.nodeAllocatableUpdatePeriodSeconds'] },
    { gate: 'SELinuxMountReadWriteOncePod', paths: ['spec.seLinuxMount'] },
    { gate: 'VolumeLimitScaling', paths: ['spec.preventPodSchedulingIfMissing'] },
  ],
  'storage.k8s.io/csinodes': [since37('CSIVolumeHealth', 'status.storageHealth')],
  'storage.k8s.io/volumeattachments': [
    { gate: 'MutableCSINodeAllocatableCount', paths: ['status.attachError.errorCode'] },
    { gate: 'MutableCSINodeAllocatableCount', paths: ['status.detachError.errorCode'] },
  ],
}
