/** The table of feature gates: the generated one, which ends at Kubernetes 1.36, and the changes of 1.37 (pkg/features/kube_features.go). */
import { featureGates } from '../generated/feature-gates.js'

type KnownGate = keyof typeof featureGates
export type GateName = KnownGate | keyof typeof addedGates

export interface GateEntry {
  /** The changes, oldest first, as in '1.31 Alpha off, 1.33 Beta on, 1.36 GA on locked'. */
  readonly history: string
  /** The first served release that has the gate, unless all have it. The history may start earlier, to describe the behaviour before it. */
  readonly added?: string
  /** The first release that no longer has it. */
  readonly removed?: string
  /** The gates that must be on with it, separated by spaces, by release. */
  readonly needs?: Readonly<Record<string, string>>
}

const alpha = 'Alpha off'
const betaOff = 'Beta off'
const beta = 'Beta on'
const stable = 'GA on'
const locked = 'GA on locked'

const addedGates = {
  APIServerWebhookAuthenticationToken: alpha,
  AtomicWriteVolumeUserFields: alpha,
  CompositePodGroup: alpha,
  ConsistentListFromCacheSkipTimeoutFallback: alpha,
  DRADerivedAttributes: alpha,
  DRADeviceCompatibilityGroups: alpha,
  DRAFractionalCapacityRange: betaOff,
  DRAOptionalNodeOperations: alpha,
  DRAPartitionableDevicesType: alpha,
  DefaultPodSysctls: alpha,
  EmptyDirVolumeMode: alpha,
  EtcdRangeStream: beta,
  EvictionRequestAPI: alpha,
  ExcludeAdmissionWebhookVirtualResources: beta,
  GRPCContainerProbeTLS: alpha,
  H2CContainerProbe: alpha,
  HPAGeneration: beta,
  HPAOptimizedSelectorStore: beta,
  HugepageAwareEviction: beta,
  InPlacePodVerticalScalingMemoryBackedVolumes: alpha,
  InPlacePodVerticalScalingSchedulerPreemption: alpha,
  InterPodAffinityHostnameFastPath: alpha,
  KubeProxyIPVS: 'Deprecated on',
  KubeProxyNFTablesLocalhostNodePorts: alpha,
  KubeletAllocatedPodsEndpoint: alpha,
  NFTablesNetlink: beta,
  NodeControllerLeaseCircuitBreaker: beta,
  NodeLifecycleConditions: alpha,
  PodGroupPreemptionPolicy: alpha,
  PodLevelResourcesFixDefaulting: beta,
  PodLevelResourcesFixKubeletQOSClass: beta,
  SchedulerPreQueueingHints: alpha,
  StaleControllerConsistencyHPA: beta,
  StatefulSetRecreateStrategy: alpha,
  VolumeBindMountOptions: alpha,
  WatchListCompression: beta,
  WebhookRoundTripLoadBalancing: beta,
}

const changedGates: Readonly<Partial<Record<KnownGate, string>>> = {
  AllowUnsafeMalformedObjectDeletion: beta,
  ClusterTrustBundle: stable,
  ClusterTrustBundleProjection: stable,
  ConcurrentWatchObjectDecode: beta,
  DRADeviceTaintRules: stable,
  DRADeviceTaints: stable,
  DRAExtendedResource: locked,
  DRAPrioritizedList: locked,
  DRAResourceClaimDeviceStatus: locked,
  DRAWorkloadResourceClaims: betaOff,
  DeclarativeValidationTakeover: 'Deprecated off locked',
  DisableCPUQuotaWithExclusiveCPUs: 'Deprecated on locked',
  GenericWorkload: betaOff,
  HPAConfigurableTolerance: locked,
  HPAScaleToZero: beta,
  HostnameOverride: locked,
  InPlacePodVerticalScalingInitContainers: locked,
  KubeletInUserNamespace: beta,
  ManifestBasedAdmissionControlConfig: beta,
  MaxUnavailableStatefulSet: beta,
  MemoryQoS: beta,
  NativeHistograms: beta,
  NodeDeclaredFeatures: locked,
  PLEGOnDemandRelist: locked,
  PersistentVolumeClaimUnusedSinceTime: beta,
  PodAndContainerStatsFromCRI: betaOff,
  PodCertificateRequest: stable,
  PodLevelResourceManagers: betaOff,
  PodReadyToStartContainersCondition: locked,
  PodsAPI: beta,
  RelaxedServiceNameValidation: locked,
  SELinuxMount: stable,
  StorageCapacityScoring: beta,
  StorageVersionMigrator: stable,
  VolumeLimitScaling: beta,
  WatchCacheInitializationPostStartHook: locked,
}

const removedGates: readonly KnownGate[] = [
  'APIServerTracing',
  'AnonymousAuthConfigurableEndpoints',
  'AnyVolumeDataSource',
  'AuthorizeNodeWithSelectors',
  'AuthorizeWithSelectors',
  'BtreeWatchCache',
  'ConsistentListFromCache',
  'GangScheduling',
  'JobBackoffLimitPerIndex',
  'JobPodReplacementPolicy',
  'JobSuccessPolicy',
  'LogarithmicScaleDown',
  'OrderedNamespaceDeletion',
  'PodLifecycleSleepAction',
  'PodLifecycleSleepActionAllowZero',
  'PreventStaticPodAPIReferences',
  'RelaxedDNSSearchValidation',
  'ResilientWatchCacheInitialization',
  'RetryGenerateName',
  'SchedulerQueueingHints',
  'SidecarContainers',
  'StreamingCollectionEncodingToJSON',
  'StreamingCollectionEncodingToProtobuf',
  'StructuredAuthenticationConfiguration',
  'WorkloadAwarePreemption',
]

/** The dependencies that differ from those of 1.36. */
const changedNeeds: Readonly<Partial<Record<GateName, string>>> = {
  CompositePodGroup: 'GenericWorkload TopologyAwareWorkloadScheduling',
  DRADerivedAttributes: 'DynamicResourceAllocation',
  DRADeviceCompatibilityGroups: 'DRAPartitionableDevices DynamicResourceAllocation',
  DRAFractionalCapacityRange: 'DRAConsumableCapacity',
  DRAOptionalNodeOperations: 'DynamicResourceAllocation NodeDeclaredFeatures',
  DRAPartitionableDevicesType: 'DRAPartitionableDevices DRAResourcePoolStatus DynamicResourceAllocation',
  EventedPLEG: 'PLEGOnDemandRelist',
  H2CContainerProbe: 'NodeDeclaredFeatures',
  InPlacePodVerticalScalingMemoryBackedVolumes: 'InPlacePodVerticalScaling NodeDeclaredFeatures',
  InPlacePodVerticalScalingSchedulerPreemption: 'InPlacePodVerticalScaling',
  KubeletAllocatedPodsEndpoint: 'InPlacePodVerticalScaling',
  NodeControllerLeaseCircuitBreaker: 'AtomicFIFO',
  PodCertificateRequest: '',
  PodGroupPreemptionPolicy: 'GenericWorkload',
  PodLevelResourcesFixDefaulting: 'PodLevelResources',
  PodLevelResourcesFixKubeletQOSClass: 'PodLevelResources',
  StaleControllerConsistencyHPA: 'AtomicFIFO',
  StructuredAuthenticationConfigurationEgressSelector: '',
  StructuredAuthenticationConfigurationJWKSMetrics: '',
}

function entryOf(name: GateName): GateEntry {
  const known: GateEntry | undefined = featureGates[name as KnownGate]
  if (known && (known.removed || removedGates.includes(name as KnownGate))) return { removed: '1.37', ...known }
  const step = known ? changedGates[name as KnownGate] : addedGates[name as keyof typeof addedGates]
  const history = [known?.history, step && `1.37 ${step}`].filter(Boolean).join(', ')
  const needs = changedNeeds[name] ?? known?.needs?.['1.36']
  return { ...(known ?? { added: '1.37' }), history, ...(needs ? { needs: { ...known?.needs, '1.37': needs } } : {}) }
}

const names = Object.keys({ ...featureGates, ...addedGates }).sort() as GateName[]

export const allGates = Object.fromEntries(names.map((name) => [name, entryOf(name)])) as Readonly<Record<GateName, GateEntry>>
